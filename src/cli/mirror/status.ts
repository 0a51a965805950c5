/** `sluice mirror status` and `sluice mirror verify`. */

import { describeMirror, listMirrors, type MirrorStatus } from "../../admin/mirrors/status.ts";
import { verifyMirror } from "../../admin/mirrors/verify.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { defineCommand } from "../command.ts";
import { complain, sayLine, sayOnTerminal, warn } from "../context.ts";
import { readCluster, resultFlags } from "../shared/connection/connect.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { argument, message, optional, string } from "../shared/values/options.ts";

const mirrorArgument = argument(string({ metavar: "MIRROR" }));

/** One row for each topic, or one for a mirror without topics. */
function rowsOf(mirror: MirrorStatus) {
  const topics = mirror.topics.length > 0 ? mirror.topics : [{ ...mirror, name: "-", partitionCount: 0 }];
  return topics.map((topic) => ({ mirror, topic }));
}

export const statusCommand = defineCommand({
  options: { name: optional(mirrorArgument) },
  sharedOptions: resultFlags,
  description:
    message`Shows the state of each mirrored topic, its lag in records and in seconds, and what is not mirrored. The JSON output also has each partition.`,
  examples: [["sluice mirror status", "All mirrors"], [
    "sluice mirror status production -o json",
    "With partitions",
  ]],
  async run(options, context) {
    const mirrors = options.name === undefined
      ? (await readCluster(listMirrors, {}, { options, context })).mirrors
      : [await readCluster(describeMirror, { mirror: options.name }, { options, context })];
    if (context.isJson) return await printJson(context, mirrors);
    if (mirrors.length === 0) return await sayOnTerminal(context, "This cluster has no mirrors.");
    await printResult(context, mirrors.flatMap(rowsOf), {
      "MIRROR": ({ mirror }) => mirror.name,
      "SOURCE": ({ mirror }) => mirror.source,
      "TOPIC": ({ topic }) => topic.name,
      "STATE": ({ topic }) => topic.state,
      "PARTITIONS": ({ topic }) => topic.partitionCount,
      "LAG": ({ topic }) => topic.lag ?? "-",
      "SECONDS BEHIND": ({ topic: { lagMs } }) => lagMs === null ? "-" : Math.round(lagMs / 1000),
    });
    for (const { name, state, problems, notMirrored } of mirrors) {
      await warn(context, problems.map((problem) => `${name}: ${problem}`));
      if (state === "promoting") {
        await sayLine(context, `${name}: repeat "sluice mirror promote" if it was interrupted`);
      }
      await sayLine(context, `${name}: not mirrored: ${notMirrored.join(", ")}`);
    }
  },
});

export const verifyCommand = defineCommand({
  options: { name: mirrorArgument, topics: anyTopicNames },
  sharedOptions: resultFlags,
  description:
    message`Reads the committed records of a mirror and of its source, and compares their offsets and checksums. Exits with 1 if a partition differs or cannot be compared. Lag is not a difference.`,
  examples: [["sluice mirror verify production", "All topics"], [
    "sluice mirror verify production orders",
    "One topic",
  ]],
  async run(options, context) {
    const input = { mirror: options.name, topics: options.topics };
    const { partitions, warnings } = await readCluster(verifyMirror, input, { options, context });
    await printResult(context, partitions, {
      TOPIC: (one) => one.topic,
      PARTITION: (one) => one.partition,
      RESULT: (one) => one.result,
      RECORDS: (one) => one.records,
      LAG: (one) => one.lag ?? "-",
    });
    await warn(context, warnings);
    const failed = partitions.filter(({ result }) => result !== "equal");
    return await complain(context, ...failed.map((one) => `${keyOf(one)}: ${one.reason}`));
  },
});
