/** Moves replicas between the log directories of a broker, for `sluice cluster disks` and `sluice cluster reassign`. */

import {
  describeLogDirs,
  type DirectoryMove,
  type LogDir,
  moveBetweenDisks,
} from "../../tools/admin/cluster/disks.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { humanBytes } from "../../common/core/text/amounts.ts";
import { complain, ExitCode, warn } from "../context.ts";
import { runPlan } from "../shared/change.ts";
import type { Moving } from "../shared/moves/move_partitions.ts";
import { endThrottle, laterAdvice, waitForEnd } from "../shared/moves/waiting.ts";
import { readEarlierThrottles } from "../../tools/admin/cluster/throttles.ts";

/**
 * Starts the moves, or previews them in a dry run. With a throttle or --wait, waits for them, ends the throttle, and
 * fails if a replica is in another directory than requested. Resolves with the exit code.
 */
export async function moveReplicas(
  moves: readonly DirectoryMove[],
  moving: Moving & { readonly force: boolean },
): Promise<number> {
  const { cluster, context, throttle, wait, force, dryRun } = moving;
  if (moves.length === 0) return ExitCode.DONE;
  const brokers = [...new Set(moves.map((one) => one.brokerId))];
  const ending = throttle === undefined
    ? { input: null, warnings: [] }
    : await readEarlierThrottles(cluster, { brokers }, { isThrottled: true });
  await warn(context, ending.warnings);
  const code = await runPlan(await moveBetweenDisks.plan(cluster, { moves, throttle, force }), moving);
  if (dryRun || (!wait && throttle === undefined)) return code;
  const wantedReplicas = new Set(moves.map((one) => `${one.brokerId} ${keyOf(one)}`));
  let directories: readonly LogDir[] = [];
  const waited = await waitForEnd({
    what: "replica",
    async look() {
      ({ directories } = await describeLogDirs.run(cluster, {}));
      const open = directories.flatMap((one) => one.futures)
        .filter((one) => wantedReplicas.has(`${one.brokerId} ${keyOf(one)}`));
      // If a broker does not respond, its moves count as unfinished. The broker may be down, and will resume the moves
      // when it restarts.
      const silent = moves.filter(({ brokerId }) => !directories.some((one) => one.brokerId === brokerId));
      const bytes = sum(open.map((one) => one.sizeBytes));
      return { count: open.length + silent.length, progress: `${humanBytes(bytes)} copied` };
    },
    finish: () => endThrottle(ending, moving),
    hint: throttle === undefined ? "" : `${laterAdvice(ending)}\n`,
  }, context);
  if (code !== ExitCode.DONE || waited !== ExitCode.DONE) return Math.max(code, waited);
  return await complain(context, ...failuresOf(moves, directories));
}

/** Describes each of these ended moves whose replica is in another directory. */
function failuresOf(moves: readonly DirectoryMove[], directories: readonly LogDir[]): string[] {
  const places = new Map(
    directories.flatMap(({ path, replicas }) =>
      replicas.map((one) => [`${one.brokerId} ${keyOf(one)}`, path])
    ),
  );
  return moves.flatMap((one) => {
    const path = places.get(`${one.brokerId} ${keyOf(one)}`) ?? one.directory;
    if (path === one.directory) return [];
    return `the move of ${
      keyOf(one)
    } to ${one.directory} failed or was replaced: the replica is in ${path}; ` +
      `the log of broker ${one.brokerId} gives the reason under "could not move a replica"`;
  });
}
