/**
 * `deno run -A scripts/bench/failover/old_node.ts [--commits 6000] (EXECUTABLE | kafka)...`: lets 200 groups send that many
 * commits of 1,000 partitions in total, restarts the node, and measures the time until all groups respond.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { createMissingTopics } from "../../../src/client/admin/topics.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { temporaryDirectory } from "../../../tests/harness/broker.ts";
import { clientOf } from "../../../tests/harness/client.ts";
import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { taskArguments } from "../../arguments.ts";
import { kafkaPeer } from "../peers/kafka_peer.ts";
import type { Peer } from "../peers/peer.ts";
import { cpuSeconds } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";

const GROUPS = Array.from({ length: 200 }, (_, index) => `group-${index}`);
const PARTITIONS = 1_000;
const TIMEOUTS = { requestTimeoutMs: 300_000, connectTimeoutMs: 300_000 };
/** The cleaner looks for work every 15 seconds. */
const COMPACTION_MS = 60_000;

async function measure(peer: Peer, commits: number): Promise<string> {
  const directory = temporaryDirectory();
  await peer.prepare(directory);
  const old = peer.spawn(directory);
  const connect = () => clientOf([{ host: "127.0.0.1", port: old.port }], TIMEOUTS);
  using writer = connect();
  await createMissingTopics(writer, [{
    name: "orders",
    partitions: PARTITIONS,
    replicationFactor: 1,
    configs: [],
  }]);
  for (let offset = 0; offset < commits; offset++) {
    const offsets = Array.from(
      { length: PARTITIONS },
      (_, partition) => ({ topic: "orders", partition, offset }),
    );
    await new GroupAdmin(writer, GROUPS[offset % GROUPS.length]!).commit(offsets);
  }
  await sleep(COMPACTION_MS);
  await old.stop();

  const startMs = performance.now();
  const restarted = old.startAgain();
  using reader = connect();
  for (const group of GROUPS) {
    const { length } = await new GroupAdmin(reader, group).committed();
    if (length !== PARTITIONS) throw new Error(`${group} has ${length} offsets; expected ${PARTITIONS}`);
  }
  const seconds = (performance.now() - startMs) / 1000;
  const cpu = cpuSeconds([restarted.pid]);
  await restarted.kill();
  return `${seconds.toFixed(1)} s, with ${cpu} s of CPU time`;
}

const { values, positionals } = taskArguments(import.meta, { commits: { type: "string", default: "6000" } }, {
  maxPositionals: Infinity,
});
for (const name of positionals.length === 0 ? ["dist/sluice"] : positionals) {
  const peer = name === "kafka"
    ? kafkaPeer((await kafkaTools())!)
    : await sluicePeer({ form: "executable", executable: name });
  console.log(`${name}: ${await measure(peer, Number(values.commits))}`);
}
Deno.exit(0);
