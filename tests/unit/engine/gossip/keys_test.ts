import assert from "node:assert/strict";
import { Prng } from "../../../simulator/prng.ts";
import { GossipKeys, KEY_BYTES } from "../../../../src/engine/gossip/keys.ts";

const DAY_MS = 24 * 3_600_000;

function newKeys(seed: number): GossipKeys {
  const prng = new Prng(seed);
  return new GossipKeys((length) => prng.bytes(length));
}

/** Whether each accepts what the other one signs. */
function understand(one: GossipKeys, other: GossipKeys): boolean {
  const accepts = (by: GossipKeys, key: Uint8Array | null) =>
    by.accepted.some((known) => known.join() === key?.join());
  return accepts(one, other.signing) && accepts(other, one.signing);
}

Deno.test("gossip keys: during a key rotation, nodes that have the new key and nodes that lack it can still communicate", () => {
  const [leader, prompt, late] = [newKeys(1), newKeys(2), newKeys(3)];
  const used = new Set<string>();
  prompt.receive(leader.handOut(0));
  late.receive(leader.handOut(0));
  for (let nowMs = 0; nowMs < 4 * DAY_MS; nowMs += 20_000) {
    prompt.receive(leader.handOut(nowMs));
    assert.ok(
      understand(leader, prompt) && understand(leader, late) && understand(prompt, late),
      `at ${nowMs}`,
    );
    late.receive(leader.handOut(nowMs));
    used.add(leader.signing!.join());
  }
  assert.ok(used.size >= 3 && used.size <= 5, `${used.size} keys`);
});

Deno.test("gossip keys: a new leader continues with its predecessor's keys", () => {
  const [old, next] = [newKeys(1), newKeys(2)];
  next.receive(old.handOut(0));
  assert.deepEqual(next.handOut(5), old.handOut(5));
});

Deno.test("gossip keys: a received key list that is empty, too long or has a key of the wrong length is ignored", () => {
  const keys = newKeys(1);
  for (const bad of [[], [new Uint8Array(3)], Array.from({ length: 9 }, () => new Uint8Array(KEY_BYTES))]) {
    keys.receive(bad);
    assert.equal(keys.signing, null);
  }
});
