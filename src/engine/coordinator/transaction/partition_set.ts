/** The partitions of a transaction. There may be many, so each topic name is stored only once. */

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** A topic name with a list of its partition numbers. Requests and log records list partitions in this format. */
export interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

export class PartitionSet implements Iterable<TopicPartition> {
  readonly #topics = new Map<string, Set<number>>();
  #size = 0;

  constructor(topics: Iterable<TopicPartitions> = []) {
    this.add(topics);
  }

  get size(): number {
    return this.#size;
  }

  add(topics: Iterable<TopicPartitions>): void {
    for (const { topic, partitions } of topics) {
      let known = this.#topics.get(topic);
      if (known === undefined) this.#topics.set(topic, known = new Set());
      const before = known.size;
      for (const partition of partitions) known.add(partition);
      this.#size += known.size - before;
    }
  }

  delete({ topic, partition }: TopicPartition): boolean {
    const known = this.#topics.get(topic);
    if (known?.delete(partition) !== true) return false;
    if (known.size === 0) this.#topics.delete(topic);
    this.#size--;
    return true;
  }

  has(topic: string, partition: number): boolean {
    return this.#topics.get(topic)?.has(partition) === true;
  }

  hasAll(topics: readonly TopicPartitions[]): boolean {
    return topics.every(({ topic, partitions }) =>
      partitions.every((partition) => this.has(topic, partition))
    );
  }

  /** Yields the partitions grouped by topic, in the order in which the topics were added. */
  *byTopic(): Generator<TopicPartitions> {
    for (const [topic, partitions] of this.#topics) yield { topic, partitions: [...partitions] };
  }

  *[Symbol.iterator](): Generator<TopicPartition> {
    for (const [topic, partitions] of this.#topics) {
      for (const partition of partitions) yield { topic, partition };
    }
  }
}
