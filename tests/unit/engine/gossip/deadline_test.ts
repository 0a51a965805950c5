import assert from "node:assert/strict";
import { type NodeId, nodeId } from "../../../../src/common/core/ids.ts";
import { Gossip } from "../../../../src/engine/gossip/gossip.ts";
import type { GossipMessage } from "../../../../src/engine/gossip/messages.ts";
import type { GossipEvent, News } from "../../../../src/engine/gossip/types.ts";

const ids = [2, 3, 4, 5].map(nodeId);

/** Node 1 of five, whose clock only moves to its deadlines. */
class FirstNode {
  readonly #gossip = new Gossip({ localId: nodeId(1), incarnation: 1, random: () => 0 });
  readonly silent = new Set<NodeId>();
  readonly deadMs = new Map<NodeId, number>();
  nowMs = 0;
  deadlineMs = 0;

  step(event: GossipEvent): void {
    const { effects, nextDeadlineMs } = this.#gossip.step(event, this.nowMs);
    this.deadlineMs = nextDeadlineMs;
    assert.ok(nextDeadlineMs >= this.nowMs, `at ${this.nowMs} the next step was due at ${nextDeadlineMs}`);
    for (const effect of effects) {
      if (effect.type === "standing") {
        if (effect.standing === "dead") this.deadMs.set(effect.id, this.nowMs);
      } else if (effect.message.kind === "ping" && !this.silent.has(effect.message.to)) {
        this.hear({ kind: "response", from: effect.message.to, number: effect.message.number });
      }
    }
  }

  hear(message: Pick<GossipMessage, "kind" | "from" | "number">, news: readonly News[] = []): void {
    const whole = { ...message, to: nodeId(1), about: message.from, incarnation: 1, news };
    this.step({ type: "message", message: whole });
  }

  runTo(ms: number): void {
    for (; this.deadlineMs < ms; this.step({ type: "tick" })) this.nowMs = this.deadlineMs;
    this.nowMs = ms;
  }
}

Deno.test("gossip: when a node's death lowers the confirmations required, a second suspect is declared dead at once (seed 3900060)", () => {
  const node = new FirstNode();
  node.step({ type: "members", ids, voters: [nodeId(1)] });
  node.runTo(1_000);
  const suspect = (id: number, ...witnesses: number[]) => {
    node.silent.add(nodeId(id));
    const news: News = {
      id: nodeId(id),
      incarnation: 1,
      standing: "suspect",
      witnesses: witnesses.map(nodeId),
    };
    node.hear({ kind: "news", from: nodeId(5), number: 0 }, [news]);
  };
  // With five nodes a death needs three witnesses, with four it needs two: node 1 becomes one, too.
  suspect(2, 5);
  node.runTo(3_000);
  assert.deepEqual([...node.deadMs], []);
  suspect(3, 1, 4, 5);
  node.runTo(5_000);
  assert.deepEqual([...node.deadMs.keys()], [nodeId(3), nodeId(2)]);
  assert.equal(node.deadMs.get(nodeId(2)), node.deadMs.get(nodeId(3)));
});
