/**
 * The data directories of a machine's brokers: the first broker uses the configured directories, and the others use
 * subdirectories of them.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { partitionIn } from "../../engine/log/files/directory_entries.ts";
import { STRAY_DIRECTORY_SUFFIX } from "../../engine/log/files/file_names.ts";
import type { Disk } from "../../common/platform/disk.ts";

/**
 * The subdirectory that holds the data directories of the additional brokers. Its name cannot clash with a partition
 * directory.
 */
const MEMBERS = "cores";
const METADATA_LOG = "__cluster_metadata-0";

/** Returns the configured data directories: `log.dirs`, or else `log.dir`. */
export function directoriesOf(config: BrokerConfig): readonly string[] {
  return config.get("log.dirs") ?? config.get("log.dir");
}

/** Maps a `directory` of the first broker to the corresponding directory of another broker. */
export function memberDirectory(directory: string, core: number): string {
  return core === 1 ? directory : `${directory}/${MEMBERS}/${core}`;
}

/**
 * Finds the additional brokers that have subdirectories in the configured directories. Returns their numbers in
 * ascending order.
 */
export function otherCores(config: BrokerConfig, disk: Disk): readonly number[] {
  return coresIn(config.get("metadata.log.dir") ?? directoriesOf(config)[0]!, disk);
}

/**
 * Lists the additional brokers on this machine, by number. Each has a subdirectory in `home`, which is a data directory
 * of the first broker.
 */
export function coresIn(home: string, disk: Disk): readonly number[] {
  if (!disk.exists(`${home}/${MEMBERS}`)) return [];
  const names = disk.list(`${home}/${MEMBERS}`).map(({ name }) => name);
  return names.filter((name) => /^\d+$/.test(name)).map(Number).sort((one, other) => one - other);
}

/**
 * Returns the paths of all topic logs in a broker's directories, including stray logs that the cluster does not know.
 */
export function logsIn(directories: readonly string[], disk: Disk): string[] {
  return directories.filter((directory) => disk.exists(directory)).flatMap((directory) => {
    const isLog = (name: string) =>
      name.endsWith(STRAY_DIRECTORY_SUFFIX) || partitionIn(disk, directory, name) !== null;
    const names = disk.list(directory).map(({ name }) => name);
    return names.filter((name) => name !== METADATA_LOG && isLog(name)).map((name) => `${directory}/${name}`);
  });
}

/**
 * Removes the data of a broker that has left its cluster. A directory that still has records is renamed instead of
 * deleted. Returns the new paths of those directories.
 */
export async function removeData(config: BrokerConfig, core: number, disk: Disk): Promise<readonly string[]> {
  const metadata = config.get("metadata.log.dir");
  const homes = new Set([...directoriesOf(config), ...(metadata === null ? [] : [metadata])]);
  const kept: string[] = [];
  for (const home of homes) {
    const directory = memberDirectory(home, core);
    if (logsIn([directory], disk).length === 0) await disk.removeAside(directory);
    else {
      kept.push(nameOfKept(directory, disk));
      disk.rename(directory, kept.at(-1)!);
    }
    // Removes the parent directory if it is empty. Apache Kafka refuses to open a log directory if any of its
    // subdirectories is not a partition.
    if (disk.exists(`${home}/${MEMBERS}`) && disk.list(`${home}/${MEMBERS}`).length === 0) {
      disk.remove(`${home}/${MEMBERS}`);
    }
  }
  return kept;
}

function nameOfKept(directory: string, disk: Disk): string {
  for (let number = 1;; number++) {
    const name = `${directory}-left-${number}`;
    if (!disk.exists(name)) return name;
  }
}
