// Detects the protocol of a connection from its first bytes.

import type { Socket } from "node:net";
import type { FrontEnd } from "./front-end.ts";

/** First byte of a TLS handshake (RFC 8446 section 5.1, record type 22). */
const tlsHandshake = 0x16;

/** What a connection is given to: a front end, a TLS handshake, or nothing, which closes it. */
export type Recipient = FrontEnd | "tls" | undefined;

/**
 * Decides by as few bytes as it can; "more" asks for at least one more than `head` has. Front ends
 * are asked in their order: the first that does not say no decides.
 */
export function recipientOf(head: Uint8Array, frontEnds: readonly FrontEnd[]): Recipient | "more" {
  if (head.length === 0) {
    return "more";
  }
  if (head[0] === tlsHandshake) {
    return "tls";
  }
  for (const frontEnd of frontEnds) {
    const speaks = frontEnd.speaks(head);
    if (speaks !== false) {
      return speaks === true ? frontEnd : "more";
    }
  }
  return undefined;
}

/**
 * Calls back once the recipient is known, with the socket paused and its bytes put back. A client
 * that ends before, or says too little within `timeoutMs`, is closed. If it `mayBeSilent`, that
 * time begins with its first byte.
 */
export function readFirstBytes(
  socket: Socket,
  frontEnds: readonly FrontEnd[],
  { timeoutMs, mayBeSilent }: { readonly timeoutMs: number; readonly mayBeSilent: boolean },
  onKnown: (recipient: Recipient) => void,
): void {
  let head: Buffer = Buffer.alloc(0);
  const destroy = (): void => {
    socket.destroy();
  };
  let timer = mayBeSilent ? undefined : setTimeout(destroy, timeoutMs);
  const stopTimer = (): void => clearTimeout(timer);
  const onData = (chunk: Buffer): void => {
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    const recipient = recipientOf(head, frontEnds);
    if (recipient === "more") {
      timer ??= setTimeout(destroy, timeoutMs);
      return;
    }
    stopTimer();
    socket.off("data", onData).off("end", destroy).off("close", stopTimer);
    socket.pause();
    socket.unshift(head);
    onKnown(recipient);
  };
  socket.on("data", onData).on("end", destroy).on("close", stopTimer);
}
