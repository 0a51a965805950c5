/** `num.replica.fetchers` shares the partitions of a leader among several connections. */

import assert from "node:assert/strict";
import type { NodeId } from "../../../../../src/common/core/ids.ts";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import type { LeaderFetcher } from "../../../../../src/engine/broker/replication/leader_fetcher.ts";
import { ReplicaFetchers } from "../../../../../src/engine/broker/replication/replica_fetchers.ts";

/** What {@link ReplicaFetchers} uses of a fetcher. */
class Fetcher {
  readonly followed = new Set<Partition>();
  closed = false;
  get size(): number {
    return this.followed.size;
  }
  follow(partition: Partition): void {
    this.followed.add(partition);
  }
  unfollow(partition: Partition): void {
    this.followed.delete(partition);
  }
  close(): void {
    this.closed = true;
  }
}

Deno.test("the configured number of fetchers share a leader's partitions, also after the number changes", () => {
  const made: Fetcher[] = [];
  const create = () => {
    made.push(new Fetcher());
    return made.at(-1) as unknown as LeaderFetcher;
  };
  const open = () => made.filter((one) => !one.closed).map(({ size }) => size).sort();
  const fetchers = new ReplicaFetchers(1 as NodeId, create, 1);
  const partitions = Array.from(
    { length: 6 },
    (_, index) =>
      ({ topicId: "a", index, state: { leader: 2 }, log: { offline: null } }) as unknown as Partition,
  );
  for (const partition of partitions) fetchers.onRole(partition);
  assert.deepEqual(open(), [6]);
  fetchers.resize(3);
  assert.deepEqual(open(), [2, 2, 2]);
  fetchers.resize(1);
  assert.deepEqual(open(), [6]);
  for (const partition of partitions) fetchers.onGone(partition);
  assert.deepEqual(open(), []);
});
