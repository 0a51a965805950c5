/**
 * Filters the dashboard's data for a user. The user sees only what the Kafka protocol would show to that user.
 *
 * The cluster is sampled once for all users. `Watch` then filters each live update (`Pulse`) for each open page, and
 * the history endpoint uses `seriesFilter`.
 */

import { getOrCreate } from "../../../common/core/collections/maps.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Sender } from "../sender.ts";
import { groupOfSeries, topicOfSeries } from "./history/series_names.ts";
import type { GroupSnapshot, Layout, Pulse } from "./snapshot.ts";

/** Removes the data that one user may not see from a `Layout` (brokers and topics) and from its live updates. */
export class AclFilter {
  /** A key that changes whenever the layout visible to this user changes. */
  readonly key: string;
  /** Whether the user may describe the cluster and all its topics. */
  readonly isWhole: boolean;
  readonly #sender: Sender;
  readonly #layout: Layout;
  readonly #isVisible: readonly boolean[];
  /** A live update names a topic once for each partition, replica and committed offset. */
  readonly #decisions = new Map<string, boolean>();

  constructor(sender: Sender, layout: Layout) {
    this.#sender = sender;
    this.#layout = layout;
    this.#isVisible = layout.topics.map(({ name }) => sender.has(TopicPermission.DESCRIBE, name));
    this.isWhole = sender.has(ClusterPermission.DESCRIBE) && !this.#isVisible.includes(false);
    this.key = `${layout.version} ${this.isWhole ? "" : this.#isVisible.map(Number).join("")}`;
  }

  get layout(): Layout {
    if (this.isWhole) return this.#layout;
    return { ...this.#layout, topics: this.#layout.topics.filter((_, index) => this.#isVisible[index]) };
  }

  /**
   * Removes the data that the user may not see from a live update. Returns the same object if nothing must be removed.
   */
  pulse(pulse: Pulse): Pulse {
    const sender = this.#sender;
    const groups = pulse.groups?.filter(({ groupId }) => sender.has(GroupPermission.DESCRIBE, groupId)) ??
      null;
    const transactions =
      pulse.transactions?.filter(({ transactionalId: id }) =>
        id === null ? this.isWhole : sender.has(TransactionPermission.DESCRIBE, id)
      ) ?? null;
    const hidden = groups?.length !== pulse.groups?.length && { mayHideGroups: true } as const;
    if (this.isWhole) {
      const isAll = !hidden && transactions?.length === pulse.transactions?.length;
      return isAll ? pulse : { ...pulse, ...hidden, groups, transactions };
    }
    const { storage } = pulse;
    return {
      ...pulse,
      ...hidden,
      offsets: pulse.offsets?.filter((_, index) => this.#isVisible[index]) ?? null,
      groups: groups?.map((group) => this.#group(group)) ?? null,
      transactions: transactions?.map((one) => ({ ...one, holds: one.holds.filter(this.#seesTopic) })) ??
        null,
      ...sender.has(ClusterPermission.DESCRIBE)
        ? { storage: storage && { ...storage, replicas: storage.replicas.filter(this.#seesTopic) } }
        : { storage: { disks: [], replicas: [] }, load: null, quorum: null, isQuorumHidden: true },
    };
  }

  readonly #seesTopic = ({ topic }: { readonly topic: string }) =>
    getOrCreate(this.#decisions, topic, () => this.#sender.has(TopicPermission.DESCRIBE, topic));

  #group(group: GroupSnapshot): GroupSnapshot {
    const isKept = (_: unknown, index: number) => this.#seesTopic(group.committed[index]!);
    return {
      ...group,
      members: group.members.map((one) => ({ ...one, assigned: one.assigned.filter(this.#seesTopic) })),
      committed: group.committed.filter(isKept),
      lags: group.lags.filter(isKept),
      ...!group.committed.every(this.#seesTopic) && { mayHideTopics: true },
    };
  }
}

/**
 * Returns a function that tells whether the user may see a recorded time series, given its name. A series that names no
 * topic, such as a total or a group's lag, needs DESCRIBE on the cluster and on every topic in `names`, the list of all
 * recorded series. A series of a group also needs DESCRIBE on that group.
 */
export function seriesFilter(sender: Sender, names: readonly string[]): (series: string) => boolean {
  const seesTopic = (topic: string | undefined) =>
    topic === undefined || sender.has(TopicPermission.DESCRIBE, topic);
  const seesSums = sender.has(ClusterPermission.DESCRIBE) && names.map(topicOfSeries).every(seesTopic);
  return (series) => {
    const topic = topicOfSeries(series);
    const groupId = groupOfSeries(series);
    return (topic === undefined ? seesSums : seesTopic(topic)) &&
      (groupId === undefined || sender.has(GroupPermission.DESCRIBE, groupId));
  };
}
