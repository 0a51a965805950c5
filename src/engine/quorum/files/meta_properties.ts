/**
 * `meta.properties` identifies the node and the cluster that own a log directory (KIP-631, KIP-858). The file is
 * written on the first start, so no formatting step is needed. On later starts, a directory of another node or cluster
 * is rejected.
 */

import { parseProperties } from "../../../common/config/sources/properties_file.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { parseUuid, uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { parentOf } from "../../log/files/paths.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import type { Random } from "../../../common/platform/platform.ts";

export const META_PROPERTIES = "meta.properties";

/** The content of `meta.properties`. */
export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The unique id of the log directory. A directory that was emptied gets a new id (KIP-853). */
  readonly directoryId: Uuid;
}

/** The cluster and node that a directory must belong to. */
export interface ExpectedMeta {
  readonly nodeId: NodeId;
  /**
   * The expected cluster id. If it is undefined, any cluster is accepted, and a new directory gets a new cluster id.
   */
  readonly clusterId: string | undefined;
  /** A cluster id that the node has never used, and that `clusterId` replaces. */
  readonly provisionalId?: string | undefined;
}

/**
 * Reads the `meta.properties` of a directory; returns null if it is missing. Throws {@link UsageError} if it is
 * invalid.
 */
export function readMetaProperties(
  { disk, random }: { readonly disk: Disk; readonly random: Random },
  directory: string,
): MetaProperties | null {
  const path = `${directory}/${META_PROPERTIES}`;
  return isWritten(disk, path)
    ? parseMetaProperties(path, new TextDecoder().decode(disk.readFile(path)), random)
    : null;
}

/**
 * Reads the `meta.properties` of a directory, or creates it if the directory is new. Throws {@link UsageError} if it
 * belongs to another node or cluster.
 */
export async function openMetaProperties(
  machine: { readonly disk: Disk; readonly random: Random },
  directory: string,
  expected: ExpectedMeta,
): Promise<MetaProperties> {
  const { disk, random } = machine;
  const path = `${directory}/${META_PROPERTIES}`;
  if (isWritten(disk, path)) {
    const stored = parseMetaProperties(path, new TextDecoder().decode(disk.readFile(path)), random);
    const isReplaced = stored.clusterId === expected.provisionalId && stored.clusterId !== expected.clusterId;
    const found = isReplaced ? { ...stored, clusterId: expected.clusterId ?? stored.clusterId } : stored;
    checkMeta(path, found, expected);
    if (!found.isComplete || isReplaced) await disk.writeFileAtomic(path, encodeMetaProperties(found));
    const { clusterId, nodeId, directoryId } = found;
    return { clusterId, nodeId, directoryId };
  }
  await makeDurableDirectory(disk, directory);
  const randomBytes = (length: number) => random.bytes(length);
  const meta: MetaProperties = {
    clusterId: expected.clusterId ?? uuidFromRandom(randomBytes),
    nodeId: expected.nodeId,
    directoryId: uuidFromRandom(randomBytes),
  };
  await disk.writeFileAtomic(path, encodeMetaProperties(meta));
  return meta;
}

/**
 * Whether a directory has `meta.properties`. An empty file counts as missing, because an empty file is how an operator
 * allows the node to initialize the directory again.
 */
export function hasMetaProperties(disk: Disk, directory: string): boolean {
  return isWritten(disk, `${directory}/${META_PROPERTIES}`);
}

function isWritten(disk: Disk, path: string): boolean {
  return disk.exists(path) && disk.fileSize(path) > 0;
}

/**
 * Creates a directory and its missing parents, and syncs them so that they survive a crash. The directory may already
 * exist.
 */
async function makeDurableDirectory(disk: Disk, directory: string): Promise<void> {
  const unsynced = [parentOf(directory)];
  while (!disk.exists(unsynced.at(-1)!)) unsynced.push(parentOf(unsynced.at(-1)!));
  disk.makeDirectory(directory);
  for (const path of unsynced) await disk.syncDirectory(path);
}

function checkMeta(path: string, found: MetaProperties, expected: ExpectedMeta): void {
  if (found.nodeId !== expected.nodeId) {
    throw new UsageError(
      `${path} belongs to node ${found.nodeId}, but this node is ${expected.nodeId}: ` +
        `start it with node.id=${found.nodeId}, or give it another data directory`,
    );
  }
  if (expected.clusterId !== undefined && found.clusterId !== expected.clusterId) {
    throw new UsageError(
      `${path} belongs to cluster ${found.clusterId}, but this node is configured for cluster ` +
        `${expected.clusterId}: give this node another data directory, or delete the current directory if ` +
        "its data is no longer needed",
    );
  }
}

export function encodeMetaProperties(meta: MetaProperties): Uint8Array<ArrayBuffer> {
  return encodeUtf8(
    `#\nnode.id=${meta.nodeId}\ndirectory.id=${meta.directoryId}\nversion=1\ncluster.id=${meta.clusterId}\n`,
  );
}

/** Parses the file. A missing directory.id (before Kafka 3.7) is generated. */
function parseMetaProperties(
  path: string,
  text: string,
  random: Random,
): MetaProperties & { readonly isComplete: boolean } {
  const entries = new Map([...parseProperties(text)].map(([name, value]) => [name, value.trim()]));
  const version = entries.get("version");
  const clusterId = entries.get("cluster.id");
  const nodeId = entries.get("node.id") ?? entries.get("broker.id");
  if (version === "0") {
    throw new UsageError(
      `${path} belongs to a Kafka cluster that uses ZooKeeper: migrate that cluster to KRaft with Kafka ` +
        "3.9 first, or give this node another data directory",
    );
  }
  if (version !== "1" || clusterId === undefined || nodeId === undefined || !/^\d+$/.test(nodeId)) {
    throw new UsageError(
      `cannot read ${path}: expected version=1, cluster.id and node.id, got "${
        text.trim().slice(0, 200)
      }"; delete the ` +
        "file, and the node restores it or says what to write into it",
    );
  }
  const directoryId = entries.get("directory.id");
  return {
    clusterId,
    nodeId: Number(nodeId) as NodeId,
    directoryId: directoryId === undefined
      ? uuidFromRandom((length) => random.bytes(length))
      : parseUuid(directoryId),
    isComplete: directoryId !== undefined,
  };
}
