/** `sluice cluster recover --from URL`: makes a data directory from the remote storage of a lost cluster. */

import { brokerTable, definitionIn } from "../../../common/config/table.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { nodeId as asNodeId } from "../../../common/core/ids.ts";
import { rebuildDirectory } from "../../../engine/tier/cluster/rebuild/data_directory.ts";
import { findCluster, type StoredCluster } from "../../../engine/tier/cluster/rebuild/stored_cluster.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { CLUSTERS } from "../../../engine/tier/store/marked_store.ts";
import { baseOffsetOf } from "../../../engine/tier/catalogue/object_keys.ts";
import { hasObject } from "../../../engine/tier/store/object_store.ts";
import { StoreNote } from "../../../engine/tier/store/store_note.ts";
import { type CliContext, ExitCode, print, say } from "../../context.ts";
import { shellWord } from "../../shared/values/shell_word.ts";
import { openStoreAt } from "../../shared/connection/store_access.ts";
import { describeFound, describeLost } from "./rebuild_report.ts";
import type { RecoverOptions } from "./recover.ts";

/** The default data directory of `sluice broker`. */
const DEFAULT_DIRECTORY = "sluice-data";

export async function rebuildCluster(
  options: RecoverOptions & { readonly from: string },
  context: CliContext,
): Promise<number> {
  const { from, directory = DEFAULT_DIRECTORY } = options;
  const { platform } = context;
  checkEmpty(context, directory);
  const store = await openStoreAt(from, options, context);
  await say(context, `reading ${from}\n`);
  const cluster = await findCluster(store, options.cluster, platform);
  checkEnds(cluster);
  const former = [...cluster.image.brokers.keys()];
  const nodeId = asNodeId(options.nodeId ?? Math.min(...former, former.length === 0 ? 1 : Infinity));
  platform.disk.makeDirectory(directory);
  const lock = platform.disk.lockDirectory(directory);
  try {
    checkEmpty(context, directory);
    const positions = await rebuildDirectory(cluster, platform, { directory, nodeId });
    // Saves the URL of the remote storage in the data directory, so that the node can detect a mistyped URL in its
    // config. With a wrong URL, the node would otherwise start with empty remote storage.
    if (await hasObject(store, CLUSTERS + cluster.clusterId)) {
      await new StoreNote(platform.disk, directory).write(from);
    }
    await print(context, describeFound(cluster, positions) + describeLost(cluster, positions));
    const others = former.filter((id) => id !== nodeId);
    await print(context, nextSteps({ ...options, directory }, { nodeId, others }));
    return ExitCode.DONE;
  } finally {
    lock.release();
  }
}

/**
 * Throws if the last segment of a partition has an unreadable manifest. Without this check, the rebuilt partition would
 * end before that segment. New records would then reuse the segment's offsets and replace its records.
 */
function checkEnds({ partitions }: StoredCluster): void {
  for (const { faults, inForce, deletedTo } of partitions) {
    for (const [key, reason] of faults) {
      if (baseOffsetOf(key) < (inForce.at(-1)?.to ?? deletedTo)) continue;
      throw new CommandError(
        `cannot rebuild from the segment ${key}: ${reason}. The segment may hold the newest records of ` +
          "the partition. Try again. To rebuild without those records, delete the object first",
      );
    }
  }
}

/** Throws unless the directory is missing or empty. `lost+found` and `.lock` are ignored. */
function checkEmpty({ platform: { disk } }: CliContext, directory: string): void {
  try {
    const found = disk.exists(directory) ? disk.list(directory) : [];
    const [first] = found.filter(({ name }) => name !== "lost+found" && name !== ".lock");
    if (first === undefined) return;
    throw new CommandError(
      `"${directory}" is not empty (it contains ${first.name}); use an empty or new directory`,
    );
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== "not-a-directory") throw error;
    throw new UsageError(`"${directory}" is a file; use an empty or new directory`);
  }
}

/** Returns the instructions and command lines for starting the rebuilt cluster. */
function nextSteps(
  { from, config, set, directory }: RecoverOptions & { readonly from: string; readonly directory: string },
  { nodeId, others }: { readonly nodeId: number; readonly others: readonly number[] },
): string {
  // Repeats the user's --set options, but masks passwords, so that no secret appears in the output.
  const given = set.filter(([name]) => name !== "remote.storage.url").map(([name, value]) =>
    ` --set ${shellWord(`${name}=${definitionIn(brokerTable, name)?.type === "password" ? "..." : value}`)}`
  ).join("");
  const settings =
    (config === undefined ? `--set remote.storage.url=${shellWord(from)}` : `--config ${shellWord(config)}`) +
    given;
  const start = `  sluice broker --data-dir ${shellWord(directory)} --node-id ${nodeId} ${settings}\n`;
  const join = others.map((id) =>
    `  sluice broker --data-dir NEW --node-id ${id} ${settings} --join HOST:9092\n`
  );
  return `\n"${directory}" is now the data directory of node ${nodeId}. Start it with its previous settings:\n${start}` +
    (join.length === 0
      ? ""
      : `Then start the other nodes, each with an empty directory:\n${join.slice(0, 4).join("")}`) +
    "While the old cluster runs, the new one only reads the storage. It takes over when the old one has stopped.\n";
}
