/** Group consumers in tests: each reads until it is closed, and remembers what it saw. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { GroupConsumer } from "../../../../src/client/group/member/group_consumer.ts";
import type { GroupConsumerOptions } from "../../../../src/client/group/member/options.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { endOffsetOf } from "../fake_cluster.ts";
import { until } from "../../../harness/eventually.ts";
import { shown } from "./assignors/members.ts";
import { FakeGroups } from "./fake_groups.ts";

/** Appends records of one partition, a batch for each. */
export function append(groups: FakeGroups, topic: string, index: number, ...values: string[]): void {
  const partition = groups.cluster.partition(topic, index);
  for (const value of values) {
    const builder = new BatchBuilder({ baseOffset: endOffsetOf(partition), partitionLeaderEpoch: 0 });
    builder.append({ timestamp: 1000, key: null, value: encodeUtf8(value) });
    partition.batches.push(builder.build());
  }
}

class TestMember {
  readonly consumer: GroupConsumer;
  /** What the listener was told, as `assigned t:0,1`. */
  readonly told: string[] = [];
  /** What was read, as `t-0@5=value`. */
  readonly read: string[] = [];
  /** Why reading ended; null while it goes on, or when it was closed. */
  error: Error | null = null;
  readonly #cluster: Cluster;
  readonly #reading: Promise<void>;
  #work: { readonly begin: () => void; readonly until: Promise<void> } | null = null;

  constructor(groups: FakeGroups, options: Partial<GroupConsumerOptions> = {}) {
    this.#cluster = groups.cluster.client({ requestTimeoutMs: groups.requestTimeoutMs });
    const tell = (what: string) => (partitions: Parameters<typeof shownPartitions>[0]) => {
      this.told.push(`${what} ${shownPartitions(partitions)}`.trim());
    };
    this.consumer = new GroupConsumer(this.#cluster, {
      groupId: "g",
      topics: ["t"],
      startAt: { at: "start" },
      sessionTimeoutMs: 2_000,
      heartbeatIntervalMs: 5,
      autoCommitIntervalMs: 10,
      fetcher: { maxWaitMs: 10, retryBackoffMs: 1 },
      listener: { onAssigned: tell("assigned"), onRevoked: tell("revoked"), onLost: tell("lost") },
      ...options,
    });
    this.#reading = this.#readAll();
  }

  get assigned(): string {
    return shownPartitions(this.consumer.assignment);
  }

  async #readAll(): Promise<void> {
    try {
      for (let one = await this.consumer.next(); one !== null; one = await this.consumer.next()) {
        const { topic, partition } = one;
        one.forEach(({ offset, value }) => {
          this.read.push(`${topic}-${partition}@${offset}=${new TextDecoder().decode(value!)}`);
          return true;
        });
        this.#work?.begin();
        await this.#work?.until;
      }
    } catch (error) {
      this.error = error as Error;
    }
  }

  /** Works on the next records until it is told to end that. */
  pauseReading(): { readonly begun: Promise<void>; readonly end: () => void } {
    const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    this.#work = { begin: begun.resolve, until: ended.promise };
    return { begun: begun.promise, end: ended.resolve };
  }

  /** Waits until the member has these partitions. */
  async has(assigned: string): Promise<void> {
    await until(() => this.assigned === assigned, `${assigned}, has ${this.assigned}; ${this.error}`);
  }

  /** Waits until the group has committed this offset of the first partition. */
  async hasCommitted(offset: number): Promise<void> {
    const committed = () => this.consumer.committed([{ topic: "t", partition: 0 }]);
    await until(async () => (await committed())[0]?.offset === offset, `a commit of ${offset}`);
  }

  async fails(): Promise<Error> {
    await until(() => this.error !== null, "an error");
    return this.error!;
  }

  async close(): Promise<void> {
    await this.consumer.close();
    await this.#reading;
    this.#cluster.close();
  }
}

function shownPartitions(partitions: GroupConsumer["assignment"]): string {
  return shown(new Map([["", partitions]]))[""]!;
}

/** Runs a test with a coordinator and a topic of four partitions, and closes what it opened. */
export function groupTest(
  name: string,
  run: (
    groups: FakeGroups,
    start: (options?: Partial<GroupConsumerOptions>) => TestMember,
  ) => Promise<void>,
): void {
  Deno.test(`group consumer: ${name}`, async () => {
    const groups = new FakeGroups(2);
    groups.cluster.createTopic("t", [0, 0, 0, 0]);
    const members: TestMember[] = [];
    const start = (options?: Partial<GroupConsumerOptions>) => {
      const member = new TestMember(groups, options);
      members.push(member);
      return member;
    };
    try {
      await run(groups, start);
    } finally {
      await Promise.all(members.map((member) => member.close()));
      groups.close();
    }
  });
}
