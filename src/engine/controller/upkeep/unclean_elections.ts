/**
 * Runs unclean leader elections for leaderless partitions, if `unclean.leader.election.enable` allows it (KIP-966,
 * KAFKA-12670). A leader elected this way may lack records. The task runs right after a config change that may allow
 * one, and also periodically.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { UNASSIGNED_DIRECTORY } from "../../../common/metadata/directories.ts";
import type { ConfigResource, MetadataImage, TopicImage } from "../../../common/metadata/image.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import type { ControllerContext } from "../context.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import type { UpkeepTask } from "./task.ts";

/** The maximum number of elections per run, the same as in Kafka. */
const MAX_ELECTIONS = 1_000;

export function uncleanElections(controller: ControllerContext): UpkeepTask {
  const mayAllowElection = ({ type, name }: ConfigResource, image: MetadataImage) =>
    type !== ConfigResourceType.TOPIC ||
    image.topics.byName.get(name)?.partitions.some(({ leader }) => leader < 0);
  return {
    // Runs at once, because unclean elections may have been enabled just before this controller became active.
    firstMs: 0,
    intervalMs: () => controller.config.get("unclean.leader.election.interval.ms"),
    onChange: ({ configs }, image) => configs.some((one) => mayAllowElection(one, image)) ? 0 : null,
    run: async () => {
      let count = 0;
      await controller.write(({ view }) => {
        const records = view.changes((partition, topic, partitionId) => {
          if (partition.leader >= 0 || !view.isUncleanElectionEnabled(topic.name)) return null;
          return uncleanElection(view, topic, partitionId);
        }, MAX_ELECTIONS);
        count = records.length;
        return { records, result: null };
      });
      if (count > 0) {
        controller.logger.warn("held an unclean leader election; records may be lost", { partitions: count });
      }
      return count === MAX_ELECTIONS ? 0 : null;
    },
  };
}

/**
 * Builds the record of an unclean election; null if no replica can lead. Prefers replicas that still have their log. If
 * all live replicas have lost their disks, one of them starts with an empty log.
 */
export function uncleanElection(
  view: ClusterView,
  topic: TopicImage,
  partitionId: number,
): ReturnType<typeof partitionChange> {
  const partition = topic.partitions[partitionId]!;
  const change = partitionChange(partition, { election: "unclean" }, view.partition(topic, partitionId));
  if ((change?.data.leader ?? partition.leader) >= 0) return change;
  const empty = partition.replicas.find((id) => view.isActive(id));
  if (empty === undefined) return change;
  const directories = partition.directories.with(partition.replicas.indexOf(empty), UNASSIGNED_DIRECTORY);
  const mayLead = view.partition(topic, partitionId, (id) => id === empty);
  return partitionChange(partition, { directories, election: "unclean" }, mayLead);
}
