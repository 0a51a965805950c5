/**
 * Caches a fact about each topic that would be too expensive to look up for every request.
 *
 * The REST routes use it for the partitioner of a topic. An entry ends when it expires, when the topic grows, is deleted
 * or is created, or when the given config changes. Failures are not cached.
 */

import type { Cluster } from "../../../../client/cluster.ts";
import type { LocalTopic } from "../../../../client/metadata_cache.ts";

const MAX_AGE_MS = 10_000;
/** An entry that is used this shortly before it expires is renewed in the background. */
const RENEWAL_MS = 3_000;
const MAX_TOPICS = 10_000;

interface Entry<T> {
  /** Infinite during a lookup or a renewal. */
  readonly untilMs: number;
  /** The topic that the fact is about; undefined if it did not exist. */
  readonly subject: LocalTopic | undefined;
  readonly config: string | undefined;
  /** A promise during the lookup. Requests wait for the same one, and so keep their order. */
  readonly value: T | Promise<T>;
}

function cachedTopic(cluster: Cluster, name: string): LocalTopic | undefined {
  const known = cluster.known(name);
  return known && { id: known.topicId, partitions: known.partitions };
}

function isUnchanged(before: LocalTopic | undefined, now: LocalTopic | undefined): boolean {
  return before?.id === now?.id && before?.partitions.length === now?.partitions.length;
}

export class TopicCache<T> {
  readonly #lookUp: (cluster: Cluster, topic: string) => Promise<T>;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(lookUp: (cluster: Cluster, topic: string) => Promise<T>) {
    this.#lookUp = lookUp;
  }

  /** `config` is the current value of a config that the fact depends on. A change starts a new lookup. */
  get(cluster: Cluster, topic: string, config?: string): T | Promise<T> {
    const { clock, localTopic } = cluster.options;
    const subject = localTopic ? localTopic(topic) : cachedTopic(cluster, topic);
    const known = this.#entries.get(topic);
    const nowMs = clock.monotonicMs();
    if (known && known.config === config && isUnchanged(known.subject, subject)) {
      if (known.value instanceof Promise) return known.value;
      if (nowMs < known.untilMs) {
        if (nowMs >= known.untilMs - RENEWAL_MS) void this.#renew(cluster, topic, known);
        return known.value;
      }
    } else if (known?.value instanceof Promise) {
      return known.value.then(() => this.get(cluster, topic, config));
    }
    // Entries hold samples of keys, so expired ones must not accumulate. The oldest come first.
    for (const [name, { untilMs }] of this.#entries) {
      if (nowMs < untilMs && this.#entries.size < MAX_TOPICS) break;
      this.#entries.delete(name);
    }
    const value = this.#lookUp(cluster, topic).then((found) => {
      this.#entries.set(topic, {
        untilMs: clock.monotonicMs() + MAX_AGE_MS,
        // Outside a node, only the lookup itself reveals the topic.
        subject: localTopic ? subject : cachedTopic(cluster, topic),
        config,
        value: found,
      });
      return found;
    }, (error) => {
      this.#entries.delete(topic);
      throw error;
    });
    this.#entries.delete(topic);
    this.#entries.set(topic, { untilMs: Infinity, subject, config, value });
    return value;
  }

  /**
   * Renews an entry in the background. Requests use the previous value meanwhile, even past its expiry, because a
   * lookup waits for every leader of the topic, and a leader may hang.
   */
  async #renew(cluster: Cluster, topic: string, known: Entry<T>): Promise<void> {
    const renewing = { ...known, untilMs: Infinity };
    this.#entries.delete(topic);
    this.#entries.set(topic, renewing);
    const renewed = await this.#lookUp(cluster, topic).then(
      (value) => ({ ...known, untilMs: cluster.options.clock.monotonicMs() + MAX_AGE_MS, value }),
      // The next request repeats the lookup, and reports its error.
      () => ({ ...known, untilMs: 0 }),
    );
    if (this.#entries.get(topic) === renewing) this.#entries.set(topic, renewed);
  }
}
