/**
 * How long a cluster of three nodes with default settings takes to serve again after a node dies, or freezes:
 * `deno run -A scripts/bench/failover/failover.ts [--freeze | --cut | --deafen | --silence | --fill] [--rounds N]`. Each round
 * kills (SIGKILL) the leader of a partition, the active controller, or a node that is both, and asks again every few
 * milliseconds until acks=all produce, or a change of metadata, succeeds. --freeze stops nodes where they are (SIGSTOP)
 * instead; --cut takes away their network, --deafen only what they hear, --silence only what they say, which needs
 * CAP_NET_ADMIN. Connections stay open then and say nothing. --fill leaves no room on a node's disk, which needs root,
 * and shows the longest time in which no write succeeded. With SLUICE_BINARY set, that executable is measured instead
 * of the sources.
 *
 * --non-voter adds a fourth node that is only a broker, and measures only its loss as the leader of a partition.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { describeQuorum } from "../../../src/client/admin/quorum.ts";
import { alterConfigs } from "../../../src/client/admin/configs.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { NetworkLab } from "../../../tests/chaos/namespaces.ts";
import { eventually } from "../../../tests/harness/eventually.ts";
import { startCluster, type TestCluster } from "../../../tests/harness/broker.ts";
import { mountTinyDisk, unmount } from "../../../tests/harness/tiny_disk.ts";
import {
  createFailoverTopic,
  isWhole,
  partitionLedBy,
  produceAgain,
  untilServed,
} from "../../../tests/harness/outage.ts";
import { countArgument, FLAG, refuse, taskArguments, TEXT } from "../../arguments.ts";

const VOTERS = 3;
/** Longer than the intervals of pings and of metadata fetches. */
const MAX_QUIET_MS = 1_000;

const { values } = taskArguments(import.meta, {
  "freeze": FLAG,
  "cut": FLAG,
  "deafen": FLAG,
  "silence": FLAG,
  "fill": FLAG,
  "non-voter": FLAG,
  "rounds": TEXT,
  "kills": TEXT,
});
const rounds = countArgument("rounds", values.rounds ?? values.kills, 50);
const ways = (["freeze", "cut", "deafen", "silence", "fill"] as const).filter((one) => values[one]);
if (ways.length > 1) refuse(`cannot combine --${ways.join(" and --")}; expected one kind of failure`);
const way = `--${ways[0] ?? "kill"}` as const;
const nodeCount = values["non-voter"] ? VOTERS + 1 : VOTERS;
const isOnNetwork = way === "--cut" || way === "--deafen" || way === "--silence";
const lab = isOnNetwork ? await NetworkLab.open(nodeCount) : null;
const cutOff = new Set<number>();
const DISK_BYTES = 256 * 1024 * 1024;
/** How long after a disk is full its effects are looked for. */
const FULL_MS = 4_000;
const disks = way === "--fill"
  ? await Promise.all(Array.from({ length: nodeCount }, () => mountTinyDisk(DISK_BYTES)))
  : [];
if (disks.includes(null)) throw new Error("--fill: a disk of its own for each node could not be mounted");

/** The links that a cut takes away. */
function linksOf(id: number): (readonly [from: number, to: number])[] {
  const others = [...lab!.ids.filter((one) => one !== id), lab!.outside];
  return [
    ...(way === "--deafen" ? [] : others.map((one) => [id, one] as const)),
    ...(way === "--silence" ? [] : others.map((one) => [one, id] as const)),
  ];
}

function fillerOf(id: number): string {
  return `${disks[id - 1]}/filler`;
}

async function fill(path: string): Promise<void> {
  using file = await Deno.open(path, { create: true, write: true });
  const zeros = new Uint8Array(64 * 1024);
  try {
    for (;;) await file.write(zeros);
  } catch {
    // There is no room left.
  }
}

/** Until `attempt` succeeds; while a disk is full, the longest time without success. */
async function outage(startMs: number, attempt: () => Promise<boolean>): Promise<number> {
  if (way !== "--fill") return await untilServed(startMs, attempt);
  let longestMs = 0;
  for (let lastMs = startMs; lastMs < startMs + FULL_MS;) {
    longestMs = Math.max(longestMs, await untilServed(lastMs, attempt));
    lastMs = performance.now();
  }
  return longestMs;
}

async function strike(nodes: TestCluster, id: number): Promise<void> {
  if (way === "--freeze") nodes.pause(id);
  else if (way === "--fill") await fill(fillerOf(id));
  else if (lab === null) await nodes.kill(id);
  else {
    cutOff.add(id);
    await Promise.all(linksOf(id).map(([from, to]) => lab.cut(from, to)));
  }
}

async function heal(nodes: TestCluster, id: number): Promise<void> {
  if (way === "--freeze") nodes.resume(id);
  else if (way === "--fill") await Deno.remove(fillerOf(id));
  else if (lab === null) await nodes.start(id);
  else await Promise.all(linksOf(id).map(([from, to]) => lab.heal(from, to)));
  cutOff.delete(id);
}

function reachable(nodes: TestCluster): number[] {
  return nodes.runningIds.filter((id) => !cutOff.has(id));
}

/** Ends the leader of a partition that is, or is not, the active controller as well. */
async function loseLeader(nodes: TestCluster, isController: boolean): Promise<number> {
  const client = nodes.client();
  const { leaderId: controller } = await describeQuorum(client);
  const [partition, leader] = await partitionLedBy(client, (one) => (one === controller) === isController);
  return await produceOutage(nodes, partition, leader);
}

/** Ends the leader of a partition that is not a voter. */
async function loseNonVoter(nodes: TestCluster, round: number): Promise<number> {
  const [partition, leader] = await partitionLedBy(nodes.client(), (one) => one > VOTERS);
  // The election has just renewed the broker's metadata fetch. The rounds must fail at different points of that fetch.
  await sleep(MAX_QUIET_MS * round / rounds);
  return await produceOutage(nodes, partition, leader);
}

/** Takes node `id` away, and returns how long `partition` accepts no records. */
async function produceOutage(nodes: TestCluster, partition: number, id: number): Promise<number> {
  const produce = produceAgain(nodes, partition, () => reachable(nodes));
  await untilServed(0, produce);
  const startMs = performance.now();
  await strike(nodes, id);
  const ms = await outage(startMs, produce);
  await heal(nodes, id);
  return ms;
}

/** Ends a replica in sync that neither leads the partition nor the controllers. */
async function loseFollower(nodes: TestCluster): Promise<number> {
  const client = nodes.client();
  const { leaderId: controller } = await describeQuorum(client);
  const [partition] = await partitionLedBy(client, (one) => one === controller);
  return await produceOutage(nodes, partition, nodes.ids.find((id) => id !== controller)!);
}

async function loseController(nodes: TestCluster): Promise<number> {
  const { leaderId: controller } = await describeQuorum(nodes.client());
  const startMs = performance.now();
  await strike(nodes, controller);
  const survivor = nodes.client(reachable(nodes));
  const ms = await outage(startMs, async () => {
    const change = { name: "retention.ms", value: String(1_000_000 + Math.floor(startMs)) };
    const { errorCode } = await alterConfigs(survivor, { type: ConfigResourceType.TOPIC, name: topic }, [
      change,
    ]);
    return errorCode === 0;
  });
  await heal(nodes, controller);
  return ms;
}

function report(what: string, outages: readonly number[]): void {
  const sorted = outages.toSorted((a, b) => a - b);
  const quantile = (part: number) => Math.round(sorted[Math.ceil(part * sorted.length) - 1]!);
  const slowest = outages.indexOf(sorted.at(-1)!) + 1;
  console.log(
    `${what.padEnd(52)} ${String(sorted.length).padStart(3)} rounds  p50 ${quantile(0.5)} ms, ` +
      `p90 ${quantile(0.9)} ms, max ${quantile(1)} ms (round ${slowest})`,
  );
}

await using nodes = await startCluster({
  nodes: nodeCount,
  ...(values["non-voter"] ? { form: "controllers", voters: VOTERS } : {}),
  node: (id) => ({
    ...(lab === null ? {} : { host: lab.hostOf(id), prefix: lab.prefixOf(id) }),
    ...(disks.length === 0 ? {} : { dataDir: `${disks[id - 1]}/data` }),
  }),
});
const topic = await createFailoverTopic(nodes);
const nonVoterSeries = [["partition leader, not a voter: acks=all produce", loseNonVoter]] as const;
const voterSeries = [
  ["partition leader: acks=all produce", (nodes: TestCluster) => loseLeader(nodes, false)],
  ["leader and controller in one: acks=all produce", (nodes: TestCluster) => loseLeader(nodes, true)],
  ["replica in sync: acks=all produce", loseFollower],
  ["active controller: a change of metadata", loseController],
] as const;
console.log("until it succeeds again, at default settings");
for (const [what, lose] of values["non-voter"] ? nonVoterSeries : voterSeries) {
  const outages: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await eventually(() => isWhole(nodes), 60_000);
    outages.push(await lose(nodes, round));
  }
  report(what, outages);
}
await nodes[Symbol.asyncDispose]();
lab?.removeNow();
await Promise.all(disks.map((path) => unmount(path!)));
Deno.exit(0);
