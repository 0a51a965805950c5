/**
 * The topic metadata of a client, and the rule for when it is outdated. An entry is current until it is expired, or
 * until the node in which the client runs knows better. Outside a node, a caller may limit the entry's age instead.
 */

import { RecentMap } from "../common/core/collections/recent_map.ts";
import type { Clock } from "../common/platform/platform.ts";

/**
 * The minimum time that the metadata of an unused topic stays cached. It matches `metadata.max.idle.ms` of Kafka's
 * producer.
 */
const MAX_IDLE_MS = 300_000;

/** A topic in the metadata image of a node. */
export interface LocalTopic {
  readonly id: string;
  readonly partitions: ArrayLike<{ readonly leaderEpoch: number }>;
}

export interface MetadataCacheOptions {
  readonly clock: Clock;
  /** For a client inside a node: finds a topic in that node's metadata. It only validates what brokers have sent. */
  readonly localTopic?: (name: string) => LocalTopic | undefined;
}

interface CachedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: LocalTopic["partitions"];
}

interface Entry<Topic> {
  readonly topic: Topic;
  readonly receivedMs: number;
  /** The entry has expired unless this is the generation of the cache. */
  generation: number | null;
}

export class MetadataCache<Topic extends CachedTopic> {
  readonly #options: MetadataCacheOptions;
  readonly #entries: RecentMap<string, Entry<Topic>>;
  #generation = 0;

  constructor(options: MetadataCacheOptions) {
    this.#options = options;
    this.#entries = new RecentMap(MAX_IDLE_MS, () => options.clock.monotonicMs());
  }

  /** The last metadata of a topic, even if it is outdated. */
  known(name: string): Topic | undefined {
    return this.#entries.get(name)?.topic;
  }

  /** The metadata of a topic, unless it is outdated. `maxAgeMs` applies only outside a node. */
  current(name: string, maxAgeMs = Infinity): Topic | undefined {
    const entry = this.#entries.get(name);
    if (entry?.generation !== this.#generation) return undefined;
    const { localTopic, clock } = this.#options;
    const isCurrent = localTopic === undefined
      ? clock.monotonicMs() - entry.receivedMs < maxAgeMs
      : agree(entry.topic, localTopic(name));
    return isCurrent ? entry.topic : undefined;
  }

  /** Like {@link current}, but the node must not know a newer leader of `partition` either. */
  currentFor(name: string, partition: number): Topic | undefined {
    const topic = this.current(name);
    const cachedEpoch = topic?.partitions[partition]?.leaderEpoch ?? -1;
    const localEpoch = this.#options.localTopic?.(name)?.partitions[partition]?.leaderEpoch ?? -1;
    return cachedEpoch < localEpoch ? undefined : topic;
  }

  /** Whether the node's metadata contradicts the entry of a topic, or its absence. */
  isContradicted(name: string): boolean {
    const { localTopic } = this.#options;
    return localTopic !== undefined && !agree(this.known(name), localTopic(name));
  }

  set(topic: Topic): void {
    const receivedMs = this.#options.clock.monotonicMs();
    this.#entries.set(topic.name, { topic, receivedMs, generation: this.#generation });
  }

  expire(name: string): void {
    const entry = this.#entries.get(name);
    if (entry !== undefined) entry.generation = null;
  }

  expireAll(): void {
    this.#generation++;
  }

  delete(name: string): void {
    this.#entries.delete(name);
  }

  clear(): void {
    this.#entries.clear();
  }
}

/** A topic never shrinks, so an entry with more partitions is newer than the node's metadata. */
function agree(cached: CachedTopic | undefined, local: LocalTopic | undefined): boolean {
  return cached?.topicId === local?.id && (cached?.partitions.length ?? 0) >= (local?.partitions.length ?? 0);
}
