/** `sluice cluster disks`. */

import { describeLogDirs, type DirectoryMove, type LogDir } from "../../tools/admin/cluster/disks.ts";
import { UsageError } from "../../common/core/errors.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { ExitCode, warn } from "../context.ts";
import { message, multiple, option, valueOf } from "../shared/values/options.ts";
import { printResult, sizeCell } from "../shared/terminal/output.ts";
import { moveReplicas } from "./disk_moves.ts";
import { forceFlag, moveFlags } from "../shared/moves/flags.ts";

/** Parses a move in the format `TOPIC:PARTITION=BROKER:DIRECTORY`. */
export function parseDirectoryWanted(text: string): DirectoryMove {
  const match = /^([^:=\s]+):(\d{1,9})=(\d{1,9}):(.+)$/.exec(text);
  if (match === null) {
    throw new UsageError(
      `invalid move "${text}"; expected TOPIC:PARTITION=BROKER:DIRECTORY, such as orders:0=1:/disk2`,
    );
  }
  const [, topic, partition, broker, directory] = match;
  return { topic: topic!, partition: Number(partition), brokerId: Number(broker), directory: directory! };
}

export const disksCommand = defineCommand({
  options: {
    moves: multiple(
      option(
        "-m",
        "--move",
        valueOf("TOPIC:PARTITION=BROKER:DIRECTORY", parseDirectoryWanted),
        {
          description:
            message`Move a broker's replica of a partition to another of its directories. May be repeated.`,
        },
      ),
    ),
    ...moveFlags,
    force: forceFlag,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the disks of the brokers, and moves replicas from one disk of a broker to another. The replica stays in use until its copy is complete. With --throttle the command waits for the reassignments to finish and then restores the earlier throttle.`,
  examples: [
    ["sluice cluster disks", "Show disk usage"],
    ["sluice cluster disks -m orders:0=1:/disk2 --wait", "Move a replica on broker 1 to /disk2"],
  ],
  async run(options, context) {
    const { moves, throttle, wait } = options;
    if (moves.length === 0 && (wait || throttle !== undefined)) {
      throw new UsageError("--wait and --throttle require --move");
    }
    if (moves.length === 0 && options.force) throw new UsageError("--force requires --move");
    return await withCluster(options, context, async (cluster) => {
      if (moves.length > 0) return await moveReplicas(moves, { ...options, cluster, context });
      const { directories, warnings } = await describeLogDirs.run(cluster, {});
      const disks = directories.map(shownDisk);
      await printResult(context, disks, {
        BROKER: "broker",
        DIRECTORY: "directory",
        STATE: "state",
        REPLICAS: "replicas",
        ARRIVING: "arriving",
        SIZE: (one) => sizeCell(one.sizeBytes, context),
        FREE: (one) => sizeCell(one.freeBytes, context),
        DISK: (one) => sizeCell(one.totalBytes, context),
      });
      await warn(context, warnings);
      return ExitCode.DONE;
    });
  },
});

function shownDisk(disk: LogDir) {
  const { isOffline, isCordoned, replicas, futures, usableBytes, totalBytes } = disk;
  return {
    broker: disk.brokerId,
    directory: disk.path,
    state: isOffline ? "offline" : isCordoned ? "cordoned" : "online",
    replicas: replicas.length,
    arriving: futures.length,
    sizeBytes: isOffline ? null : sum([...replicas, ...futures].map((one) => one.sizeBytes)),
    freeBytes: usableBytes < 0 ? null : usableBytes,
    totalBytes: totalBytes < 0 ? null : totalBytes,
  };
}
