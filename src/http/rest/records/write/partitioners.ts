/** Places the keys of a REST request: by the hash that it names, or that a compacted topic or a copy has. */

import { readableTopicConfigs } from "../../../../admin/configs/operations.ts";
import { CopyPlacement } from "../../../../admin/records/copy_placement.ts";
import type { Copy } from "../../../../admin/records/originals.ts";
import { followedPartitioner, hashIn, isCompacted } from "../../../../admin/records/partitioner.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import type { PartitionerChoice, PartitionerName } from "../../../../client/partitioner.ts";
import { TopicRight } from "../../../../security/acl/rights.ts";
import type { Sender } from "../../../sender.ts";

/** How long the hash of a topic is remembered, in milliseconds. */
const KNOWN_MS = 10_000;
const MAX_TOPICS = 10_000;

type Followed = PartitionerName | null;
type Sent = Copy & { readonly warning?: string };

/** Records that are ready for the producer, and the hash that they follow although nobody has chosen it. */
interface Placed<T> {
  readonly records: readonly T[];
  readonly followed: Followed;
}

export class Partitioners {
  readonly #cluster: () => Cluster;
  /** `followed` is a promise while the topic is examined. Requests wait for the same one, and so keep their order. */
  readonly #topics = new Map<string, { untilMs: number; followed: Followed | Promise<Followed> }>();

  constructor(cluster: () => Cluster) {
    this.#cluster = cluster;
  }

  /** Gives records their hash, and takes from copies a partition that does not fit. Usually there is nothing to wait for. */
  place<T extends Sent>(
    topic: string,
    records: readonly T[],
    { chosen, sender }: {
      readonly chosen: PartitionerChoice | undefined;
      readonly sender: Pick<Sender, "has">;
    },
  ): Placed<T> | Promise<Placed<T>> {
    if (records.some(({ origin }) => origin !== undefined)) {
      return this.#placeCopies(topic, withoutHiddenSources(records, sender), chosen);
    }
    const found = hashIn(chosen) ?? this.#followedBy(topic, records);
    if (found instanceof Promise) return found.then((hash) => withHash(records, hash, chosen));
    return withHash(records, found, chosen);
  }

  async #placeCopies<T extends Sent>(
    topic: string,
    records: readonly T[],
    chosen: PartitionerChoice | undefined,
  ): Promise<Placed<T>> {
    const cluster = this.#cluster();
    const [configs] = await Promise.all([readableTopicConfigs(cluster, topic), cluster.refresh([topic])]);
    if (cluster.known(topic) === undefined) return withHash(records, hashIn(chosen) ?? null, chosen);
    const target = { cluster, topic, isCompacted: isCompacted(configs), chosen, flag: "?partitioner=" };
    const placement = new CopyPlacement(target);
    const { records: copies, unexplained } = await placement.place(records.filter(({ origin }) => origin));
    const inOrder = copies.values();
    const placed = records.map((given) => {
      const one = given.origin === undefined ? given : inOrder.next().value!;
      if (!unexplained.has(given)) return one;
      return { ...one, warning: one.warning ? `${one.warning}; ${placement.warning}` : placement.warning };
    });
    if (!placed.some(goesByKey)) return { records: placed, followed: null };
    const own = placed.find((one) => one.origin !== undefined && goesByKey(one))?.hash;
    const hash = hashIn(chosen) ?? own ?? (await followedPartitioner(cluster, topic, configs)).hash;
    return withHash(placed, hash === "java" ? null : hash, chosen);
  }

  /** The hash to use in place of Java's for new `records`, or null. */
  #followedBy(topic: string, records: readonly Copy[]): Followed | Promise<Followed> {
    if (!records.some(goesByKey)) return null;
    const cluster = this.#cluster();
    const { clock } = cluster.options;
    const known = this.#topics.get(topic);
    if (known !== undefined && clock.monotonicMs() < known.untilMs) return known.followed;
    if (this.#topics.size >= MAX_TOPICS) this.#topics.clear();
    const entry = { untilMs: Infinity, followed: null as Followed | Promise<Followed> };
    this.#topics.set(topic, entry);
    return entry.followed = examine(cluster, topic).then((followed) => {
      entry.untilMs = clock.monotonicMs() + KNOWN_MS;
      return entry.followed = followed;
    }, (error) => {
      this.#topics.delete(topic);
      throw error;
    });
  }
}

/** A node reads the sources of copies with its own rights, and a partition would tell the sender about their keys. */
function withoutHiddenSources<T extends Copy>(records: readonly T[], sender: Pick<Sender, "has">): T[] {
  return records.map((one) => {
    const isHidden = one.origin?.topic !== undefined && !sender.has(TopicRight.READ, one.origin.topic);
    return isHidden ? { ...one, origin: { ...one.origin, topic: undefined } } : one;
  });
}

const goesByKey = ({ key, partition }: Copy) => key !== null && partition === undefined;

function withHash<T extends Copy>(
  records: readonly T[],
  hash: Followed,
  chosen: PartitionerChoice | undefined,
): Placed<T> {
  return {
    records: hash === null ? records : records.map((one) => ({ ...one, hash })),
    followed: hashIn(chosen) === undefined ? hash : null,
  };
}

async function examine(cluster: Cluster, topic: string): Promise<Followed> {
  const [configs] = await Promise.all([readableTopicConfigs(cluster, topic), cluster.refresh([topic])]);
  return (await followedPartitioner(cluster, topic, configs)).hash;
}
