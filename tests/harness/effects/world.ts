/** A cluster in the process of the test, and the random state that one case of a property gives it. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { askAboutJobs } from "../../../src/client/admin/jobs.ts";
import { alterReassignments } from "../../../src/client/admin/moves/reassignments.ts";
import { trimPartitions } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { ApplicationsReader, createApplicationTopics } from "../../../src/client/stream_applications.ts";
import type { NodeId } from "../../../src/common/core/ids.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { DELIVER_AT_HEADER } from "../../../src/common/records/due_time.ts";
import { batch, type TestRecord } from "../batches.ts";
import { bootstrapOf, temporaryDirectory } from "../broker.ts";
import { clientOf } from "../client.ts";
import { becomes, until } from "../eventually.ts";
import { startNode, type TestNode } from "../node.ts";
import { openTransaction } from "../open_transaction.ts";
import { check, type ConfigOwner, produceTo, readData, setConfigs } from "../requests.ts";
import { ACCEPT, REJECT, RELEASE, ShareMember } from "../share_member.ts";
import { WireClient } from "../wire.ts";

type Settings = Readonly<Record<string, string | number | boolean>>;

/** A registered broker that is down. A reassignment to it runs until it is cancelled. */
export const DOWN = 4 as NodeId;
const DAY_MS = 86_400_000;

/** Only retention happens without a request, and the internal topics begin on node 1. */
const SETTINGS: Settings = {
  "controller.listen": "127.0.0.1:0",
  "controller.quorum.auto.join.enable": false,
  "rebalance.mode": "off",
  "auto.leader.rebalance.enable": false,
  "auto.create.topics.enable": false,
  "log.initial.task.delay.ms": 0,
  "log.retention.check.interval.ms": 100,
  "log.segment.delete.delay.ms": 0,
  "log.dir.slow.ms": 0,
  "broker.heartbeat.interval.ms": 200,
  "broker.session.timeout.ms": 60_000,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:admin",
  "group.share.assignment.interval.ms": 0,
  "transaction.partition.verification.enable": false,
  "offsets.topic.num.partitions": 1,
  "offsets.topic.replication.factor": 1,
  "transaction.state.log.num.partitions": 1,
  "transaction.state.log.replication.factor": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  "share.coordinator.state.topic.replication.factor": 1,
};

/** The random choices of one case. */
export class Dice {
  readonly #generate: fc.GeneratorValue;

  constructor(generate: fc.GeneratorValue) {
    this.#generate = generate;
  }

  /** Includes both bounds. */
  int(min: number, max: number): number {
    return this.#generate(fc.integer, { min, max });
  }

  oneIn(count: number): boolean {
    return this.int(1, count) === 1;
  }

  pick<T>(...choices: readonly T[]): T {
    return choices[this.int(0, choices.length - 1)]!;
  }

  /** At least one of the choices, in a random order. */
  some<T>(choices: readonly T[]): T[] {
    const rest = [...choices];
    return Array.from(
      { length: this.int(1, rest.length) },
      () => rest.splice(this.int(0, rest.length - 1), 1)[0]!,
    );
  }
}

export interface Topic {
  readonly topic: string;
  readonly topicId: string;
  readonly places: readonly { readonly topic: string; readonly partition: number; readonly end: number }[];
}

export interface Group extends Topic {
  readonly group: string;
}

export interface Queue extends Group {
  /** The offsets of the jobs that have a dead-letter record. */
  readonly dead: readonly number[];
  /** The offsets of some delayed jobs. */
  readonly delayed: readonly number[];
}

interface Member extends TestNode {
  readonly directories: readonly string[];
  readonly wire: WireClient;
}

interface TopicOptions {
  readonly name?: string;
  /** The replicas of each partition. */
  readonly replicas?: readonly (readonly number[])[];
  readonly configs?: Settings;
  readonly isEmpty?: boolean;
}

export class World implements AsyncDisposable {
  /** The running nodes, by id. */
  readonly nodes = new Map<number, Member>();
  readonly #settings: Settings;
  readonly #directories = new Map<number, readonly string[]>();
  #cluster: (Cluster & Disposable) | null = null;
  #applications: ApplicationsReader | null = null;
  #lastName = 0;

  private constructor(settings: Settings) {
    this.#settings = { ...SETTINGS, ...settings };
  }

  /** Starts node 1 with its internal topics. `settings` apply to all nodes. */
  static async start(settings: Settings = {}): Promise<World> {
    const world = new World(settings);
    await world.addNode();
    world.#cluster = clientOf([world.node(1).address]);
    await createApplicationTopics(world.cluster, 1);
    const { topic } = await world.queue(new Dice((await fc.sample(fc.gen(), { seed: 1, numRuns: 1 }))[0]!));
    await openTransaction(world.wire, topic, { transactionalId: "bystander" });
    return world;
  }

  get cluster(): Cluster {
    return this.#cluster!;
  }

  get applications(): ApplicationsReader {
    return this.#applications ??= new ApplicationsReader(this.cluster);
  }

  get isTestBroker(): boolean {
    return this.#settings["test.controls.enable"] === true;
  }

  get wire(): WireClient {
    return this.node(1).wire;
  }

  node(id: number): Member {
    return this.nodes.get(id)!;
  }

  name(prefix: string): string {
    return `${prefix}${++this.#lastName}`;
  }

  /** Starts a node with two log directories, or a stopped node again, and resolves with its id. */
  async addNode(id = this.#directories.size + 1): Promise<number> {
    const directories = this.#directories.get(id) ?? [temporaryDirectory(), temporaryDirectory()];
    this.#directories.set(id, directories);
    const node = await startNode({
      ...this.#settings,
      "node.id": id,
      "log.dirs": directories.join(),
      ...id > 1 && { "cluster.join": bootstrapOf(this.node(1).address) },
    });
    node.logger.threshold = { level: "info" };
    this.nodes.set(id, { ...node, directories, wire: await WireClient.connect(node.address) });
    await until(() => this.node(1).image().brokers.get(id as NodeId)?.fenced === false, `broker ${id}`);
    return id;
  }

  async stopNode(id: number): Promise<void> {
    const node = this.node(id);
    this.nodes.delete(id);
    node.wire[Symbol.dispose]();
    await node[Symbol.asyncDispose]();
    if (id > 1) {
      await until(() => this.node(1).image().brokers.get(id as NodeId)?.fenced !== false, `the end of ${id}`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cluster?.[Symbol.dispose]();
    for (const id of [...this.nodes.keys()].reverse()) await this.stopNode(id);
  }

  /** The node that leads a partition; undefined if none does. */
  leaderOf({ topic, partition }: { readonly topic: string; readonly partition: number }) {
    for (const node of this.nodes.values()) {
      const replica = node.replicas().find((one) => one.topic === topic && one.index === partition);
      if (replica?.isLeader) return { wire: node.wire, replica };
    }
    return undefined;
  }

  async configure(owner: ConfigOwner, settings: Parameters<typeof setConfigs>[2]): Promise<void> {
    const { wire } = this.node("broker" in owner && owner.broker || 1);
    assert.equal(await setConfigs(wire, owner, settings), null);
  }

  /** Creates a topic with a few batches in each partition. Its first records may be trimmed. */
  async topic(dice: Dice, options: TopicOptions = {}): Promise<Topic> {
    const { name: topic = this.name("topic"), configs = {}, isEmpty = false } = options;
    const replicas = options.replicas ?? this.#assignment(dice);
    const { topics: [created] } = await this.wire.send(createTopics, 7, {
      topics: [{
        name: topic,
        numPartitions: -1,
        replicationFactor: -1,
        assignments: replicas.map((ids, partitionIndex) => ({ partitionIndex, brokerIds: [...ids] })),
        configs: Object.entries(configs).map(([name, value]) => ({ name, value: String(value) })),
      }],
      timeoutMs: 30_000,
    });
    check(`create ${topic}`, created!.errorCode, created!.errorMessage);
    const places = [];
    for (const partition of replicas.keys()) {
      const place = { topic, partition };
      await until(() => this.leaderOf(place) !== undefined, `a leader of ${topic}`);
      const sizes = Array.from({ length: isEmpty ? 0 : dice.int(1, 3) }, () => dice.int(1, 4));
      for (const size of sizes) {
        await this.produce(place, Array(size).fill({ key: "k", value: "v".repeat(100) }));
      }
      const end = sizes.reduce((all, size) => all + size, 0);
      if (end > 0 && dice.oneIn(4)) await this.trim(place, dice.int(1, end));
      places.push({ ...place, end });
    }
    return { topic, topicId: created!.topicId, places };
  }

  #assignment(dice: Dice): number[][] {
    const ids = [...this.nodes.keys()];
    const factor = dice.int(1, Math.min(2, ids.length));
    return Array.from({ length: dice.int(1, 2) }, () => {
      const first = dice.int(0, ids.length - 1);
      return Array.from({ length: factor }, (_, at) => ids[(first + at) % ids.length]!);
    });
  }

  async produce(place: { topic: string; partition: number }, records: readonly TestRecord[]): Promise<void> {
    await produceTo(this.leaderOf(place)!.wire, place, batch(records));
  }

  async trim(place: { topic: string; partition: number }, offset: number): Promise<void> {
    await trimPartitions(this.cluster, [{ ...place, offset }]);
  }

  /** Starts a reassignment that cannot finish. */
  async holdMove(
    place: { topic: string; partition: number },
    staying: readonly number[] = [],
  ): Promise<void> {
    const [outcome] = await alterReassignments(this.cluster, [{ ...place, replicas: [...staying, DOWN] }]);
    check("reassign", outcome!.errorCode, outcome!.errorMessage);
  }

  /** A consumer group with commits in some partitions of a new topic. It may be an application with a store. */
  async consumerGroup(dice: Dice, { hasStore = false } = {}): Promise<Group> {
    const [topic, group] = [await this.topic(dice), this.name("group")];
    const offsets = dice.some(topic.places).map((place) => ({ ...place, offset: dice.int(0, place.end) }));
    for (const { errorCode } of await new GroupAdmin(this.cluster, group).commit(offsets)) {
      check("commit", errorCode);
    }
    for (const name of hasStore ? [`${group}-sluice-application`, `${group}-counts-changelog`] : []) {
      await this.topic(dice, { name, replicas: [[1]], isEmpty: true });
    }
    return { ...topic, group };
  }

  /** A queue with finished, released, dead, cancelled, delayed and new jobs in any order. */
  async queue(dice: Dice): Promise<Queue> {
    const made = await this.topic(dice, { replicas: [[1]], isEmpty: true });
    const { topic, topicId } = made;
    const [group, letters, place] = [this.name("queue"), `dlq.${topic}`, { topic, partition: 0 }];
    const configs = { "errors.deadletterqueue.group.enable": true };
    await this.topic(dice, { name: letters, replicas: [[1]], isEmpty: true, configs });
    await this.configure(
      { group },
      {
        "share.auto.offset.reset": "earliest",
        "share.delayed.delivery.enable": true,
        "errors.deadletterqueue.topic.name": letters,
      },
    );
    const member = new ShareMember(this.wire, { topic, topicId, groupId: group });
    await member.join();
    const fates = [
      dice.pick(ACCEPT, RELEASE, REJECT),
      ...Array.from({ length: dice.int(1, 6) }, () => dice.pick(ACCEPT, RELEASE, REJECT, null)),
    ];
    const job = (isDelayed: boolean): TestRecord => ({
      value: "job",
      headers: isDelayed ? [[DELIVER_AT_HEADER, String(Date.now() + DAY_MS)]] : [],
    });
    await this.produce(place, fates.map((fate) => job(fate === null)));
    await member.take();
    await member.close(fates.flatMap((fate, at) => fate === null ? [] : [[at, at, fate] as const]));
    await member.heartbeat(-1);
    const offsetsOf = (fate: number | null) => [...fates.keys()].filter((at) => fates[at] === fate);
    const dead = offsetsOf(REJECT);
    await becomes(async () => (await readData(this.wire, { topic: letters })).length, dead.length);
    const later = Array.from({ length: dice.int(0, 2) }, () => job(dice.oneIn(2)));
    if (later.length > 0) await this.produce(place, later);
    if (later.length > 0 && dice.oneIn(3)) {
      await askAboutJobs(this.cluster, place, {
        groupId: group,
        action: "cancel",
        offset: fates.length,
        states: [],
      });
    }
    return {
      ...made,
      group,
      dead,
      delayed: offsetsOf(null),
      places: [{ ...place, end: fates.length + later.length }],
    };
  }

  /** Adds a worker that takes no jobs. */
  async worker({ topic, topicId, group }: Queue, id = this.name("worker")): Promise<string> {
    await new ShareMember(this.wire, { topic, topicId, groupId: group }, id).join();
    return id;
  }
}
