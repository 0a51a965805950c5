/** Places the keys of a REST request: by the hash that it names, or that a compacted topic or a copy has. */

import { readableTopicConfigs } from "../../../../admin/configs/operations.ts";
import { CopyPlacement } from "../../../../admin/records/copy_placement.ts";
import type { Copy } from "../../../../admin/records/originals.ts";
import { hashIn, isCompacted, TablePlacement } from "../../../../admin/records/partitioner.ts";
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
  /** `table` is a promise while the topic is examined. Requests wait for the same one, and so keep their order. */
  readonly #topics = new Map<string, { untilMs: number; table: TablePlacement | Promise<TablePlacement> }>();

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
    const hash = hashIn(chosen);
    if (hash !== undefined) return { records: withHash(records, hash), followed: null };
    const table = this.#tableOf(topic, records);
    return table instanceof Promise
      ? table.then((found) => inTable(records, found))
      : inTable(records, table);
  }

  async #placeCopies<T extends Sent>(
    topic: string,
    records: readonly T[],
    chosen: PartitionerChoice | undefined,
  ): Promise<Placed<T>> {
    const [cluster, hash] = [this.#cluster(), hashIn(chosen) ?? null];
    const [configs] = await Promise.all([readableTopicConfigs(cluster, topic), cluster.refresh([topic])]);
    if (cluster.known(topic) === undefined) return { records: withHash(records, hash), followed: null };
    const target = { cluster, topic, isCompacted: isCompacted(configs), chosen, flag: "?partitioner=" };
    const placement = new CopyPlacement(target);
    const { records: copies, unexplained } = await placement.place(records.filter(({ origin }) => origin));
    const inOrder = copies.values();
    const placed = records.map((given) => {
      const one = given.origin === undefined ? given : inOrder.next().value!;
      return unexplained.has(given) ? withWarning(one, placement.warning) : one;
    });
    if (hash !== null || !placed.some(goesByKey)) return { records: withHash(placed, hash), followed: null };
    const table = await TablePlacement.of(cluster, topic, configs);
    const own = placed.find((one) => one.origin !== undefined && goesByKey(one))?.hash;
    return inTable(placed, table, own === "java" ? null : own);
  }

  #tableOf(topic: string, records: readonly Copy[]): TablePlacement | Promise<TablePlacement> {
    if (!records.some(goesByKey)) return TablePlacement.JAVA;
    const cluster = this.#cluster();
    const { clock } = cluster.options;
    const known = this.#topics.get(topic);
    if (known !== undefined && clock.monotonicMs() < known.untilMs) return known.table;
    if (this.#topics.size >= MAX_TOPICS) this.#topics.clear();
    const table = examine(cluster, topic).then((found) => {
      this.#topics.set(topic, { untilMs: clock.monotonicMs() + KNOWN_MS, table: found });
      return found;
    }, (error) => {
      this.#topics.delete(topic);
      throw error;
    });
    this.#topics.set(topic, { untilMs: Infinity, table });
    return table;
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

const withHash = <T extends Copy>(records: readonly T[], hash: Followed) =>
  hash === null ? records : records.map((one) => ({ ...one, hash }));

const withWarning = <T extends Sent>(record: T, text: string): T => ({
  ...record,
  warning: record.warning ? `${record.warning}; ${text}` : text,
});

function inTable<T extends Sent>(
  records: readonly T[],
  table: TablePlacement,
  followed = table.hash,
): Placed<T> {
  const placed = withHash(records, followed).map((given) => {
    let warned: T | undefined;
    const record = table.placed(given, (text) => warned = withWarning(given, text));
    return warned ?? record;
  });
  return { records: placed, followed };
}

async function examine(cluster: Cluster, topic: string): Promise<TablePlacement> {
  const [configs] = await Promise.all([readableTopicConfigs(cluster, topic), cluster.refresh([topic])]);
  return await TablePlacement.of(cluster, topic, configs);
}
