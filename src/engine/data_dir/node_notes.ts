/**
 * The file `sluice.properties`, next to the metadata log. It holds state that a node needs at its next start and that
 * has no place in Kafka's files. Without it, problems such as these could occur:
 * - A node restarts on a new port that its peers do not know.
 * - A node joins a cluster and crashes before it learns the voters. When it restarts, it creates a new cluster.
 * - A copy of a node starts beside the original, and takes its place in the cluster.
 */

import { DecodeError, messageOf, UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { decodeChecked, encodeChecked } from "../log/files/checked_text.ts";
import { CUT_SUFFIX } from "../log/files/file_names.ts";
import { nodeId, type Uuid } from "../../common/core/ids.ts";
import { parseUuid } from "../../common/core/bytes/uuid.ts";
import { formatAddress, parsePeerAddress } from "../../common/platform/network/address.ts";
import type { Disk } from "../../common/platform/disk.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { MetaProperties } from "../quorum/files/meta_properties.ts";

const FILE = "sluice.properties";
/** The prefix of the entries that map the id of a log directory to its path. */
const LOG_DIR = "log.dir.";

export interface NodeNotes {
  /** The port that the controller's listener chose on the first start; 0 if the listener never chose a port. */
  readonly controllerPort: number;
  /** The controller addresses of the cluster that this node joined; empty if it created the cluster. */
  readonly controllers: readonly Address[];
  /**
   * The ids of all log directories except the metadata directory, by path. If one of these directories is later found
   * empty, the node detects a lost disk.
   */
  readonly logDirs?: ReadonlyMap<string, Uuid>;
  /** Whether the node advertises derived hosts, and so has no earlier addresses to keep. */
  readonly derivesHosts?: boolean;
  /** The address at which the other nodes last reached this one; absent until the cluster has other nodes. */
  readonly address?: Address;
  /** A backup of the content of `meta.properties`, in case that file is deleted. */
  readonly meta?: MetaProperties;
}

const NO_NOTES: NodeNotes = { controllerPort: 0, controllers: [] };

/**
 * Reads `sluice.properties` from `directory`; returns defaults if it is missing. Throws {@link UsageError} or
 * {@link DecodeError} if it is invalid.
 */
export function readNotes(disk: Disk, directory: string): NodeNotes {
  const path = `${directory}/${FILE}`;
  if (!disk.exists(path)) return NO_NOTES;
  const text = decodeChecked(disk.readFile(path));
  const entries = new Map(
    text.split("\n").filter((line) => /^[\w.-]+=/.test(line)).map((line) => {
      const at = line.indexOf("=");
      return [line.slice(0, at), line.slice(at + 1).trim()] as const;
    }),
  );
  const controllerPort = Number(entries.get("controller.port") ?? 0);
  if (!Number.isInteger(controllerPort) || controllerPort < 0 || controllerPort > 65535) {
    throw new UsageError(`cannot read ${path}: invalid controller.port "${entries.get("controller.port")}"`);
  }
  const controllers = (entries.get("controllers") ?? "").split(",").filter((one) => one !== "");
  const logDirs = [...entries].flatMap(([name, value]): [string, Uuid][] =>
    name.startsWith(LOG_DIR) ? [[value, parseUuid(name.slice(LOG_DIR.length))]] : []
  );
  const [id, clusterId, directoryId] = ["node.id", "cluster.id", "directory.id"].map((one) =>
    entries.get(one)
  );
  // The last line of a file that was cut off has no line feed, and its port may lack digits.
  const address = /^address=(.*)\n/m.exec(text)?.[1];
  const isWhole = id !== undefined && clusterId !== undefined && directoryId !== undefined;
  return {
    controllerPort,
    controllers: controllers.map((one) => parsePeerAddress(one, `${path}: controllers`)),
    ...(logDirs.length === 0 ? {} : { logDirs: new Map(logDirs) }),
    ...(entries.get("derives.hosts") === "true" ? { derivesHosts: true } : {}),
    ...(address === undefined ? {} : { address: parsePeerAddress(address, `${path}: address`) }),
    ...(isWhole
      ? { meta: { nodeId: nodeId(Number(id)), clusterId, directoryId: parseUuid(directoryId) } }
      : {}),
  };
}

/**
 * Renames `sluice.properties` if its checksum is wrong. The node then starts as it does without the file, and writes a
 * new one.
 */
export function setCorruptNotesAside(disk: Disk, directory: string, logger: Logger): void {
  try {
    readNotes(disk, directory);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const path = `${directory}/${FILE}`;
    disk.rename(path, path + CUT_SUFFIX);
    logger.warn("ignored a corrupt file", { path, reason: messageOf(error), kept: path + CUT_SUFFIX });
  }
}

/** Writes `sluice.properties` if its content has changed. */
export async function writeNotes(disk: Disk, directory: string, notes: NodeNotes): Promise<void> {
  const text = encodeNotes(notes);
  if (text === encodeNotes(readNotes(disk, directory))) return;
  await disk.writeFileAtomic(`${directory}/${FILE}`, encodeChecked(text));
}

function encodeNotes(
  { controllerPort, controllers, logDirs = new Map(), meta, derivesHosts, address }: NodeNotes,
): string {
  const identity = meta === undefined
    ? ""
    : `node.id=${meta.nodeId}\ncluster.id=${meta.clusterId}\ndirectory.id=${meta.directoryId}\n`;
  return `controller.port=${controllerPort}\ncontrollers=${controllers.map(formatAddress).join()}\n` +
    [...logDirs].map(([path, id]) => `${LOG_DIR}${id}=${path}\n`).join("") + identity +
    (derivesHosts ? "derives.hosts=true\n" : "") +
    (address === undefined ? "" : `address=${formatAddress(address)}\n`);
}
