/** Which replicas flush before they acknowledge. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { type NodeId, nodeId } from "../../../../src/common/core/ids.ts";
import type { BrokerImage, MetadataImage } from "../../../../src/common/metadata/image.ts";
import { neighboursOf, replicaPlaces } from "../../../../src/common/metadata/machines.ts";
import { flushingOf, mustFlush } from "../../../../src/common/metadata/durability.ts";

/** Broker 1 decides. Broker 2 shares its machine, and broker 3 does not. */
const local = { nodeId: nodeId(1), isOnThisMachine: (id: NodeId) => id === 1 || id === 2 };

function flushes(leader: number, isr: number[], proposedIsr?: number[]): boolean {
  const replicas = { leader: nodeId(leader), isr: isr.map(nodeId), proposedIsr: proposedIsr?.map(nodeId) };
  return mustFlush("on one machine", replicas, local);
}

Deno.test("a leader flushes unless both the ISR and the proposed ISR include another machine", () => {
  assert.deepEqual([flushes(1, [1]), flushes(1, [1, 2]), flushes(1, [1, 2, 3])], [true, true, false]);
  assert.deepEqual([flushes(1, [1, 3], [1]), flushes(1, [1], [1, 3])], [true, true]);
  assert.equal(flushes(1, [1, 2, 3], [1, 3]), false);
});

Deno.test("a follower flushes if it shares the machine of its leader", () => {
  assert.deepEqual([flushes(2, [1, 2, 3]), flushes(3, [1, 2, 3]), flushes(-1, [1])], [true, false, false]);
});

Deno.test("only a test broker or a config turns flushing off, and flush.messages=1 outranks both", () => {
  const flushing = (broker: Parameters<typeof BrokerConfig.of>[0], topic: Record<string, string> = {}) =>
    flushingOf(BrokerConfig.of(broker).topic(new Map(Object.entries(topic))));
  assert.equal(flushing({}), "on one machine");
  assert.equal(flushing({}, { "flush.before.ack": "false" }), "never");
  for (
    const off of [{ "log.flush.before.ack": false }, { ephemeral: true }, { "test.controls.enable": true }]
  ) {
    assert.equal(flushing(off), "never");
    assert.equal(flushing(off, { "flush.before.ack": "true" }), "on one machine");
    assert.equal(flushing(off, { "flush.messages": "1" }), "always");
  }
});

Deno.test("brokers share a machine if they state the same one, or else if they have the same host", () => {
  const brokers = [["x", "one"], ["x", "two"], ["y", "one"], ["", "one"], ["", "two"]]
    .map(([machine, host], id) =>
      [id, { id, machine, endpoints: [{ host }] } as unknown as BrokerImage] as const
    );
  const image = { brokers: new Map(brokers) } as unknown as MetadataImage;
  assert.deepEqual([...neighboursOf(image, nodeId(0), null)], [1, 3]);
});

Deno.test("a machine with one broker per core counts once while its brokers register after a reboot", () => {
  const placesOf = (...brokers: string[]) =>
    replicaPlaces(
      brokers.map((one) => one.split("@")).map(([machine, host], id) =>
        ({ id, machine, endpoints: [{ host }] }) as unknown as BrokerImage
      ),
      { "broker.cores": "2", "inter.broker.listener.name": null },
    );
  assert.equal(placesOf("new@one", "old@one"), 1);
  assert.equal(placesOf("new@one", "old@one", "other@two", "other@two"), 2);
  assert.equal(placesOf("same@one", "same@two"), 1);
});
