/**
 * Finds out which partitioner a topic uses, from its configs and a sample of its records, before REST produces to it.
 * It reads with the server's own permissions, so that the partition of a key does not depend on whether the sender may
 * read the topic.
 */

import { readableTopicConfigs } from "../../../../admin/configs/operations.ts";
import type { TopicWriter } from "../../../../admin/records/input/topic_writer.ts";
import { Cluster, type ClusterOptions } from "../../../../../client/cluster.ts";
import { type MetadataImage, topicConfigs } from "../../../../../common/metadata/image.ts";

export class TargetLookup {
  readonly #options: () => ClusterOptions;
  readonly #image: (() => MetadataImage) | undefined;
  /** It has the permissions of the node, so it must stay private. */
  #client: Cluster | null = null;
  #isClosed = false;

  /** `options` are those of the server's own Kafka client. Only a node has an `image`. */
  constructor(options: () => ClusterOptions, image?: () => MetadataImage) {
    this.#options = options;
    this.#image = image;
  }

  /** The topic config `key.partitioner` in the node's metadata, if it is set. */
  configuredPartitioner(topic: string): string | undefined {
    return this.#image && topicConfigs(this.#image(), topic).get("key.partitioner");
  }

  /** Reads nothing if the topic does not exist, or if `user`, the sender's Kafka client, may not describe it. */
  async examine(user: Cluster, writer: TopicWriter): Promise<void> {
    const { topic } = writer;
    if (user.known(topic) === undefined) return await writer.examine(new Map());
    const client = this.#clientLike(user);
    const [configs] = await Promise.all([readableTopicConfigs(client, topic), client.lookUp([topic])]);
    // The broker that has described the configs may lag behind this node.
    const partitioner = this.configuredPartitioner(topic);
    await writer.examine(
      partitioner ? new Map(configs).set("key.partitioner", partitioner) : configs,
      client,
    );
  }

  /**
   * Outside a node, nothing announces the change of a topic. This refreshes the topic in the metadata of `user`, and
   * resolves with its `key.partitioner`.
   */
  async currentPartitioner(user: Cluster, topic: string): Promise<string | undefined> {
    const [configs] = await Promise.all([
      readableTopicConfigs(this.#clientLike(user), topic),
      user.refresh([topic]),
    ]);
    return configs.get("key.partitioner") ?? undefined;
  }

  get isInNode(): boolean {
    return this.#image !== undefined;
  }

  #clientLike({ options: { requestTimeoutMs, connectTimeoutMs, localTopic } }: Cluster): Cluster {
    const client = this.#client ??= new Cluster({
      ...this.#options(),
      requestTimeoutMs,
      connectTimeoutMs,
      ...localTopic && { localTopic },
    });
    if (this.#isClosed) client.close();
    return client;
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }
}
