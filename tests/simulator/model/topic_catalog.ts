/** The topics as clients know them. */

import type { Findings } from "../findings.ts";

type Existence = "creating" | "present" | "deleting" | "absent";

/** What the brokers do with the records of a topic. */
export interface TopicKind {
  /** Whether the broker may remove old records by itself. */
  readonly expires: boolean;
  /** Whether records are removed when later records with the same key replace them. */
  readonly compacts: boolean;
  /** Whether compaction removes tombstones while the run lasts. */
  readonly dropsTombstones: boolean;
  /** Whether brokers may delete local data that are in the object store. */
  readonly isTiered: boolean;
}

/** A topic and its fate. Earlier topics, which are known to be deleted, may have had the same name. */
export interface KnownTopic extends TopicKind {
  readonly name: string;
  /** The ids of those. */
  readonly formerIds: ReadonlySet<string>;
  /** The number of partitions that the topic is known to have. */
  partitions: number;
  /** The most partitions that the topic may have, if the response to a request for more was lost. */
  maxPartitions: number;
  readonly replicationFactor: number;
  /** Its acknowledged records are permanent. */
  readonly isDurable: boolean;
  /** It has `flush.messages=1`, so that even `acks=1` waits for the disk. */
  readonly flushes: boolean;
  existence: Existence;
  /** The topic id, once any client has received it; "" before. */
  id: string;
  /** Since when it is known to be present or absent, in virtual microseconds. */
  sinceUs: number;
  /** Since when it has this number of partitions. */
  grownUs: number;
  /** Configs that were acknowledged, and values that may be in force because a response was lost. */
  readonly configs: Map<string, KnownConfig>;
}

/** Whether the only replica of a topic promises as much with `acks=1` as with `acks=all`. */
export function isAcks1Enough({ isDurable, flushes }: KnownTopic): boolean {
  return flushes || !isDurable;
}

export interface KnownConfig {
  acked: string | null;
  ackedUs: number;
  readonly tried: Set<string>;
}

/** The name prefix of topics whose records are all written in transactions. */
export const TRANSACTIONAL = "txn-";
/** The application id of the stream application, and the name prefix of the topics that it creates. */
export const APPLICATION = "counting";

/** A broker may answer from metadata that is this much behind its controller. */
const STALENESS_US = 1_000_000;

/** A topic in a Metadata response. */
export interface ToldTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
}

export class TopicCatalog {
  readonly #findings: Findings;
  readonly #nowUs: () => number;
  readonly #topics = new Map<string, KnownTopic>();
  /** Names of former topics that were compacted: nodes may still have their logs. */
  readonly #compacted = new Set<string>();
  /** The partition counts in requests that got no response, by topic name. */
  readonly #growing = new Map<string, number[]>();
  /** Since when all nodes are connected; disconnected nodes respond with stale data. */
  inTouchUs = 0;
  /** Whether a deleted topic may be created again without a request. */
  mayComeBack = false;

  constructor(findings: Findings, nowUs: () => number) {
    this.#findings = findings;
    this.#nowUs = nowUs;
  }

  /** Whether a broker that got a request at `askedUs` may not yet know of a change made at `sinceUs`. */
  #mayBeNews(sinceUs: number, askedUs: number): boolean {
    return Math.max(sinceUs + STALENESS_US, this.inTouchUs) > askedUs;
  }

  /** The topics that are known to exist, and that anybody may use. */
  present(): KnownTopic[] {
    return [...this.#topics.values()].filter(({ existence, name }) =>
      existence === "present" && !name.startsWith(TRANSACTIONAL)
    );
  }

  /** The topics that are certainly deleted, and whose names are unused since. */
  absent(): KnownTopic[] {
    return [...this.#topics.values()].filter(({ existence }) => existence === "absent");
  }

  /** The last topic of that name. */
  find(name: string): KnownTopic | undefined {
    return this.#topics.get(name);
  }

  /** Whether the log of a topic, or of a former one, may lack records that were replaced by later ones. */
  mayCompact(name: string): boolean {
    return name === "__consumer_offsets" || name === "__transaction_state" || isOfApplication(name) ||
      this.#topics.get(name)?.compacts === true || this.#compacted.has(name);
  }

  /** The guarantees of a topic's log; empty when it is unknown whether it still exists. */
  promiseOf(name: string, id: string): Pick<KnownTopic, "isDurable" | "expires" | "compacts"> {
    const topic = this.#topics.get(name);
    if (topic === undefined || topic.id !== id) return { isDurable: false, expires: false, compacts: true };
    return topic;
  }

  onCreating(
    name: string,
    options: TopicKind & Pick<KnownTopic, "partitions" | "replicationFactor" | "isDurable" | "flushes">,
  ): KnownTopic {
    const former = this.#topics.get(name);
    if (former?.compacts === true) this.#compacted.add(name);
    const formerIds = new Set(former === undefined ? [] : [...former.formerIds, former.id]);
    const topic: KnownTopic = {
      name,
      formerIds,
      ...options,
      // A broker retries a controller request that got no response, and CreatePartitions has only the topic's name: a
      // request for a former topic may reach this one.
      maxPartitions: Math.max(options.partitions, ...this.#growing.get(name) ?? []),
      existence: "creating",
      id: "",
      sinceUs: this.#nowUs(),
      grownUs: this.#nowUs(),
      configs: new Map(),
    };
    this.#topics.set(name, topic);
    return topic;
  }

  onCreated(topic: KnownTopic, id: string): void {
    this.#sameId(topic, id);
    topic.id = id;
    if (topic.existence !== "creating") return;
    topic.existence = "present";
    topic.sinceUs = this.#nowUs();
  }

  /** A request for this number of partitions. */
  onGrowing(topic: KnownTopic, partitions: number): void {
    topic.maxPartitions = Math.max(topic.maxPartitions, partitions);
    const growing = this.#growing.get(topic.name) ?? [];
    growing.push(partitions);
    this.#growing.set(topic.name, growing);
  }

  /** Records the response; `hasGrown` is true when the topic now has the requested number of partitions. */
  onGrowthAnswered(topic: KnownTopic, partitions: number, hasGrown: boolean): void {
    const growing = this.#growing.get(topic.name) ?? [];
    growing.splice(growing.indexOf(partitions), 1);
    if (!hasGrown || partitions <= topic.partitions) return;
    topic.partitions = partitions;
    topic.grownUs = this.#nowUs();
  }

  onDeleting(topic: KnownTopic): void {
    topic.existence = "deleting";
  }

  onDeleted(topic: KnownTopic): void {
    topic.existence = "absent";
    topic.sinceUs = this.#nowUs();
  }

  /** A client has received the list of topics; it sent the request at `askedUs`. */
  onTold(told: readonly ToldTopic[], askedUs: number): void {
    const names = new Set(told.map(({ name }) => name));
    for (const topic of this.#topics.values()) {
      if (this.#mayBeNews(topic.sinceUs, askedUs)) continue;
      const { existence, name } = topic;
      this.#findings.require(
        existence !== "present" || names.has(name),
        "a topic that was created is there",
        () => `${name} (${topic.id}) is missing`,
      );
      this.#findings.require(
        existence !== "absent" || !names.has(name) || this.mayComeBack,
        "a topic that was deleted is gone",
        () => `${name} (${topic.id}) is there`,
      );
    }
    for (const each of told) this.#onOneTold(each, askedUs);
  }

  #onOneTold({ name, id, partitions }: ToldTopic, askedUs: number): void {
    const topic = this.#topics.get(name);
    if (topic === undefined) {
      return this.#findings.require(
        name.startsWith("__") || isOfApplication(name),
        "nobody else creates topics",
        () => `${name} (${id}) is there`,
      );
    }
    if (topic.formerIds.has(id)) {
      return this.#findings.require(
        this.#mayBeNews(topic.sinceUs, askedUs),
        "a topic that was deleted is gone",
        () => `${name} is ${id} again`,
      );
    }
    // A duplicate of the request that created the topic may have arrived.
    if (this.mayComeBack && topic.existence !== "present" && topic.id !== "" && topic.id !== id) return;
    this.#sameId(topic, id);
    const isStale = this.#mayBeNews(topic.grownUs, askedUs);
    this.#findings.require(
      partitions <= topic.maxPartitions && (partitions >= topic.partitions || isStale),
      "a topic has the partitions it was created with",
      () =>
        `${name} has ${partitions} partitions, created were ${topic.partitions} to ${topic.maxPartitions}`,
    );
    topic.partitions = Math.max(topic.partitions, partitions);
    this.onCreated(topic, id);
  }

  #sameId(topic: KnownTopic, id: string): void {
    this.#findings.require(
      topic.id === "" || topic.id === id,
      "a topic keeps its id",
      () => `${topic.name} was ${topic.id} and is ${id}`,
    );
  }

  /** A client received the value of a config that only it sets. */
  onConfigTold(topic: KnownTopic, config: string, value: string, askedUs: number): void {
    const known = topic.configs.get(config);
    if (known === undefined || known.acked === null || this.#mayBeNews(known.ackedUs, askedUs)) return;
    this.#findings.require(
      value === known.acked || known.tried.has(value),
      "a config that was set is in force",
      () =>
        `${topic.name}: ${config} is ${value}, set was ${known.acked}, perhaps ${
          [...known.tried].join(" or ")
        }`,
    );
  }
}

function isOfApplication(topic: string): boolean {
  return topic.startsWith(`${APPLICATION}-`);
}
