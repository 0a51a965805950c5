/** Each cluster applies retention on its own schedule, so an expired record that only one side has is no difference. */

import { logDirsOf } from "../../client/admin/cluster.ts";
import type { Cluster } from "../../client/cluster.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { askLeaders, partitionsByTopic, type TopicPartition } from "../../client/leaders.ts";
import { EARLIEST, findOffsets } from "../../client/offsets.ts";
import { describeTopic } from "../../common/config/changes/describe.ts";
import { topicConfigs } from "../../common/metadata/image.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { MirrorContext } from "./context.ts";

/** The retention of the local topic. A limit that does not apply is negative. */
export function retentionOf({ broker, image }: MirrorContext, topic: string) {
  const configs = describeTopic(broker.config, topicConfigs(image, topic));
  const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)!.value!;
  const deletes = valueOf("cleanup.policy").includes("delete");
  const ms = deletes ? Number(valueOf("retention.ms")) : -1;
  return {
    deletes,
    compacts: valueOf("cleanup.policy").includes("compact"),
    ms,
    bytes: deletes ? Number(valueOf("retention.bytes")) : -1,
    /**
     * Returns for each partition the offset before which all records in `cluster` have expired. The age of records
     * without timestamps is unknown, so as in a segment, they expire only together with a record that has one.
     */
    async expiredTo(cluster: Cluster, places: readonly TopicPartition[]): Promise<number[]> {
      if (ms < 0) return places.map(() => 0);
      const offsetsAt = async (timestamp: number) =>
        (await findOffsets(cluster, places, { timestamp })).map((offset) => offset < 0 ? Infinity : offset);
      const firstDated = await offsetsAt(0);
      const firstRetained = await offsetsAt(Math.max(0, Math.ceil(broker.platform.clock.wallMs() - ms)));
      // The start offsets come last, because retention may have just deleted the expired records.
      const starts = await offsetsAt(EARLIEST);
      return firstRetained.map((offset, index) => firstDated[index]! < offset ? offset : starts[index]!);
    },
  };
}

/** The size of each partition at its leader. A segment that is both on disk and in tiered storage counts twice. */
export function partitionSizes(cluster: Cluster, places: readonly TopicPartition[]): Promise<number[]> {
  return askLeaders(cluster, places, {
    action: "read the size",
    async ask(brokerId, led) {
      const dirs = await logDirsOf(cluster, brokerId, { topics: partitionsByTopic(led), storage: true });
      const replicas = new Map(dirs.flatMap((dir) => dir.replicas).map((one) => [keyOf(one), one]));
      return led.map((place) => {
        const replica = replicas.get(keyOf(place));
        if (replica === undefined) return { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, result: -1 };
        return { errorCode: ErrorCode.NONE, result: replica.sizeBytes + (replica.remote?.sizeBytes ?? 0) };
      });
    },
  });
}
