/**
 * `sluice cluster reassign`: previews, executes or cancels partition reassignments. --wait without partitions waits for
 * all running reassignments. That form and --cancel then remove the throttles of earlier commands, if none is left.
 */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { type CliContext, ExitCode, sayOnTerminal, warn } from "../context.ts";
import { message, multiple, option, optional, string, toggle } from "../shared/values/options.ts";
import { moveReplicas } from "./disk_moves.ts";
import { forceFlag, moveFlags } from "../shared/moves/flags.ts";
import { movePartitions, type Moving, previewMoves, waitForMoves } from "../shared/moves/move_partitions.ts";
import {
  parsePlan,
  type PlannedReplicas,
  printMoves,
  replicasWanted,
  summaryOfMoves,
} from "../shared/moves/moves.ts";
import { runPlan, sayPreviewWarnings } from "../shared/change.ts";
import { cancelReassignments, reassignPartitions } from "../../tools/admin/cluster/reassign.ts";
import { mustBeAccepted } from "../../tools/admin/plan.ts";
import { type PlannedMove } from "../../tools/admin/cluster/moves.ts";
import { type TopicPartition } from "../../client/leaders.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { endLeftoverThrottles } from "../shared/moves/waiting.ts";
import { moveBetweenDisks } from "../../tools/admin/cluster/disks.ts";

const flags = {
  partitions: multiple(option("-p", "--partition", replicasWanted, {
    description: message`A partition and its new brokers, the preferred leader first. May be repeated.`,
  })),
  file: optional(option("-f", "--file", string({ metavar: "FILE" }), {
    description: message`Read the partitions from a JSON file in the format of kafka-reassign-partitions.`,
  })),
  execute: toggle("--execute", message`Execute the plan instead of only showing it.`),
  cancel: toggle("--cancel", message`Cancel running reassignments: those of the named partitions, or all.`),
  ...moveFlags,
  force: forceFlag,
  dryRun: dryRunFlag,
};

type ReassignOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const reassignCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Moves partitions to other brokers. Shows only the plan unless you pass --execute. The old replicas stay until the new ones are in sync, so partitions remain available. Reducing a partition to one replica needs --force. With --throttle the command waits for the reassignments to finish and then restores the earlier throttle.`,
  examples: [
    ["sluice cluster reassign -p orders:0=1,2,3", "Show the plan"],
    [
      "sluice cluster reassign -p orders:0=1,2,3 -p orders:1=2,3,1 \\\n    --execute --throttle 50MiB",
      "Move two partitions at up to 50 MiB/s",
    ],
    [
      "sluice cluster reassign -f plan.json --execute --wait",
      "Execute a plan from kafka-reassign-partitions",
    ],
    ["sluice cluster reassign --cancel", "Cancel all running reassignments"],
  ],
  async run(options, context) {
    const planned = readPlan(options, context);
    const directories = planned.flatMap((one) => one.directories);
    const wanted = [...options.partitions, ...planned];
    if (options.cancel && options.file !== undefined && wanted.length === 0) {
      throw new UsageError(
        `${options.file} names no partition; to cancel all reassignments, pass --cancel without a file`,
      );
    }
    if (options.cancel || wanted.length === 0) {
      if (!options.cancel && !options.wait) {
        throw new UsageError("missing option; pass --partition, --file, --cancel or --wait");
      }
      return await withCluster(options, context, (cluster) => {
        const moving = { cluster, context, dryRun: options.dryRun };
        if (options.cancel) return cancel(wanted, moving);
        return options.dryRun ? endLeftoverThrottles(moving) : waitForMoves(null, moving);
      });
    }
    const complete = wanted.map(({ topic, partition, replicas }) => {
      if (replicas !== null) return { topic, partition, replicas };
      throw new UsageError(
        `missing broker ids for partition ${topic}:${partition}; pass --partition ` +
          `${topic}:${partition}=ID,...`,
      );
    });
    return await withCluster(options, context, async (cluster) => {
      const plan = await reassignPartitions.plan(cluster, {
        partitions: complete,
        throttle: options.throttle,
        force: options.force,
      });
      await printMoves(plan.facts, context);
      for (const move of plan.facts.filter(({ from, to }) => to.length < from.length)) {
        const counts = `${move.from.length} to ${move.to.length}`;
        await warn(context, [
          `partition ${keyOf(move)}: the reassignment reduces its replicas from ${counts}`,
        ]);
      }
      const moving = { ...options, cluster, context };
      if (!options.execute || options.dryRun) {
        await previewMoves(plan, moving);
        if (directories.length > 0) {
          await sayPreviewWarnings(
            await moveBetweenDisks.plan(cluster, { moves: directories, force: options.force }),
            moving,
          );
        }
        return await sayOnTerminal(context, "", hint(plan.facts, directories.length));
      }
      if (directories.length > 0 && plan.facts.length > 0) {
        // A partition's brokers and its directories are one move, so a refusal of either must stop both.
        const { steps } = await moveBetweenDisks.plan(cluster, { moves: directories, force: options.force });
        await mustBeAccepted(cluster, [...steps, ...plan.steps]);
      }
      // Requests the directory moves first, so that new replicas are created in the requested directory.
      const code = await moveReplicas(directories, moving);
      if (code === ExitCode.DONE) return await movePartitions(plan, moving);
      if (plan.facts.length > 0) await warn(context, ["no partition was moved to other brokers"]);
      return code;
    });
  },
});

function hint(moves: readonly PlannedMove[], directories: number): string {
  if (moves.length === 0 && directories === 0) return "All replicas are already in place.";
  const chosen = directories === 0 ? "" : `, and directories for ${counted(directories, "replica")}`;
  return `${summaryOfMoves(moves)}${chosen}. Nothing was changed; run with --execute to apply.`;
}

function readPlan({ file }: ReassignOptions, { platform }: CliContext): PlannedReplicas[] {
  if (file === undefined) return [];
  return parsePlan(savedText(file, platform.disk.readFile(file)), file);
}

/**
 * Cancels the reassignments of the `named` partitions, or all if none is named. Then removes their throttles,
 * unless a reassignment is still running.
 */
async function cancel(named: readonly TopicPartition[], moving: Moving): Promise<number> {
  const plan = await cancelReassignments.plan(moving.cluster, {
    partitions: named.length > 0 ? named : undefined,
  });
  const code = await runPlan(plan, { ...moving, said: ({ name }) => `${name}: reassignment cancelled` });
  if (moving.dryRun && plan.steps.length > 0) {
    await warn(moving.context, [
      "if no reassignment is left then, the throttles of all reassignments are removed",
    ]);
  }
  // Without `report`, the throttles stay out of a dry run's JSON output, and appear only in warnings.
  const { report: _, ...unreported } = moving.context;
  return Math.max(
    code,
    await endLeftoverThrottles(moving.dryRun ? { ...moving, context: unreported } : moving),
  );
}
