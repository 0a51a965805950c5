import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { NodeId } from "../../../../src/common/core/ids.ts";
import {
  decodeMessage,
  encodeMessage,
  type GossipMessage,
  MAX_MESSAGE_BYTES,
  MAX_NEWS,
  MAX_WITNESSES,
} from "../../../../src/engine/gossip/messages.ts";

const id = fc.integer({ min: 0, max: 2 ** 31 - 1 }) as fc.Arbitrary<NodeId>;
const incarnation = fc.integer({ min: 0, max: 2 ** 48 - 1 });
const plain = { noNullPrototype: true } as const;
const message: fc.Arbitrary<GossipMessage> = fc.record({
  kind: fc.constantFrom("ping", "response", "ask", "silence", "news"),
  from: id,
  to: id,
  incarnation,
  number: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
  about: id,
  news: fc.array(
    fc.record({
      id,
      incarnation,
      standing: fc.constantFrom("alive", "suspect", "dead"),
      witnesses: fc.array(id, { maxLength: MAX_WITNESSES }),
    }, plain),
    { maxLength: MAX_NEWS },
  ),
}, plain);

Deno.test("gossip messages: a message round-trips, and fits into one packet", async () => {
  await fc.assert(fc.property(message, (sent) => {
    const bytes = encodeMessage(sent);
    assert.ok(bytes.length <= MAX_MESSAGE_BYTES && MAX_MESSAGE_BYTES < 500);
    assert.deepEqual(decodeMessage(bytes), sent);
  }));
});

Deno.test("gossip messages: truncated, extended and random packets are rejected", async () => {
  await fc.assert(fc.property(message, fc.nat(), (sent, at) => {
    const bytes = encodeMessage(sent);
    assert.equal(decodeMessage(bytes.subarray(0, at % bytes.length)), null);
    assert.equal(decodeMessage(new Uint8Array([...bytes, 0])), null);
  }));
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => {
    const read = decodeMessage(bytes);
    if (read !== null) assert.deepEqual(encodeMessage(read), bytes);
  }));
});
