/**
 * Records tests/golden/sluice_first_backup.tar.gz with an executable of the first release that had backups: a backup with
 * two points, and the data directory of its cluster.
 *
 *     deno run -A scripts/golden/capture_first_backup.ts OLD_EXECUTABLE
 */

import { root } from "../checks/check.ts";
import { startBroker } from "../testing/start_broker.ts";
import { run } from "./java.ts";

const executable = Deno.args[0]!;
const directory = Deno.makeTempDirSync();
const configs = [
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
  "log.retention.ms=-1",
];
const broker = await startBroker([
  "--data-dir",
  `${directory}/data`,
  ...configs.flatMap((one) => ["--set", one]),
], executable);
const sluice = (line: string, input = "") =>
  run("sh", ["-c", `printf '${input}' | "$0" ${line} -b 127.0.0.1:${broker.port}`, executable]);

try {
  await sluice("topic create orders -p 1 -c retention.ms=-1");
  await sluice("topic create people -p 1 -c cleanup.policy=compact");
  await sluice("produce orders", "a\\n");
  await sluice("produce orders --transaction", "b\\n");
  await sluice("produce people -k :", "ann:1\\n");
  await sluice(`backup create ${directory}/backup`);
  await sluice("topic trim orders --before 1");
  await sluice("produce orders", "c\\n");
  await sluice("produce people -k :", "bob:2\\n");
  await sluice("group reset billing --topic orders --to 3");
  await sluice(`backup create ${directory}/backup`);
} finally {
  await broker.stop();
}
const archive = `${root}tests/golden/sluice_first_backup.tar.gz`;
await run("tar", ["-czSf", archive, "--owner=0", "--group=0", "-C", directory, "data", "backup"]);
Deno.removeSync(directory, { recursive: true });
