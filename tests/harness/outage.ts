/** How long clients are kept from their partitions: for tests and measurements that take a node of a cluster away. */

import { electLeaders } from "../../src/client/admin/moves/elections.ts";
import { createTopics, listTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { batch } from "./batches.ts";
import { overviewOf } from "./cluster_state.ts";
import type { TestCluster } from "./broker.ts";
import { tryProduce } from "./requests.ts";
import type { WireClient } from "./wire.ts";

const TOPIC = "failover";
const POLL_MS = 2;

/** Creates a topic whose partitions every node leads some of. */
export async function createFailoverTopic(nodes: TestCluster): Promise<string> {
  const configs = [["min.insync.replicas", "2"]] as const;
  await createTopics(nodes.client(), [{ name: TOPIC, partitions: 6, replicationFactor: 3, configs }]);
  return TOPIC;
}

/** Rejects until all nodes are alive and all replicas in sync. */
export async function isWhole(nodes: TestCluster): Promise<void> {
  const { brokers, totals, quorum } = await overviewOf(nodes);
  const alive = brokers.filter((one) => one.state === "alive").length;
  const isBehind = quorum === null || quorum.replicas.some((one) => one.isVoter && one.lag !== 0);
  if (alive < nodes.ids.length || totals.underReplicated > 0 || isBehind) throw new Error("not well yet");
}

/** Tries `attempt` until it succeeds; resolves with the time since `startMs`. */
export async function untilServed(startMs: number, attempt: () => Promise<boolean>): Promise<number> {
  for (;;) {
    try {
      if (await attempt()) return performance.now() - startMs;
    } catch {
      // Whoever was asked is gone, or not there yet.
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Finds the leader over and over through those that can be reached, and writes to it with acks=all. */
export function produceAgain(
  nodes: TestCluster,
  partition: number,
  reachable: () => readonly number[] = () => nodes.runningIds,
): () => Promise<boolean> {
  const connections = new Map<number, WireClient>();
  let asked = 0;
  return async () => {
    const live = reachable();
    const from = await connect(nodes, connections, live[asked++ % live.length]!);
    const { topics } = await from.send(metadata, 12, {
      topics: [{ name: TOPIC }],
      allowAutoTopicCreation: false,
    });
    const leader = topics[0]!.partitions.find((one) => one.partitionIndex === partition)!.leaderId;
    if (!live.includes(leader)) return false;
    const to = await connect(nodes, connections, leader);
    const place = { topic: TOPIC, partition };
    const { errorCode } = await tryProduce(to, place, batch(["x"]), { acks: -1, timeoutMs: 5_000 });
    return errorCode === 0;
  };
}

async function connect(
  nodes: TestCluster,
  connections: Map<number, WireClient>,
  id: number,
): Promise<WireClient> {
  const known = connections.get(id);
  if (known !== undefined) return known;
  const opened = await nodes.connect(id);
  connections.set(id, opened);
  return opened;
}

/** A partition that a wanted node leads; leaders are given back to preferred replicas until there is one. */
export async function partitionLedBy(
  client: Cluster,
  isWanted: (leader: number) => boolean,
): Promise<[partition: number, leader: number]> {
  for (;;) {
    const [topic] = await listTopics(client, [TOPIC]);
    const found = topic!.partitions.find((one) => isWanted(one.leaderId));
    if (found !== undefined) return [found.index, found.leaderId];
    await electLeaders(client, "preferred", null);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
