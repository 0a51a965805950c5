/**
 * Two executables of Sluice under Kafka's own clients, in turn: `deno run -A scripts/bench/releases/releases.ts OLD NEW --only
 * transactions,1000-transactions [--pairs N] [--scale X]`. Takes the workloads that `deno task bench --list` names, and
 * prints what both did, and new/old.
 */

import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { prepareClients } from "../peers/clients.ts";
import type { Peer } from "../peers/peer.ts";
import { printed } from "../peers/report.ts";
import { PairRunner } from "../peers/runner.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { allWorkloads } from "../peers/workloads/all.ts";
import { numberOption, option } from "../shared/options.ts";

const [oldBinary, newBinary] = Deno.args;
const names = (option("only") ?? "").split(",");
const workloads = allWorkloads.filter(({ name }) => names.includes(name));
if (oldBinary === undefined || newBinary === undefined || workloads.length < names.length) {
  console.error("releases: name two executables, the old one first, and workloads with --only");
  Deno.exit(2);
}

const tools = await kafkaTools();
if (tools === null) throw new Error("wanted a JDK and Maven that can resolve Kafka's jars");
const peerOf = async (executable: string, name: string): Promise<Peer> => ({
  ...await sluicePeer({ form: "executable", executable }),
  name,
});
const peers = [await peerOf(newBinary, "new"), await peerOf(oldBinary, "old")] as const;
const clients = await prepareClients(tools, { nats: false });
const directory = await Deno.makeTempDir({ prefix: "sluice-bench-" });
globalThis.addEventListener("unload", () => Deno.removeSync(directory, { recursive: true }));
const scale = numberOption("scale", 1);
const runner = new PairRunner({
  clients,
  directory,
  scale,
  recoveryBytes: numberOption("recovery-gb", 1) * 1e9,
  peakRecordsPerSecond: undefined,
});
try {
  for (const workload of workloads) {
    const found = await runner.run(workload, peers, { pairs: numberOption("pairs", 5), endMs: Infinity });
    const { name, title } = workload;
    const conditions = { date: "", machine: "", versions: [], load: "", scale };
    console.log(printed({ name, title, against: "old", ...found, conditions }, "new"));
  }
} finally {
  await runner.stop();
  await clients.java.stop();
}
Deno.exit(0);
