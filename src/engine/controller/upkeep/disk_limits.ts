/**
 * Checks the rebalancer's planned reassignments for data loss. A topic's retention may be limited to a percentage of
 * the disk, so a broker with a smaller disk may delete records that the current broker keeps.
 */

import {
  addLog,
  type BrokerDisks,
  diskLoss,
  hasDiskLimit,
  TOPIC_PERCENT,
} from "../../../common/config/changes/disk_losses.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { directoryOf } from "../../../common/metadata/directories.ts";
import { type MetadataImage, topicConfigs } from "../../../common/metadata/image.ts";
import type { PartitionMove } from "../../../common/placement/balance_plan.ts";
import type { ControllerContext } from "../context.ts";
import { targetsOf } from "./move_loss.ts";

type Reports = Pick<ControllerContext, "loads" | "topicDefaults">;

/** Simulates the disk usage of the brokers while the reassignments of one plan are added. */
export class DiskLimits {
  readonly #image: MetadataImage;
  readonly #reports: Reports;
  readonly #brokers = new Map<number, BrokerDisks>();

  constructor(image: MetadataImage, reports: Reports) {
    this.#image = image;
    this.#reports = reports;
  }

  /**
   * Returns the reasons why a reassignment would delete records. If there is none, adds the partition to the simulated
   * usage of its new brokers, which later calls see.
   */
  admit(move: PartitionMove): string[] {
    const { topic, index } = move;
    const topicId = this.#image.topics.byName.get(topic)!.id;
    const load = this.#reports.loads.of(topicId, index);
    const log = { name: `${topic}-${index}`, topic, sizeBytes: load?.sizeBytes ?? 0 };
    const limited = targetsOf(move).filter((id) => hasDiskLimit(this.#broker(id), topic));
    const losses = limited.flatMap((id) => {
      const loss = load === undefined || this.#broker(id).disks.length === 0
        ? "the topic is limited to a percentage of the disk, and the size of the disk or of a partition is unknown"
        : diskLoss(this.#broker(id), log);
      return loss === null ? [] : `on broker ${id}, ${loss}`;
    });
    if (losses.length === 0) limited.forEach((id) => addLog(this.#broker(id), log));
    return losses;
  }

  #broker(id: number): BrokerDisks {
    if (!this.#brokers.has(id)) this.#brokers.set(id, this.#read(id as NodeId));
    return this.#brokers.get(id)!;
  }

  /** Each replica counts with the size that its leader has reported. */
  #read(id: NodeId): BrokerDisks {
    const image = this.#image;
    const { loads, topicDefaults } = this.#reports;
    const defaults = new Map(topicDefaults.get(id)?.map(({ name, value }) => [name, value]));
    const disks = loads.disksOf(id).map(({ directoryId, totalBytes }) => ({
      id: directoryId,
      totalBytes,
      isCordoned: image.brokers.get(id)?.cordonedLogDirs.includes(directoryId) === true,
      logs: new Map(),
    }));
    const broker: BrokerDisks = {
      percent: Number(defaults.get(TOPIC_PERCENT) ?? -1),
      disks,
      configOf: (topic, name) => topicConfigs(image, topic).get(name) ?? defaults.get(name),
    };
    for (const { id: topicId, name: topic, partitions } of image.topics.byName.values()) {
      if (!hasDiskLimit(broker, topic)) continue;
      for (const [index, partition] of partitions.entries()) {
        if (!partition.replicas.includes(id)) continue;
        const log = { name: `${topic}-${index}`, topic, sizeBytes: loads.of(topicId, index)?.sizeBytes ?? 0 };
        addLog(broker, log, disks.find((disk) => disk.id === directoryOf(partition, id))?.id);
      }
    }
    return broker;
  }
}
