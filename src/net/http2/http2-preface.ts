// The first bytes of an HTTP/2 connection (RFC 9113 section 3.4).

/** "PRI ", the start of the client's preface, with which no request of HTTP/1.1 begins. */
const prefaceStart = [0x50, 0x52, 0x49, 0x20];

/** Whether a connection that begins with `head` speaks HTTP/2; undefined while `head` is short. */
export function speaksHttp2(head: Uint8Array): boolean | undefined {
  const differs = prefaceStart.some((byte, i) => i < head.length && head[i] !== byte);
  return differs ? false : head.length >= prefaceStart.length || undefined;
}
