/** `sluice mirror status` and `sluice mirror verify`. */

import { comparedText } from "../../tools/admin/mirrors/completeness.ts";
import { progressText } from "../../tools/admin/mirrors/progress.ts";
import { mirrorsUnsupported } from "../../tools/admin/mirrors/requests.ts";
import { describeMirror, listMirrors, type MirrorStatus } from "../../tools/admin/mirrors/status.ts";
import { compareMirror } from "../../tools/admin/mirrors/verify.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { counted, firstOf } from "../../common/core/text/amounts.ts";
import { defineCommand } from "../command.ts";
import { complain, sayLine, sayOnTerminal, warn } from "../context.ts";
import { readCluster, withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { argument, message, optional, string } from "../shared/values/options.ts";
import { statusDetails, verifyDetails } from "./details.ts";

const MAX_NAMED = 10;
const mirrorArgument = argument(string({ metavar: "MIRROR" }));

/** One row for each topic, or one for a mirror without topics. */
function rowsOf(mirror: MirrorStatus) {
  const topics = mirror.topics.length > 0 ? mirror.topics : [{ ...mirror, name: "-", partitionCount: 0 }];
  return topics.map((topic) => ({ mirror, topic }));
}

function notesOf({ state, progress, compared, topics, notCompared, notMirrored }: MirrorStatus): string[] {
  const notes: string[] = [];
  if (state === "running" || state === "stalled") {
    notes.push(`${progressText(progress)}; ${comparedText(compared)}`);
  }
  if (state === "promoting") notes.push('repeat "sluice mirror promote" if it was interrupted');
  for (const [side, field] of [["mirror", "onlyInMirror"], ["source", "onlyInSource"]] as const) {
    const longer = topics.flatMap((one) =>
      one[field] ? `${counted(one[field], "offset")} of ${one.name}` : []
    );
    if (longer.length > 0) notes.push(`only the ${side} still has ${firstOf(longer, MAX_NAMED)}`);
  }
  for (const { name: topic, failoverOffsets } of topics.filter((one) => one.failoverOffsets.length > 0)) {
    const offsets = failoverOffsets.map(({ partition, offset }) =>
      `${keyOf({ topic, partition })} at offset ${offset}`
    );
    notes.push(`failover of ${firstOf(offsets, MAX_NAMED)}; any later records are only at the source`);
  }
  return [...notes, ...notCompared, `not mirrored: ${notMirrored.join(", ")}`];
}

export const statusCommand = defineCommand({
  options: { name: optional(mirrorArgument) },
  sharedOptions: resultFlags,
  description:
    message`Shows the state of each mirrored topic, its lag in records and in seconds, the progress, and what is not mirrored. The JSON output also has each partition.`,
  details: statusDetails,
  examples: [
    ["sluice mirror status", "All mirrors"],
    ["sluice mirror status production -o json", "With partitions"],
  ],
  async run(options, context) {
    const { mirrors, isSupported } = options.name === undefined
      ? await readCluster(listMirrors, {}, { options, context })
      : {
        mirrors: [await readCluster(describeMirror, { mirror: options.name }, { options, context })],
        isSupported: true,
      };
    if (!isSupported) throw mirrorsUnsupported();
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
    for (const mirror of mirrors) {
      await warn(context, mirror.problems.map((problem) => `${mirror.name}: ${problem}`));
      for (const note of notesOf(mirror)) await sayLine(context, `${mirror.name}: ${note}`);
    }
  },
});

export const verifyCommand = defineCommand({
  options: { name: mirrorArgument, topics: anyTopicNames },
  sharedOptions: resultFlags,
  description:
    message`Reads the committed records of a mirror and of its source, and compares their offsets and checksums. Also compares topics, committed offsets and schemas. Exits with 1 if anything differs, is missing or cannot be compared. Lag is not a difference.`,
  details: verifyDetails,
  examples: [
    ["sluice mirror verify production", "All topics"],
    ["sluice mirror verify production orders", "One topic"],
  ],
  async run(options, context) {
    const input = { mirror: options.name, topics: options.topics };
    const { partitions, compared, missing, warnings } = await withCluster(options, context, (cluster) => {
      let text = "comparing topics, groups and schemas";
      const progress = showProgress(context, () => text);
      return compareMirror(
        cluster,
        input,
        (done, total) => text = `compared ${done} of ${counted(total, "partition")}`,
      ).finally(() => progress.stop());
    });
    await printResult(context, partitions, {
      TOPIC: "topic",
      PARTITION: "partition",
      RESULT: "result",
      RECORDS: "records",
      LAG: "lag",
    });
    await warn(context, warnings);
    if (compared.topics !== null) await sayLine(context, comparedText(compared));
    const failed = partitions.filter(({ result }) => result !== "equal");
    return await complain(context, ...missing, ...failed.map((one) => `${keyOf(one)}: ${one.reason}`));
  },
});
