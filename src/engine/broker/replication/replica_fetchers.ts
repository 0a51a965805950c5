/**
 * Fetches all partitions that have a local replica and a leader on another broker. Each leader has
 * `num.replica.fetchers` fetchers, and its partitions are divided among them.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { NO_NODE } from "../../../common/core/ids.ts";
import type { Partition } from "../replica/partition.ts";
import { type FetchStall, type LeaderFetcher } from "./leader_fetcher.ts";

interface FetcherAssignment {
  readonly leader: NodeId;
  readonly share: number;
}

export class ReplicaFetchers {
  readonly #nodeId: NodeId;
  readonly #create: (leaderId: NodeId) => LeaderFetcher;
  /** The fetchers of each leader. Each slot in the array serves a subset of that leader's partitions. */
  readonly #fetchers = new Map<NodeId, (LeaderFetcher | undefined)[]>();
  /** For each followed partition: its leader, and the index of the fetcher (`share`) that fetches it. */
  readonly #assignments = new Map<Partition, FetcherAssignment>();
  #perLeader: number;
  #closed = false;

  constructor(nodeId: NodeId, create: (leaderId: NodeId) => LeaderFetcher, perLeader = 1) {
    this.#nodeId = nodeId;
    this.#perLeader = perLeader;
    this.#create = create;
  }

  get stalls(): FetchStall[] {
    return [...this.#fetchers.values()].flat().flatMap((fetcher) => fetcher?.stall ?? []);
  }

  isConnectedTo(leaderId: NodeId): boolean {
    return this.#fetchers.get(leaderId)?.some((fetcher) => fetcher?.isConnected) === true;
  }

  /** Starts, moves or stops the fetching of a partition, according to its current leader. */
  onRole(partition: Partition): void {
    if (this.#closed) return;
    const { leader } = partition.state;
    const isFollowed = leader !== NO_NODE && leader !== this.#nodeId && partition.log.offline === null;
    const before = this.#assignments.get(partition);
    const share = this.#fetcherIndexOf(partition);
    const isElsewhere = before !== undefined && (before.leader !== leader || before.share !== share);
    if (before !== undefined && (!isFollowed || isElsewhere)) this.onGone(partition);
    if (!isFollowed) return;
    let fetchers = this.#fetchers.get(leader);
    if (fetchers === undefined) this.#fetchers.set(leader, fetchers = []);
    const fetcher = fetchers[share] ??= this.#create(leader);
    this.#assignments.set(partition, { leader, share });
    fetcher.follow(partition);
  }

  /** Changes the number of fetchers per leader, and redistributes the partitions among them. */
  resize(perLeader: number): void {
    if (perLeader === this.#perLeader) return;
    this.#perLeader = perLeader;
    for (const partition of [...this.#assignments.keys()]) this.onRole(partition);
  }

  /**
   * Returns the index of the fetcher for a partition. The partitions of a topic are spread over the fetchers in
   * round-robin order.
   */
  #fetcherIndexOf({ topicId, index }: Partition): number {
    return this.#perLeader === 1 ? 0 : (topicId.charCodeAt(0) + index) % this.#perLeader;
  }

  /** Stops fetching a partition that has left this broker or no longer has a leader to follow. */
  onGone(partition: Partition): void {
    const place = this.#assignments.get(partition);
    if (place === undefined) return;
    this.#assignments.delete(partition);
    const fetchers = this.#fetchers.get(place.leader);
    const fetcher = fetchers?.[place.share];
    fetcher?.unfollow(partition);
    if (fetchers === undefined || fetcher?.size !== 0) return;
    fetcher.close();
    fetchers[place.share] = undefined;
    if (fetchers.every((one) => one === undefined)) this.#fetchers.delete(place.leader);
  }

  /**
   * Tells the leader that this replica's log start offset has increased. Otherwise the leader would redirect consumers
   * to this replica for records that the replica has already deleted (KIP-392).
   */
  onExpired(partition: Partition): void {
    const place = this.#assignments.get(partition);
    if (place !== undefined) this.#fetchers.get(place.leader)?.[place.share]?.tell(partition);
  }

  /** Notifies the fetchers for broker `id` that its registration, and perhaps its address, has changed. */
  onBrokerChanged(id: NodeId): void {
    for (const fetcher of this.#fetchers.get(id) ?? []) fetcher?.onAddressChanged();
  }

  close(): void {
    this.#closed = true;
    for (const fetcher of [...this.#fetchers.values()].flat()) fetcher?.close();
    this.#fetchers.clear();
    this.#assignments.clear();
  }
}
