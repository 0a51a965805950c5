/** Descriptions of topics are kept between Metadata requests, and must follow every change. */

import assert from "node:assert/strict";
import { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import { TopicDescriptions } from "../../../../../src/engine/broker/metadata/topic_descriptions.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import type { BrokerImage, TopicImage } from "../../../../../src/common/metadata/image.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

function topicLedBy(leader: number): TopicImage {
  const partition = { replicas: [1, 2], isr: [1, 2], directories: [], leader, leaderEpoch: 0 };
  return { name: "orders", id: "id", partitions: [partition] } as unknown as TopicImage;
}

function twoBrokers() {
  const metadata = new MetadataCache("cluster", new ManualTime());
  const fence = (fencedId: number | null) => {
    const brokers = [nodeId(1), nodeId(2)].map((id) =>
      [id, { id, fenced: id === fencedId, logDirs: [] } as unknown as BrokerImage] as const
    );
    metadata.publish({ ...metadata.image, brokers: new Map(brokers) });
  };
  fence(null);
  return { descriptions: new TopicDescriptions(metadata), fence };
}

Deno.test("a topic's description is cached until the topic changes", () => {
  const { descriptions } = twoBrokers();
  const topic = topicLedBy(1);
  assert.equal(descriptions.of(topic, 12), descriptions.of(topic, 9));
  assert.equal(descriptions.of(topicLedBy(2), 12).partitions[0]!.leaderId, 2);
});

Deno.test("a topic's offlineReplicas lists a broker while it is fenced, although the topic's metadata is unchanged", () => {
  const { descriptions, fence } = twoBrokers();
  const topic = topicLedBy(1);
  const offline = () => descriptions.of(topic, 12).partitions[0]!.offlineReplicas;
  assert.deepEqual(offline(), []);
  fence(2);
  assert.deepEqual(offline(), [2]);
  fence(null);
  assert.deepEqual(offline(), []);
});

Deno.test("only Metadata version 0 omits offline replicas from the replica and ISR lists, as in Kafka", () => {
  const { descriptions, fence } = twoBrokers();
  const topic = topicLedBy(1);
  fence(2);
  const shown = (version: number) => {
    const { replicaNodes, isrNodes } = descriptions.of(topic, version).partitions[0]!;
    return [replicaNodes, isrNodes];
  };
  assert.deepEqual(shown(0), [[1], [1]]);
  for (const version of [1, 4, 5]) assert.deepEqual(shown(version), [[1, 2], [1, 2]]);
});
