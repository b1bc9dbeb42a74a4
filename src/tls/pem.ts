// Splits a PEM file (RFC 7468) into its blocks; Node.js parses only the first.

/** The DER of each block with this label. */
export function pemBlocks(text: string, label: string): Buffer[] {
  const pattern = new RegExp(`-----BEGIN ${label}-----([^-]*)-----END ${label}-----`, "g");
  return [...text.matchAll(pattern)].map((match) => Buffer.from(match[1] ?? "", "base64"));
}
