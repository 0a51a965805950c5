/**
 * The key prefix of the backups in tiered storage. A lost cluster is rebuilt from these backups and the stored
 * segments. The prefix never collides with a topic's folder name.
 */

export const BACKUP = "backup/";

/** The object key prefix for one kind of backup, such as `backup/CLUSTER_ID/metadata/`. It ends with a slash. */
export type BackupFolder = `${typeof BACKUP}${string}/`;

/** Returns the backup folder for snapshots of the metadata log. */
export function metadataFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/metadata/`;
}

/** Returns the backup folder for the committed group offsets of one partition of `__consumer_offsets`. */
export function positionsFolder(clusterId: string, partition: number): BackupFolder {
  return `${BACKUP}${clusterId}/positions/${partition}/`;
}

/** Returns the backup folder for the start offsets of share groups in one partition of `__share_group_state`. */
export function sharesFolder(clusterId: string, partition: number): BackupFolder {
  return `${BACKUP}${clusterId}/shares/${partition}/`;
}

/** The folder for full copies of the schemas log. That log is compacted, so it has no segments in the object store. */
export function schemasFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/schemas/`;
}

/**
 * Returns the backup folder for partition end offsets. Each broker writes one object there, with the end offsets of the
 * partitions that it leads.
 */
export function endsFolder(clusterId: string): BackupFolder {
  return `${BACKUP}${clusterId}/ends/`;
}

/** Returns the cluster id in the key of a backup object. */
export function clusterOfBackup(key: string): string {
  return key.slice(BACKUP.length).split("/", 1)[0]!;
}

/**
 * Whether a key names a complete object. A store's listing also includes the unfinished uploads of processes that have
 * exited.
 */
export function isWholeBackup(key: string): boolean {
  return /\/ends\/\d+$|\.checkpoint$/.test(key);
}
