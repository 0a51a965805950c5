/**
 * Moves leadership back to preferred replicas (`auto.leader.rebalance.enable`).
 *
 * Kafka does this only every five minutes, so a restarted broker may lead no partitions for that long. Sluice also does
 * it after preferred replicas rejoin the ISR. It waits until no replica has rejoined for `leader.rebalance.delay.ms`,
 * so that a starting broker gets all its partitions at once.
 */

import { directoryOf } from "../../../common/metadata/directories.ts";
import type { PartitionImage, TopicImage } from "../../../common/metadata/image.ts";
import { ClusterView } from "../partitions/cluster_view.ts";
import type { ControllerContext } from "../context.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import type { UpkeepTask } from "./task.ts";

/** The maximum number of elections per run, the same as in Kafka. */
const MAX_ELECTIONS = 1_000;

export function leaderBalance(controller: ControllerContext): UpkeepTask {
  const { config, logger } = controller;
  const isEnabled = () => config.get("auto.leader.rebalance.enable");
  return {
    /**
     * Runs soon after activation, because a preferred replica may have come back just before this controller became
     * active.
     */
    get firstMs() {
      return isEnabled() ? config.get("leader.rebalance.delay.ms") : Infinity;
    },
    intervalMs: () => isEnabled() ? config.get("leader.imbalance.check.interval.seconds") * 1000 : Infinity,
    onChange: (change, image) => {
      if (!isEnabled() || change.topics.size === 0) return null;
      const view = new ClusterView(image, config);
      const isWanted = [...change.topics.values()].some(({ after, partitions }) =>
        partitions.some((index) =>
          after !== null && canImprove(view, controller, { topic: after, partition: after.partitions[index] })
        )
      );
      return isWanted ? config.get("leader.rebalance.delay.ms") : null;
    },
    run: async () => {
      let count = 0;
      await controller.write(({ view }) => {
        const records = view.changes(
          (partition, topic, partitionId) =>
            canImprove(view, controller, { topic, partition })
              ? partitionChange(partition, { election: "preferred" }, view.partition(topic, partitionId))
              : null,
          MAX_ELECTIONS,
        );
        count = records.length;
        return { records, result: null };
      });
      if (count > 0) logger.info("moved leadership back to preferred replicas", { partitions: count });
      return count === MAX_ELECTIONS ? 0 : null;
    },
  };
}

/**
 * Whether the preferred replica of a partition could lead but does not. A replica does not count if its disk is slow, or
 * if a broken link would hinder it.
 */
function canImprove(
  view: ClusterView,
  { heartbeats, links }: ControllerContext,
  { topic, partition }: { readonly topic: TopicImage; readonly partition: PartitionImage | undefined },
): boolean {
  const preferred = partition?.replicas[0];
  return partition !== undefined && preferred !== undefined && partition.leader !== preferred &&
    partition.isr.includes(preferred) && view.isActive(preferred) &&
    !heartbeats.isSlow(preferred, directoryOf(partition, preferred)) &&
    !links.hinders(view, preferred, { topic, partition });
}
