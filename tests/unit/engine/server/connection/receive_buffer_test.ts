import assert from "node:assert/strict";
import { BufferPool } from "../../../../../src/engine/server/connection/buffer_pool.ts";
import { ReceiveBuffer } from "../../../../../src/engine/server/connection/receive_buffer.ts";

function refusalOf(...bytes: readonly number[]): string {
  const buffer = new ReceiveBuffer(new BufferPool(), 100_000);
  buffer.space().set(bytes);
  buffer.filled(bytes.length);
  try {
    buffer.nextFrame();
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

Deno.test("an invalid frame length is reported as a TLS or HTTP client if the bytes match, and otherwise as an invalid length", () => {
  const text = (word: string) => [...new TextEncoder().encode(word)];
  assert.match(refusalOf(0x16, 0x03, 0x01, 0x02, 0x00), /: the client uses TLS$/);
  assert.match(refusalOf(...text("GET / HTTP/1.1\r\n")), /: the client uses HTTP$/);
  assert.match(refusalOf(...text("hello")), /invalid length 1751477356; expected \d+ to 100000 bytes$/);
  assert.equal(refusalOf(0, 0, 0, 20, 1), "");
});
