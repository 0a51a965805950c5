/**
 * Reads without a group: all partitions of some topics, and chosen partitions of others.
 *
 * It backs `client.consume` without a group, and commits no offsets. New partitions are noticed only when the caller
 * calls `subscribe` again. The change is applied, and the listener is called, inside `next`.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import { Gate } from "../../common/core/work/gate.ts";
import type { Cluster } from "../cluster.ts";
import type { TopicPartitions } from "../group/consumer_protocol.ts";
import type { RebalanceListener } from "../group/member/options.ts";
import { flatten, keyOf, minus } from "../group/topic_partitions.ts";
import type { TopicPartition } from "../leaders.ts";
import type { FetchedRecords } from "./fetched.ts";
import { Fetcher } from "./fetcher.ts";
import type { FetcherOptions } from "./options.ts";
import type { Position } from "./positions.ts";
import type { RecordSource } from "./record_source.ts";

/** A partition that the caller has chosen, and where to begin. */
export interface ChosenPartition extends TopicPartition {
  readonly start: number | Position;
}

interface TopicsReaderOptions {
  readonly topics: readonly string[];
  readonly chosen: readonly ChosenPartition[];
  /** Where to begin in the partitions that `topics` have now. Later partitions are read from their start. */
  readonly startAt: Position;
  readonly fetcher: Partial<FetcherOptions>;
  readonly listener: Pick<RebalanceListener, "onAssigned" | "onRevoked">;
}

const START: Position = { at: "start" };

export class TopicsReader implements RecordSource {
  readonly #cluster: Cluster;
  readonly #options: TopicsReaderOptions;
  readonly #fetcher: Fetcher;
  readonly #news = new Gate();
  /** The id and the number of partitions of each topic. */
  #topics = new Map<string, { readonly topicId: string; readonly count: number }>();
  /** The partitions that are read; null before the first call of {@link next}. */
  #owned: TopicPartitions | null = null;
  #hasChanged = false;
  #given: FetchedRecords | null = null;
  #isClosed = false;

  constructor(cluster: Cluster, options: TopicsReaderOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#fetcher = new Fetcher(cluster, { ...options.fetcher, onNews: () => this.#news.open() });
    this.subscribe(options.topics);
  }

  async next(): Promise<FetchedRecords | null> {
    this.#given = null;
    while (!this.#isClosed) {
      if (this.#hasChanged) await this.#reassign();
      else if ((this.#given = this.#fetcher.poll()) !== null) return this.#given;
      else await this.#news.wait();
    }
    return null;
  }

  get given(): FetchedRecords | null {
    return this.#given;
  }

  putBack(offset: number): void {
    if (this.#given !== null) this.#fetcher.putBack(this.#given, offset);
    this.#given = null;
  }

  /** Follows the partitions that the topics have in the cached metadata. */
  subscribe(topics: readonly string[]): void {
    this.#topics = new Map(topics.map((topic) => {
      const before = this.#topics.get(topic) ?? { topicId: "", count: 0 };
      const { topicId = before.topicId, partitions = [] } = this.#cluster.known(topic) ?? {};
      // Fewer partitions with the same topic id come from a broker with stale metadata.
      return [topic, {
        topicId,
        count: Math.max(partitions.length, topicId === before.topicId ? before.count : 0),
      }];
    }));
    this.#hasChanged = true;
    this.#news.open();
  }

  pause(place: TopicPartition): void {
    this.#fetcher.pause(place);
  }

  resume(place: TopicPartition): void {
    this.#fetcher.resume(place);
  }

  seek(place: TopicPartition, to: number | Position): void {
    if (this.#given !== null && keyOf(this.#given) === keyOf(place)) this.#given = null;
    this.#fetcher.seek(place, to);
  }

  /** Closes without calling the listener. */
  abandon(): void {
    this.#isClosed = true;
    this.#fetcher.close();
  }

  async close(): Promise<void> {
    this.abandon();
    await this.#options.listener.onRevoked?.(this.#owned ?? new Map());
  }

  async #reassign(): Promise<void> {
    this.#hasChanged = false;
    const { chosen, startAt, listener } = this.#options;
    const assigned = new Map(
      [...this.#topics].map(([topic, { count }]) => [topic, [...Array(count).keys()]]),
    );
    for (const { topic, partition } of chosen) addTo(assigned, topic, partition);
    const [start, owned] = this.#owned === null ? [startAt, new Map()] : [START, this.#owned];
    const revoked = minus(owned, assigned);
    const added = minus(assigned, owned);
    if (revoked.size > 0) await listener.onRevoked?.(revoked);
    for (const place of flatten(revoked)) this.#fetcher.remove(place);
    const starts = new Map(chosen.map((one) => [keyOf(one), one.start]));
    for (const place of flatten(added)) this.#fetcher.add(place, starts.get(keyOf(place)) ?? start);
    this.#owned = assigned;
    if (added.size > 0 && !this.#isClosed) await listener.onAssigned?.(added);
  }
}
