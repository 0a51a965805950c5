/** Finds out whether `retention.disk.percent` or `log.retention.disk.percent` deletes records after a move. */

import { sum } from "../../core/collections/lists.ts";
import { humanBytes } from "../../core/text/amounts.ts";

export const TOPIC_PERCENT = "retention.disk.percent";
export const BROKER_PERCENT = "log.retention.disk.percent";
/** The configs of a topic that {@link BrokerDisks.configOf} is asked for. */
export const DISK_CONFIGS = [TOPIC_PERCENT, "cleanup.policy", "remote.storage.enable"] as const;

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
  /** The logs by name, with those that earlier moves of the plan add. Logs that leave count until they have left. */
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
 * Returns a sentence if a limit deletes records when the broker gets `log`, or else null. The broker may choose any of
 * its disks, unless `diskId` names one. If it has a replica already, this checks that the replica holds all of `log`:
 * when it leads, the other replicas delete what it lacks.
 */
export function diskLoss(broker: BrokerDisks, log: SizedLog, diskId?: string): string | null {
  if (log.sizeBytes === 0) return null;
  const isLocal = ({ topic }: SizedLog) => broker.configOf(topic, "remote.storage.enable") !== "true";
  for (const disk of disksFor(broker, log, diskId)) {
    const isThere = disk.logs.has(log.name);
    for (const { name, percent, covers } of limitsOf(broker, log.topic)) {
      const sharing = [log, ...[...disk.logs.values()].filter((one) => one.name !== log.name && covers(one))];
      // The largest logs shrink first, so a log is whole if it fits beside the others cut to its size.
      const bytes = sum(
        sharing.map(({ sizeBytes }) => Math.min(sizeBytes, isThere ? log.sizeBytes : Infinity)),
      );
      const limitBytes = disk.totalBytes * percent / 100;
      if (bytes <= limitBytes || !(isThere ? [log] : sharing).some(isLocal)) continue;
      return `${name}=${percent} allows ${humanBytes(Math.floor(limitBytes))} of a disk, which deletes the ` +
        `oldest records of ${
          isThere ? "all replicas when this broker leads" : "the largest partitions there"
        }`;
    }
  }
  return null;
}

/** Counts `log` for the later moves of a plan, on the disk with the fewest logs, as the broker chooses it. */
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
  return [
    { name: BROKER_PERCENT, percent: broker.percent, covers: (log: SizedLog) => deletes(log.topic) },
    { name: TOPIC_PERCENT, percent: ofTopic, covers: (log: SizedLog) => log.topic === topic },
  ].filter(({ percent }) => percent >= 0 && deletes(topic));
}
