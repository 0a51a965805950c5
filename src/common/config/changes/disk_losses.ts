/**
 * Predicts whether a partition reassignment would make size-based retention delete records on the target broker.
 * `log.retention.disk.percent` limits the share of a disk that all logs with the delete policy use together, and
 * `retention.disk.percent` the share of one topic. The controller and the admin tools call this while they plan
 * reassignments. Nothing here touches a disk.
 */

import { sum } from "../../core/collections/lists.ts";
import { humanBytes } from "../../core/text/amounts.ts";

export const TOPIC_PERCENT = "retention.disk.percent";
export const BROKER_PERCENT = "log.retention.disk.percent";
/** The configs of a topic that {@link BrokerDisks.configOf} is asked for. */
export const DISK_CONFIGS = [
  TOPIC_PERCENT,
  "cleanup.policy",
  "remote.storage.enable",
  "errors.deadletterqueue.group.enable",
  "retention.ms",
  "retention.bytes",
] as const;

/**
 * Whether a topic has dead-letter records with unlimited retention. They are the only copies of failed jobs, so the
 * broker's limit neither counts nor deletes them.
 */
export function keepsDeadLetters(
  configOf: (name: (typeof DISK_CONFIGS)[number]) => string | undefined,
): boolean {
  return configOf("errors.deadletterqueue.group.enable")?.trim().toLowerCase() === "true" &&
    Number(configOf("retention.ms")) < 0 && Number(configOf("retention.bytes")) < 0;
}

export interface SizedLog {
  /** `TOPIC-PARTITION`. */
  readonly name: string;
  readonly topic: string;
  readonly sizeBytes: number;
}

export interface UsedDisk {
  readonly id: string;
  readonly totalBytes: number;
  readonly isCordoned: boolean;
  /** The logs by name, including those that earlier reassignments of the plan add. Outgoing replicas still count. */
  readonly logs: Map<string, SizedLog>;
}

export interface BrokerDisks {
  /** The broker's `log.retention.disk.percent`; negative for no limit. */
  readonly percent: number;
  readonly disks: readonly UsedDisk[];
  /** The value of a topic's config on this broker; undefined if it is unknown. */
  configOf(topic: string, name: (typeof DISK_CONFIGS)[number]): string | undefined;
}

/** Whether a share of the disk limits the logs of `topic` on a broker. */
export function hasDiskLimit(broker: BrokerDisks, topic: string): boolean {
  return limitsOf(broker, topic).length > 0;
}

/**
 * Returns a warning if a limit would delete records when the broker gets a replica of `log`; otherwise null. Every
 * uncordoned disk is checked, unless `diskId` names one. Deleting from a tiered topic does not count as a loss.
 *
 * If the broker already has a replica, only its disk is checked, for whether that replica can hold all of `log`. If it
 * cannot and becomes the leader, the followers delete the records that it lacks.
 */
export function diskLoss(broker: BrokerDisks, log: SizedLog, diskId?: string): string | null {
  if (log.sizeBytes === 0) return null;
  const isUntiered = ({ topic }: SizedLog) => broker.configOf(topic, "remote.storage.enable") !== "true";
  for (const disk of disksFor(broker, log, diskId)) {
    const hasReplica = disk.logs.has(log.name);
    for (const { name, percent, covers } of limitsOf(broker, log.topic)) {
      const sharing = [log, ...[...disk.logs.values()].filter((one) => one.name !== log.name && covers(one))];
      // The largest logs shrink first, so a log is whole if it fits beside the others cut to its size.
      const bytes = sum(
        sharing.map(({ sizeBytes }) => Math.min(sizeBytes, hasReplica ? log.sizeBytes : Infinity)),
      );
      const limitBytes = disk.totalBytes * percent / 100;
      if (bytes <= limitBytes || !(hasReplica ? [log] : sharing).some(isUntiered)) continue;
      return `${name}=${percent} allows ${humanBytes(Math.floor(limitBytes))} of a disk, which deletes the ` +
        `oldest records of ${
          hasReplica ? "all replicas when this broker leads" : "the largest partitions there"
        }`;
    }
  }
  return null;
}

/** Counts `log` for the later reassignments of a plan, on the disk with the fewest logs, as the broker chooses it. */
export function addLog(broker: BrokerDisks, log: SizedLog, diskId?: string): void {
  const [disk] = disksFor(broker, log, diskId).sort((a, b) => a.logs.size - b.logs.size);
  if (disk?.logs.has(log.name) === false) disk.logs.set(log.name, log);
}

function disksFor({ disks }: BrokerDisks, log: SizedLog, diskId: string | undefined): UsedDisk[] {
  if (diskId !== undefined) return disks.filter(({ id }) => id === diskId);
  const own = disks.filter(({ logs }) => logs.has(log.name));
  return own.length > 0 ? own : disks.filter(({ isCordoned }) => !isCordoned);
}

function limitsOf(broker: BrokerDisks, topic: string) {
  const deletes = (topic: string) => broker.configOf(topic, "cleanup.policy")?.includes("delete") ?? true;
  const ofTopic = Number(broker.configOf(topic, TOPIC_PERCENT) ?? -1);
  const isExempt = (topic: string) => keepsDeadLetters((name) => broker.configOf(topic, name));
  const isLimited = ({ topic }: SizedLog) => deletes(topic) && !isExempt(topic);
  // A topic inherits the broker's percentage, so only another value is its own.
  if (isExempt(topic) && ofTopic === broker.percent) return [];
  return [
    { name: BROKER_PERCENT, percent: isExempt(topic) ? -1 : broker.percent, covers: isLimited },
    { name: TOPIC_PERCENT, percent: ofTopic, covers: (log: SizedLog) => log.topic === topic },
  ].filter(({ percent }) => percent >= 0 && deletes(topic));
}
