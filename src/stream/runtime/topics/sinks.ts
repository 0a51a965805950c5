/** Checks the sinks of an application against what their topics state: their subjects, and `key.partitioner`. */

import type { Cluster } from "../../../client/cluster.ts";
import { statedPartitionerOf } from "../../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName } from "../../../client/partitioner.ts";
import { partsWithSubject } from "../../../client/topic_schemas.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import type { Topology } from "../../graph/topology.ts";
import { jsonSerde, plainSerde, serdeOf, textSerde } from "../../serdes/serde.ts";

const TEXT_SERDES: readonly unknown[] = [plainSerde, textSerde, jsonSerde, serdeOf("json-bigint")];

/**
 * Returns the partitioners that the sink topics state. Throws {@link UsageError} if a sink would write plain text to a
 * topic with a schema, or has no partitioner for a topic with a custom one.
 */
export async function checkSinks(
  cluster: Cluster,
  topology: Topology,
): Promise<Map<string, PartitionerName>> {
  const hashes = new Map<string, PartitionerName>();
  const nodes = topology.subtopologies.flatMap(({ nodes }) => nodes);
  await mapConcurrently(nodes, async ({ sink, serdes }) => {
    if (sink === undefined || sink.repartition !== undefined || serdes === undefined) return;
    const topic = sink.name;
    await cluster.lookUp([topic]);
    const [parts, stated] = await Promise.all([
      partsWithSubject(cluster, topic),
      statedPartitionerOf(cluster, topic),
    ]);
    const plain = parts.find((part) => TEXT_SERDES.includes(serdes[`${part}Serde`]));
    if (plain !== undefined) {
      throw new UsageError(
        `topic "${topic}" has the subject "${topic}-${plain}"; pass { ${plain}: "schema" } to to() to encode its ${plain}s`,
      );
    }
    if (stated === "custom" && sink.partitioner === undefined) {
      throw new UsageError(`topic "${topic}" has key.partitioner=custom; pass a partitioner to to()`);
    }
    const hash = PARTITIONER_NAMES.find((name) => name === stated);
    if (hash !== undefined) hashes.set(topic, hash);
  });
  return hashes;
}
