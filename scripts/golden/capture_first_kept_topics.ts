/**
 * Records tests/golden/sluice_first_kept_topics.tar.gz with an executable of the first release that kept deleted topics:
 * a data directory with a trimmed topic of two leader epochs, which was deleted with the offset of a group.
 *
 *     deno run -A scripts/golden/capture_first_kept_topics.ts OLD_EXECUTABLE
 */

import { root } from "../checks/check.ts";
import { startBroker } from "../testing/start_broker.ts";
import { run } from "./java.ts";

const executable = Deno.args[0]!;
const directory = Deno.makeTempDirSync();
const RUNS = [
  ["topic create orders -c retention.ms=-1", "produce orders <<<$'0\\n1\\n2\\n3'"],
  [
    "produce orders <<<$'4\\n5\\n6'",
    "topic trim orders --before 2",
    "group reset billing --topic orders --to 5",
    "topic delete orders",
  ],
];

for (const lines of RUNS) {
  const broker = await startBroker(
    ["--data-dir", directory, "--set", "offsets.topic.num.partitions=1"],
    executable,
  );
  try {
    for (const line of lines) {
      await run("bash", ["-c", `"$0" ${line} -b 127.0.0.1:${broker.port}`, executable]);
    }
  } finally {
    await broker.stop();
  }
}
const archive = `${root}tests/golden/sluice_first_kept_topics.tar.gz`;
await run("tar", ["-czSf", archive, "--owner=0", "--group=0", "-C", directory, "."]);
Deno.removeSync(directory, { recursive: true });
