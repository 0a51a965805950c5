/**
 * Availability while links between nodes are cut. If a majority of the voters and `min.insync.replicas` replicas can
 * all reach each other, writes with acks=all resume within 15 s, and leadership then stays where it is.
 */

import assert from "node:assert/strict";
import { abortTransaction } from "../../src/client/admin/transactions.ts";
import { Prng } from "../simulator/prng.ts";
import { TRANSACTIONS_TOPIC } from "../../src/common/core/topic_names.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { addPartitionsToTxn } from "../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { isSampled, seeds, TEST_SEED } from "../harness/sample.ts";
import { BROKER_PORT, CONTROLLER_PORT, type NodeRole } from "../simulator/cluster/cluster_plan.ts";
import { CUT_KINDS, CutCluster, type CutKind, type DirectedLink } from "./cut_cluster.ts";
import { BOTH } from "./staged_cluster.ts";

const BROKER: readonly NodeRole[] = ["broker"];
const CONTROLLER: readonly NodeRole[] = ["controller"];
const THREE = [BOTH, BOTH, BOTH];
const EACH_LEADS = [[1, 2, 3], [2, 3, 1], [3, 1, 2]];
/** Followers contact their leader least often after this long without records. */
const QUIET_MS = 20_000;

const linksOf = (ids: readonly number[]) =>
  ids.flatMap((from) => ids.filter((to) => to !== from).map((to): DirectedLink => [from, to]));

function subsetsOf<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length }, (_, bits) => items.filter((_, at) => bits >> at & 1));
}

/** The sets of nodes without a cut between any two of them. */
function connectedSets(ids: readonly number[], cuts: readonly DirectedLink[]): number[][] {
  return subsetsOf(ids).filter((set) => !cuts.some((link) => link.every((id) => set.includes(id))));
}

/**
 * Cuts the links, and describes what is wrong afterwards. The manual has one exception: the replicas that reach each
 * other must also reach the active controller, which stays in place as long as it has a majority.
 */
async function failuresOf(
  cluster: CutCluster,
  cuts: readonly DirectedLink[],
  kind: CutKind,
): Promise<string[]> {
  cluster.cut(cuts, kind);
  const topics = await cluster.unavailableTopics();
  const { controllerId } = cluster;
  const cutsOn = (port: number): readonly DirectedLink[] => {
    if (kind === "packets") return cuts.flatMap(([from, to]) => [[from, to], [to, from]] as const);
    return kind.ports.includes(port) ? cuts : [];
  };
  const registered = [1, 2, 3].filter((id) =>
    !cutsOn(CONTROLLER_PORT).some(([from, to]) => from === id && to === controllerId)
  );
  const canServe = connectedSets(registered, cutsOn(BROKER_PORT)).some((set) => set.length >= 2);
  if (topics.length === 0 || !canServe) return [];
  const links = cuts.map((link) => link.join(">")).join(" ");
  return [`${links} ${JSON.stringify(kind)}, controller ${controllerId}: ${topics}`];
}

const threeNodeCuts = subsetsOf(linksOf([1, 2, 3]))
  .filter((cuts) => cuts.length > 0 && connectedSets([1, 2, 3], cuts).some((set) => set.length === 2));

for (const [kindIndex, kind] of CUT_KINDS.entries()) {
  Deno.test(`three nodes keep accepting writes while two of them reach each other: ${JSON.stringify(kind)}`, async () => {
    const failures: string[] = [];
    for (const [index, cuts] of threeNodeCuts.entries()) {
      if (!isSampled(index + 7 * kindIndex, 18)) continue;
      const cluster = new CutCluster(THREE);
      await cluster.start(EACH_LEADS);
      if ((index + kindIndex) % 3 === 0) await cluster.staged.wait(QUIET_MS + 250 * index);
      failures.push(...await failuresOf(cluster, cuts, kind));
      await cluster.heal();
    }
    assert.deepEqual(failures, []);
  });
}

const LAYOUTS: Readonly<Record<string, readonly (readonly NodeRole[])[]>> = {
  "five combined nodes": [BOTH, BOTH, BOTH, BOTH, BOTH],
  "dedicated controllers": [BROKER, BROKER, BROKER, CONTROLLER, CONTROLLER, CONTROLLER],
};

for (const [name, roles] of Object.entries(LAYOUTS)) {
  Deno.test(`${name} keep accepting writes under random cuts`, async () => {
    const ids = roles.map((_, at) => at + 1);
    const voters = ids.filter((id) => roles[id - 1]!.includes("controller"));
    const failures: string[] = [];
    for (const seed of seeds({ gate: 6, long: 150 })) {
      const prng = new Prng(TEST_SEED + seed);
      const kind = prng.pick(CUT_KINDS);
      const isServing = (set: readonly number[]) =>
        set.filter((id) => voters.includes(id)).length > voters.length / 2 &&
        set.filter((id) => id <= 3).length >= 2;
      const intact = prng.pick(subsetsOf(ids).filter((set) => isServing(set) && set.length < ids.length));
      const cuts = linksOf(ids).filter((link) =>
        !link.every((id) => intact.includes(id)) && prng.chance(0.5)
      );
      const cluster = new CutCluster(roles);
      await cluster.start(EACH_LEADS);
      failures.push(...(await failuresOf(cluster, cuts, kind)).map((one) => `seed ${seed}: ${one}`));
      await cluster.heal();
    }
    assert.deepEqual(failures, []);
  });
}

Deno.test("transaction coordinators leave both ends of a broken link, and stay away", async () => {
  const cluster = new CutCluster(THREE, { "transaction.state.log.num.partitions": 6 });
  await cluster.start(EACH_LEADS);
  const { staged } = cluster;
  // This creates the topic of the coordinators.
  await staged.withClient((client) => abortTransaction(client, { transactionalId: "a", timeoutMs: 60_000 }));
  const partitions = () => staged.cluster.newestImage!.topics.byName.get(TRANSACTIONS_TOPIC)!.partitions;
  cluster.cut([[2, 3]], { action: "drop", ports: [BROKER_PORT], udp: "open" });
  await cluster.write(15_000);
  const epochs = partitions().map(({ leaderEpoch }) => leaderEpoch);
  await cluster.write(45_000);
  assert.deepEqual(
    partitions().map(({ leader, leaderEpoch, isr }) => [leader, leaderEpoch, isr.length]),
    epochs.map((epoch) => [1, epoch, 3]),
  );
});

Deno.test("a transaction coordinator that may have been replaced does not declare a write invalid", async () => {
  const cluster = new CutCluster(THREE, { "transaction.state.log.num.partitions": 1 });
  await cluster.start(EACH_LEADS);
  const { staged } = cluster;
  await staged.withClient((client) => abortTransaction(client, { transactionalId: "a", timeoutMs: 60_000 }));
  const { leader } = staged.cluster.newestImage!.topics.byName.get(TRANSACTIONS_TOPIC)!.partitions[0]!;
  const verify = async () => {
    const topics = [{ name: "t123", partitions: [0] }];
    const transaction = { transactionalId: "new", producerId: 1, producerEpoch: 0, verifyOnly: true, topics };
    const response = await staged.send(leader, addPartitionsToTxn, { transactions: [transaction] });
    return response.resultsByTransaction![0]!.topicResults[0]!.resultsByPartition[0]!.partitionErrorCode;
  };
  await staged.wait(1_000);
  assert.equal(await verify(), ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  cluster.cut(linksOf([1, 2, 3]).filter((link) => link.includes(leader)), "packets");
  await staged.wait(3_000);
  assert.equal(await verify(), ErrorCode.COORDINATOR_NOT_AVAILABLE);
});

Deno.test("writes resume, and no leader changes, after a firewall has forgotten the connections between nodes", async () => {
  const cluster = new CutCluster([BROKER, BROKER, BROKER, CONTROLLER]);
  await cluster.start(EACH_LEADS);
  const hosts = cluster.staged.cluster.nodes.map(({ plan }) => plan.host);
  for (const pair of cluster.staged.world.fabric.pairs) {
    const { local, remote } = pair.client;
    pair.isForgotten = hosts.includes(local.host) && remote.port === BROKER_PORT;
  }
  await cluster.write(5_000);
  const behind = [...cluster.topics].filter(([topic, [leader]]) => {
    const { highWatermark, log } = cluster.staged.replica(leader!, topic)!;
    return highWatermark < log.logEndOffset;
  });
  assert.deepEqual(behind, []);
  assert.deepEqual(await cluster.unavailableTopics(), []);
  assert.deepEqual([...cluster.topics.keys()].map((topic) => cluster.partition(topic).leaderEpoch), [
    0,
    0,
    0,
  ]);
});

Deno.test("a request to the controller does not wait for its timeout on a forgotten connection", async () => {
  const cluster = new CutCluster([BROKER, CONTROLLER], { "min.insync.replicas": 1 });
  await cluster.start([[1]]);
  const { scheduler, fabric } = cluster.staged.world;
  for (const pair of fabric.pairs) pair.isForgotten = pair.client.remote.port === CONTROLLER_PORT;
  const startUs = scheduler.nowUs;
  await cluster.staged.createTopic("late", [1]);
  assert.ok(scheduler.nowUs - startUs < 10e6, `${(scheduler.nowUs - startUs) / 1e6} s`);
});

Deno.test("a leader keeps its partition and its ISR while its followers are slow, or it pauses without gossip", async () => {
  const cluster = new CutCluster([BROKER, BROKER, BROKER, CONTROLLER]);
  await cluster.start([[1, 2, 3]]);
  const { staged } = cluster;
  for (const link of staged.world.fabric.links) link.blocksDatagrams = true;
  await cluster.write(3_000);
  const before = cluster.partition("t123").partitionEpoch;
  for (const ids of [[2, 3], [1]]) {
    for (const id of ids) staged.pause(id, 6_800);
    await cluster.write(15_000);
  }
  for (const link of staged.world.fabric.linksOf(staged.node(1).plan.host)) {
    link.conduct = { ...link.conduct, latencyUs: [75_000, 75_000], bytesPerUs: 0.125 };
  }
  await staged.write("t123", [{ value: "x".repeat(1_000_000) }]);
  assert.equal(cluster.partition("t123").partitionEpoch, before);
});
