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
