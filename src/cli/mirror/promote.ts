/** `sluice mirror promote` and `sluice mirror delete`. */

import type { Change } from "../../tools/admin/change.ts";
import { comparedText } from "../../tools/admin/mirrors/completeness.ts";
import { deleteMirror, promoteMirror } from "../../tools/admin/mirrors/promote.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { defineCommand } from "../command.ts";
import { confirmedPlan, runPlan, sayWarnings, yesFlag } from "../shared/change.ts";
import { type CliContext, sayLine, sayOnTerminal, warn } from "../context.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { printJson } from "../shared/terminal/output.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { argument, duration, message, option, optional, string, toggle } from "../shared/values/options.ts";
import { changesIn } from "../../tools/admin/plan.ts";
import { promoteDetails } from "./details.ts";
import { commandOf } from "../operation_command.ts";

const PROGRESS_INTERVAL_MS = 5_000;
const name = argument(string({ metavar: "MIRROR" }));

/** `announced` is the warning of the plan, which has been printed already. */
async function showPromoted(
  output: OutputOf<typeof promoteMirror>,
  context: CliContext,
  announced = "",
): Promise<void> {
  if (context.isJson) await printJson(context, output);
  await warn(context, output.warnings?.filter((text) => !announced.includes(text)));
  if (!context.isJson && output.compared.topics !== null) {
    await sayLine(context, comparedText(output.compared));
  }
  await sayOnTerminal(context, ...output.topics.map((topic) => `Topic ${topic} is now writable.`));
}

async function showChange(changes: readonly Change[], context: CliContext): Promise<void> {
  const { name, details } = changes[0]!;
  await sayLine(context, `mirror ${name}: ${details.join(", ")}`);
  await sayWarnings(changes, context);
}

export const promoteCommand = defineCommand({
  options: {
    name,
    topics: anyTopicNames,
    yes: toggle(["-y", "--yes"], message`Promote without asking.`),
    force: toggle("--force", message`Do not wait for the source, and report which records may be missing.`),
    quietMs: optional(option("--quiet-period", duration, {
      description: message`How long the source must have had no writes. Default: 2s.`,
    })),
    waitMs: optional(option("--wait", duration, {
      description: message`How long to wait for that before giving up without a change. Default: 30s.`,
    })),
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Stops mirroring the given topics, or all, and makes them writable. Stop the source's producers and consumers first. The command waits until all records, committed offsets and schemas are copied, and refuses if anything is missing. It can be interrupted and repeated, but not undone.`,
  details: promoteDetails,
  examples: [
    ["sluice mirror promote production", "Finish a migration"],
    ["sluice mirror promote production orders --yes", "One topic, without asking"],
    ["sluice mirror promote production --force", "Fail over, because the source is gone"],
  ],
  run(options, context) {
    const { name: mirror, topics, force, quietMs, waitMs, yes, dryRun } = options;
    const input = { mirror, topics: topics.length === 0 ? undefined : topics, force, quietMs, waitMs };
    const ask = async (changes: readonly Change[]) => {
      if (yes || dryRun) return null;
      await showChange(changes, context);
      return `promote mirror "${mirror}"`;
    };
    return withCluster(options, context, async (cluster) => {
      const plan = await confirmedPlan(() => promoteMirror.plan(cluster, input), ask, context);
      let printedMs = -Infinity;
      plan.facts.onWaiting = async ([reason]) => {
        const nowMs = context.platform.clock.monotonicMs();
        if (nowMs - printedMs < PROGRESS_INTERVAL_MS) return;
        printedMs = nowMs;
        await sayLine(context, `waiting: ${reason}`);
      };
      return await runPlan(plan, {
        cluster,
        context,
        dryRun,
        show: (output) => showPromoted(output, context, changesIn(plan)[0]!.warning),
      });
    });
  },
});

export const deleteCommand = commandOf(deleteMirror, {
  options: {
    name,
    force: toggle("--force", message`Delete the mirror even if its copy is incomplete.`),
    yes: yesFlag,
  },
  description:
    message`Deletes a mirror and its credentials. Its topics keep their records. Topics that are still read-only are promoted first, so an incomplete copy is refused without --force. With --force on a terminal, the command asks first.`,
  examples: [["sluice mirror delete production", "After a migration"]],
  input: ({ name, force }) => ({ mirror: name, force }),
  async confirm(changes, context) {
    const { name, yes } = context.values;
    // Only the forced deletion of a mirror with read-only topics has a warning.
    if (yes || !context.process.stdin.isTerminal || changes[0]!.warning === undefined) return null;
    await showChange(changes, context);
    return `delete mirror "${name}" and force its promotion`;
  },
  show: (output, context) => showPromoted(output, context),
  said: ({ name }) => `Deleted mirror ${name}.`,
});
