/** Which brokers a node asks for the controllers when it cannot reach any. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { Prng } from "../../../simulator/prng.ts";
import { recallCluster } from "../../../../src/node/membership/cluster_search.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";

/** Runs one search of broker 1 in which no broker responds, and returns the ids of those that it has asked. */
async function askedBrokers(brokerCount: number, prng: Prng): Promise<number[]> {
  const ids = Array.from({ length: brokerCount }, (_, index) => index + 1);
  const brokers = new Map(ids.map((id) => [id, { id, endpoints: [{ host: "memory", port: id }] }]));
  const asked: number[] = [];
  const network = new MemoryNetwork();
  const connect = network.connect.bind(network);
  network.connect = (address) => {
    asked.push(address.port);
    return connect(address);
  };
  const time = new ManualTime();
  await recallCluster({
    quorum: { readAll: () => Promise.resolve({ brokers }) } as never,
    nodeId: 1,
    config: BrokerConfig.of({}),
    search: {
      network,
      clock: time.clock,
      timers: time,
      random: { ...NO_JITTER, below: (bound) => prng.below(bound) },
      logger: silentLogger,
      clientId: "test",
      softwareVersion: "1",
      requestTimeoutMs: 2_000,
    },
  });
  return asked;
}

Deno.test("a search for the controllers asks every other broker of a small cluster", async () => {
  assert.deepEqual(await askedBrokers(5, new Prng(1)), [2, 3, 4, 5]);
});

Deno.test("a search for the controllers asks four of 100 brokers, and repeated searches reach all others", async () => {
  const prng = new Prng(1);
  const reached = new Set<number>();
  for (let search = 0; search < 300; search++) {
    const asked = await askedBrokers(100, prng);
    assert.equal(asked.length, 4);
    for (const id of asked) reached.add(id);
  }
  assert.equal(reached.size, 99);
  assert.ok(!reached.has(1));
});
