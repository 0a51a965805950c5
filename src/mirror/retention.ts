/** Each cluster applies retention on its own schedule, so an expired record that only one side has is no difference. */

import type { Cluster } from "../client/cluster.ts";
import type { TopicPartition } from "../client/leaders.ts";
import { findOffsets } from "../client/offsets.ts";
import { describeTopic } from "../config/changes/describe.ts";
import { topicConfigs } from "../metadata/image.ts";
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
    /** Returns for each partition the offset before which all records in `cluster` have expired. */
    async expiredTo(cluster: Cluster, places: readonly TopicPartition[]): Promise<number[]> {
      if (ms < 0) return places.map(() => 0);
      const timestamp = Math.max(0, Math.ceil(broker.platform.clock.wallMs() - ms));
      return (await findOffsets(cluster, places, { timestamp })).map((offset) =>
        offset < 0 ? Infinity : offset
      );
    },
  };
}
