/** `sluice group reset`. */

import { resetGroup } from "../../tools/admin/groups/change.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { parsePosition } from "../../tools/admin/positions.ts";
import type { Position } from "../../client/consumer/positions.ts";
import { UsageError } from "../../common/core/errors.ts";
import { subtractLongs } from "../../common/core/bytes/long.ts";
import { defineCommand } from "../command.ts";
import { dryRunFlag, forceFlag, resultFlags } from "../shared/connection/flags.ts";
import { say, warn } from "../context.ts";
import { argument, message, multiple, option, string, toggle, valueOf } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenTopic } from "../shared/group_names.ts";
import { runChange } from "../shared/change.ts";

/** An ordinary position, or a shift by a number of offsets relative to the committed offset. */
type ResetPosition = Position | { readonly at: "shift"; readonly by: number };

/** Parses `shift:N`, `shift:-N`, or an ordinary position such as `start`. */
export function parseResetPosition(text: string): ResetPosition {
  if (!text.startsWith("shift:")) return parsePosition(text);
  const by = /^shift:([+-]?\d{1,19})$/.exec(text)?.[1];
  if (by === undefined) {
    throw new UsageError(`invalid shift "${text}"; expected shift:N or shift:-N with a number of offsets`);
  }
  return { at: "shift", by: Number(by) };
}

const resetPosition = valueOf("POSITION", parseResetPosition);

const flags = {
  name: argument(string({ metavar: "GROUP" })),
  topics: multiple(option("--topic", chosenTopic, {
    description: message`A topic, or some of its partitions: orders:0,2-4. May be repeated.`,
  })),
  allTopics: toggle(
    "--all-topics",
    message`All partitions of the topics in which the group has a committed offset. Its repartition topics are never rewound.`,
  ),
  to: option("--to", resetPosition, {
    description:
      message`The new position: start, end, an offset, -N for N records before the end, a time (in UTC unless it has a time zone, or in Unix milliseconds), -15m for a time before now, or shift:N and shift:-N for N offsets from the committed one. The marker of a transaction has an offset too.`,
  }),
  share: toggle("--share", message`If the group does not exist, create a share group.`),
  force: forceFlag,
  dryRun: dryRunFlag,
};

export const resetCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Changes the committed offsets of a group, which is where its consumers resume. The group must have no members. Offsets out of range are clamped to the start or end of the partition.`,
  examples: [
    ["sluice group reset orders-app --all-topics --to start --dry-run", "Preview a reset to the start"],
    ["sluice group reset orders-app --topic orders --to 2026-01-31T12:00:00Z", "Reset to a point in time"],
    [
      "sluice group reset orders-app --topic orders:0,2-4 --to shift:-100",
      "Go back 100 records in some partitions",
    ],
    ["sluice group reset orders-app --all-topics --to end", "Skip all existing records"],
  ],
  async run(options, context) {
    if (options.allTopics === (options.topics.length > 0)) {
      throw new UsageError("exactly one of --topic and --all-topics is required");
    }
    const { name: group, to, share, force } = options;
    const target = to.at === "shift" ? { shift: to.by } : { to };
    const topics = options.allTopics ? undefined : options.topics;
    await runChange(
      resetGroup,
      { group, topics, share, force, ...target },
      {
        options,
        context,
        showsDryRun: true,
        saysEffects: true,
        async show({ moves, warnings }) {
          // A dry run has printed them as the caveats of its plan.
          if (!options.dryRun) await warn(context, warnings);
          await printResult(context, moves, {
            TOPIC: "topic",
            PARTITION: "partition",
            BEFORE: "before",
            AFTER: "after",
            LAG: (one) => one.endOffset - one.after,
            CHANGE: changeOf,
          });
        },
      },
    );
    if (options.dryRun) await say(context, "dry run: the reset was not applied\n");
  },
});

function changeOf({ before, after }: OutputOf<typeof resetGroup>["moves"][number]): string {
  if (before === null) return "new";
  const change = subtractLongs(after, before);
  return change > 0 ? `+${change}` : `${change}`;
}
