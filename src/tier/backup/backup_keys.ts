/**
 * The keys of the backups that are needed, besides the segments, to rebuild a cluster. They never collide with the name
 * of a topic's folder.
 */

export const BACKUP = "backup/";

/** The prefix of one kind of backup, with its slash. */
export type BackupFolder = `${typeof BACKUP}${string}/`;

/** Snapshots of the metadata log. */
export function metadataFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/metadata/`;
}

/** The committed offsets of the groups whose coordinator is on this partition of `__consumer_offsets`. */
export function positionsFolder(clusterId: string, partition: number): BackupFolder {
  return `${BACKUP}${clusterId}/positions/${partition}/`;
}

/** The folder for full copies of the schemas log. That log is compacted, so it has no segments in the store. */
export function schemasFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/schemas/`;
}

/** One object for each broker, with the end offsets of the partitions that the broker led. */
export function endsFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/ends/`;
}

/** The cluster that an object belongs to. */
export function clusterOfBackup(key: string): string {
  return key.slice(BACKUP.length).split("/", 1)[0]!;
}

/** Whether a key names a complete object: stores also list uploads that were in progress when a process ended. */
export function isWholeBackup(key: string): boolean {
  return /\/ends\/\d+$|\.checkpoint$/.test(key);
}
