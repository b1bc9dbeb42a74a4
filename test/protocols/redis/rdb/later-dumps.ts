// What DUMP answers on servers that are newer than Debian's.

const bytesOf = (base64: string): Buffer => Buffer.from(base64, "base64");

/**
 * Five entries with the field "a" and the values 1 to 5; the last was added with IDMP. Consumer "c"
 * of group "g" has read the first three.
 */
export const streamOfRedis86: Buffer = bytesOf(
  "GgEQAAAAAAAAAAEAAAAAAAAAAcNAQ0BVEVUAAAAeAAUBAAEBAYFhAgABAiAKQAwABCAJAAEgCQACYAlAFQADYAkN9P" +
    "6fck4YCQAACd//AgTgBhICAAEFIBEA/wWBAAAJGE5yn/8BAQEAAAUBAWcDAQMDAAAAAAAAAAEAAAAAAAAAAVtp3cqi" +
    "AQAAAQAAAAAAAAACAAAAAAAAAAFbad3KogEAAAEAAAAAAAAAAwAAAAAAAAABW2ndyqIBAAABAQFjW2ndyqIBAABbad" +
    "3KogEAAAMAAAAAAAAAAQAAAAAAAAABAAAAAAAAAAIAAAAAAAAAAQAAAAAAAAADAAAAAAAAAAFAZEBkAQFwAQFpgQAA" +
    "CRhOcp//AQEADQBwbi+VB+A38g==",
);

/** The same, after XNACK with FAIL for the first entry and with FATAL for the second. */
export const streamOfRedis88: Buffer = bytesOf(
  "GwEQAAAAAAAAAAEAAAAAAAAAAcNAQ0BVEVUAAAAeAAUBAAEBAYFhAgABAiAKQAwABCAJAAEgCQACYAlAFQADYAkN9P" +
    "6fck4YCQAACd//AgTgBhICAAEFIBEA/wWBAAAJGE5yn/8BAQEAAAUBAWcDAQMDAAAAAAAAAAEAAAAAAAAAAQAAAAAA" +
    "AAAAAQAAAAAAAAACAAAAAAAAAAEAAAAAAAAAAIF//////////wAAAAAAAAADAAAAAAAAAAFNad3KogEAAAEBAWNNad" +
    "3KogEAAE1p3cqiAQAAAQAAAAAAAAADAAAAAAAAAAECAAAAAAAAAAEAAAAAAAAAAQAAAAAAAAACAAAAAAAAAAFAZEBk" +
    "AQFwAQFpgQAACRhOcp//AQEADgCOd7urHH7VQg==",
);

/** After ARINSERT of an integer, a short text, a fraction and a longer text. */
export const arrayOfRedis88: Buffer = bytesOf(
  "HAQBAwABBQAAAAAAAAABAwF4AgIAAAAAAAD4PwMADWEgbG9uZ2VyIHRleHQOAJ8jWriJaI3F",
);

/** "a" is 1 and expires at 9,999,999,999,999 ms; "b" is 2. */
export const hashOfValkey91: Buffer = bytesOf("FgIBYcAB/59yThgJAAABYsAC//////////9QAD342Ma1iaei");

/** The hash "packed" of the file below. */
export const templateHashOfRedis812: Buffer = bytesOf(
  "HQASEgAAAAIAg2FnZQSEbmFtZQX/EREAAAADAMCCAiEBg0FkYQT/EQBlh3DPuHCb7g==",
);

/** With bit 9. */
export const bitmapOfRedis812: Buffer = bytesOf("IQLDFR4BAQDgAQAEOjAAAAGgDgAQIAcBCQARAEUBRhc+oGqN");

/**
 * Hashes with templates ("packed", "plain", "long"), compressed bitmaps ("few", "bits", "runs"),
 * sets whose members expire ("expiring", "large"), and one whose members did ("lasting"). BLESS
 * protects that.
 */
export const fileOfRedis812: Buffer = bytesOf(
  "UkVESVMwMDE3+glyZWRpcy12ZXIGOC4xMi4y+gpyZWRpcy1iaXRzwED6BWN0aW1lwui1QGv6CHVzZWQtbWVtwrASGg" +
    "D6CGFvZi1iYXNlwADyQIICA2FnZQRuYW1l8kCDAgFnwwxBLAFmZuD/AOAXAAFmZv4A+wkAHgRsb25nDg4AAAADAMCD" +
    "AgIBAQH/IwVsYXJnZWyla8mLAgAAAgEBYQDDCUBGAWJi4DkAAWJiIQNmZXcCwxUeAQEA4AEABDowAAABoA4AECAHAQ" +
    "kA8SIHbGFzdGluZwAAAAAAAAAAEREAAAAEAIFiAgABgWECAAH/HgZwYWNrZWQREQAAAAMAwIICIQGDQWRhBP8gBXBs" +
    "YWluQILAIsMMQSwBbm7g/wDgFwABbm4iCGV4cGlyaW5nbKVryYsCAAAZGQAAAAQAgWEC9Gyla8mLAgAACYFiAgAB/y" +
    "EEcnVucxYbAQAAAAAAAAAAAAAAOzAAAAEAAKcAAQADAKcAIQRiaXRzgAAAw1HDQJpgPQEBAOABAAc7MAMABAAAASAB" +
    "BJMRAwA/QAwBACUgAwApQAMDIAAALyADBAEA//9V4P8A4P8A4P8A4P8A4DsAJHPg/wDg/wDg/wDg/wDg/wDg/wDg/w" +
    "Dg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDg/wDgvwAHAQBDDT8A" +
    "4JP/iHUPgT/ygL8=",
);

/** The path hash "paths", and the string "s". */
export const fileOfValkey92: Buffer = bytesOf(
  "VkFMS0VZMDgx+gp2YWxrZXktdmVyBTkuMi4y+gpyZWRpcy1iaXRzwED6BWN0aW1lwui1QGv6CHVzZWQtbWVtwqC8XA" +
    "D6CGFvZi1iYXNlwAD+APsCABcFcGF0aHMBA2EvYgEBZgF2AAFzwAH/MGhdnHPl/Vc=",
);
