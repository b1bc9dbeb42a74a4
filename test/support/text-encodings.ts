// One text in the encodings that editors and tools produce.

/** UTF-16 with the higher byte first. */
function bigEndian(text: string): Buffer {
  return Buffer.from(text, "utf16le").swap16();
}

/** Every form of a text file that is read, by name. */
export function encodingsOf(text: string): readonly (readonly [name: string, file: Buffer])[] {
  const marked = `\ufeff${text}`;
  return [
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a mark", Buffer.from(marked)],
    ["UTF-16 LE with a mark, as PowerShell 5 writes it", Buffer.from(marked, "utf16le")],
    ["UTF-16 BE with a mark", bigEndian(marked)],
  ];
}
