/** The clients of a run, which produce, consume, commit and administer, and their shared knowledge. */

import type { Prng } from "./prng.ts";
import { Admin } from "./clients/operators/admin.ts";
import { Balancer } from "./clients/operators/balancer.ts";
import type { Client } from "./clients/client.ts";
import { ClientContext, type ClientOptions, type Phase } from "./clients/client_context.ts";
import { GroupMember } from "./clients/groups/group_member.ts";
import { IdempotentProducer } from "./clients/idempotent_producer.ts";
import { OffsetKeeper } from "./clients/groups/offset_keeper.ts";
import { libraryClients } from "./clients/library/library_clients.ts";
import { Leaving } from "./clients/operators/leaving.ts";
import { Outsider } from "./clients/outsider.ts";
import { PlainProducer } from "./clients/plain_producer.ts";
import { TailingConsumer } from "./clients/tailing_consumer.ts";
import { Rescuer } from "./clients/operators/rescuer.ts";
import { RuleSetter } from "./clients/operators/rule_setter.ts";
import { shareClients } from "./clients/shares/share_clients.ts";
import { streamClients } from "./clients/streams/stream_clients.ts";
import { CommittedConsumer } from "./clients/transactions/committed_consumer.ts";
import { TxnLoop } from "./clients/transactions/txn_loop.ts";
import { TxnProducer } from "./clients/transactions/txn_producer.ts";
import { checkTransactions, type TransactionalTopics } from "./checks/check_transactions.ts";
import { corruptionKinds, type FaultKind, harmlessKinds, latecomers } from "./faults/fault_kinds.ts";
import type { SimCluster } from "./cluster/sim_cluster.ts";
import { type KnownTopic, type TopicKind, TRANSACTIONAL } from "./model/topic_catalog.ts";
import { Transactions } from "./model/transactions.ts";
import { drawTopicConfigs } from "./cluster/node_config.ts";
import type { SimNode } from "./cluster/sim_node.ts";
import type { World } from "./world.ts";

const MAX_ATTEMPTS = 20;
const CLIENT_HOSTS = ["10.0.1.1", "10.0.1.2"];
/** How long after the last fault nodes may still respond with stale data, in virtual microseconds. */
const SETTLING_US = 15e6;

/**
 * The clients of a run: all kinds, only those that write and read in transactions, all kinds with groups of the
 * consumer protocol (KIP-848) or with streams groups (KIP-1071), only a stream application and those around it, only a
 * share group, or only programs that use `sluice/client`.
 */
export const clientChoices = [
  "all",
  "transactions",
  "consumers",
  "streams-groups",
  "streams",
  "shares",
  "library",
] as const;
export type ClientChoice = (typeof clientChoices)[number];

/** The choices that bring all their clients themselves. */
const OWN_CLIENTS = { streams: streamClients, shares: shareClients, library: libraryClients };

const GROUP_PROTOCOLS: Partial<Record<ClientChoice, "consumer" | "streams">> = {
  "consumers": "consumer",
  "streams-groups": "streams",
};

export class Workload {
  readonly #world: World;
  readonly #prng: Prng;
  readonly context: ClientContext;
  readonly #platforms: readonly ClientOptions["platform"][];
  readonly #admin: Admin;
  readonly #clients: Client[] = [];
  #topics: readonly KnownTopic[] = [];
  readonly #choice: ClientChoice;
  readonly #hasRules: boolean;
  /** Whether a topic must drop its tombstones soon, so that an absent replica misses them. */
  readonly #needsTombstones: boolean;
  #transactional: TransactionalTopics | null = null;
  #clientCount = 0;

  constructor(
    world: World,
    cluster: SimCluster,
    prng: Prng,
    { kinds, clients = "all", hasRules = false }: {
      readonly kinds: readonly FaultKind[];
      readonly clients?: ClientChoice | undefined;
      readonly hasRules?: boolean | undefined;
    },
  ) {
    this.#choice = clients;
    this.#hasRules = hasRules;
    this.#needsTombstones = kinds.includes("long-absence");
    this.#world = world;
    this.#prng = prng;
    const context = this.context = new ClientContext(world, cluster);
    const isAlone = cluster.plan.nodes.length === 1;
    if (!isAlone) {
      context.topics.inTouchUs = Infinity;
      context.pace = prng.pick([1, 2, 6]);
    }
    context.reusesNames = isAlone || !kinds.some((kind) => latecomers.has(kind));
    context.movesByPlan = kinds.every((kind) => harmlessKinds.has(kind));
    // A move could remove a replica whose copy is needed by another replica that does not know of its corruption yet.
    context.movesReplicas = !kinds.some((kind) => corruptionKinds.includes(kind));
    context.topics.mayComeBack = !context.reusesNames;
    this.#platforms = CLIENT_HOSTS.map((each) => world.addMachine(each).boot().platform);
    this.#admin = new Admin(this.clientOptions("admin"));
  }

  /** The options of a new client. */
  clientOptions(name: string): ClientOptions {
    // Round-robin, so that the members of a group are not all paused at the same time.
    const platform = this.#platforms[this.#clientCount++ % this.#platforms.length]!;
    return { name, context: this.context, platform, prng: this.#prng.fork() };
  }

  /** Creates the topics that are there all the time. */
  async createTopics(): Promise<void> {
    const { plan } = this.context.cluster;
    const compacts = this.#prng.chance(0.4) || this.#needsTombstones;
    const topics: KnownTopic[] = [];
    for (const name of ["durable", "plain"]) {
      const isCompacted = compacts && name === "plain";
      const dropsTombstones = isCompacted && (this.#prng.chance(0.5) || this.#needsTombstones);
      // In a topic with followers, records may expire while the followers are gone.
      const expires = name === "plain" && !compacts && plan.nodes.length > 1 && this.#prng.chance(0.5);
      const isTiered = this.context.drawTiered(this.#prng, isCompacted);
      const kind = { expires, compacts: isCompacted, dropsTombstones, isTiered, flushes: name === "durable" };
      const drawPartitions = () => plan.nodes.length === 1 ? 2 : 1 + this.#prng.below(4);
      topics.push(...await this.#createTopic(name, kind, drawPartitions));
    }
    this.#topics = topics;
    // Promises about transactions need a coordinator that loses no decision.
    // Those about jobs need only dead letters that are not lost.
    const flushes = plan.flushes || (this.#choice === "shares" && !this.context.isDurable(plan));
    const isDurable = this.context.isDurable({ ...plan, flushes });
    if (isDurable && (this.#isAboutTransactions || this.#prng.chance(0.4))) {
      await this.#createTransactional(flushes);
    }
  }

  /** Creates a topic with the default replication. It may begin with fewer replicas than the plan has. */
  async #createTopic(
    name: string,
    options: TopicKind & { readonly flushes: boolean },
    drawPartitions: () => number,
  ): Promise<KnownTopic[]> {
    const { replicationFactor, minInSync } = this.context.cluster.plan;
    const kind = { ...options, replicationFactor, minInSync };
    const { "min.insync.replicas": _, ...configs } = drawTopicConfigs(this.#prng, kind);
    const partitions = drawPartitions();
    // Each attempt goes to a random node, and only one of them may be there yet.
    for (let attempt = 0; attempt < MAX_ATTEMPTS * this.context.cluster.nodes.length; attempt++) {
      const topic = await this.#admin.create({ name, ...kind, partitions, configs, usesDefaults: true });
      if (topic !== null) return [topic];
    }
    this.#world.findings.report("topics are created", name);
    return [];
  }

  /** Whether nobody else uses the cluster. */
  get #isAboutTransactions(): boolean {
    return this.#choice === "transactions" || this.#choice in OWN_CLIENTS;
  }

  async #createTransactional(flushes: boolean): Promise<void> {
    const isTiered = this.context.drawTiered(this.#prng, false);
    const kind = { flushes, expires: false, compacts: false, dropsTombstones: false, isTiered };
    const drawPartitions = () => 1 + this.#prng.below(3);
    const [from] = await this.#createTopic(`${TRANSACTIONAL}from`, kind, drawPartitions);
    const [to] = await this.#createTopic(`${TRANSACTIONAL}to`, kind, drawPartitions);
    if (from === undefined || to === undefined) return;
    if (this.#choice in OWN_CLIENTS) {
      const clientsOf = OWN_CLIENTS[this.#choice as keyof typeof OWN_CLIENTS];
      this.#clients.push(...await clientsOf((name) => this.clientOptions(name), { from, to }));
    } else this.#transactional = { from, to, transactions: new Transactions(this.#world.findings) };
  }

  #beginTransactions({ from, to, transactions }: TransactionalTopics): void {
    for (const number of this.#prng.chance(0.5) ? [1, 2, 3] : [1, 2]) {
      this.#clients.push(new TxnProducer(this.clientOptions(`txn-producer-${number}`), from, transactions));
    }
    for (let partition = 0; partition < from.partitions; partition++) {
      const plan = { from, partition, to, transactions };
      this.#clients.push(new TxnLoop(this.clientOptions(`txn-loop-${partition}`), plan));
    }
    for (const topic of [from, to]) {
      const options = this.clientOptions(`committed-${topic.name}`);
      this.#clients.push(new CommittedConsumer(options, topic, transactions));
    }
  }

  /** Checks the records written in transactions against all known facts about those transactions. */
  async checkTransactions(): Promise<void> {
    if (this.#transactional === null) return;
    await checkTransactions(this.clientOptions("txn-checker"), this.#transactional);
  }

  /** Lets everybody begin. */
  begin(): void {
    if (!this.#isAboutTransactions) this.#beginUsual();
    if (this.#transactional !== null) this.#beginTransactions(this.#transactional);
    if (this.#hasRules) this.#clients.push(new RuleSetter(this.clientOptions("rule-setter")));
    for (const client of this.#clients) this.#world.spawn(client.name, () => client.run());
  }

  #beginUsual(): void {
    for (const topic of this.#topics) {
      this.#clients.push(new PlainProducer(this.clientOptions(`plain-${topic.name}`), () => topic));
      for (let partition = 0; partition < topic.partitions; partition++) {
        const options = this.clientOptions(`idempotent-${topic.name}-${partition}`);
        this.#clients.push(new IdempotentProducer(options, topic, partition));
      }
      this.#clients.push(new TailingConsumer(this.clientOptions(`tail-${topic.name}`), topic));
      for (const number of this.#prng.chance(0.4) ? [1, 2, 3] : [1, 2]) {
        const options = this.clientOptions(`member-${topic.name}-${number}`);
        const protocol = GROUP_PROTOCOLS[this.#choice] ?? "classic" as const;
        const place = { topic, isMortal: number === 3, protocol };
        this.#clients.push(new GroupMember(options, `group-${topic.name}`, place));
      }
    }
    const wanderer = this.clientOptions("wanderer");
    const present = () => this.context.topics.present();
    this.#clients.push(new PlainProducer(wanderer, () => wanderer.prng.pick(present())), this.#admin);
    const { plan } = this.context.cluster;
    if (plan.nodes.length > 1) {
      this.#clients.push(new Balancer(this.clientOptions("balancer")));
      this.#clients.push(new Rescuer(this.clientOptions("rescuer")));
    }
    this.#clients.push(new OffsetKeeper(this.clientOptions("keeper")));
    if (plan.hasLogins) this.#clients.push(new Outsider(this.clientOptions("outsider")));
  }

  /** Removes a node from the cluster. The returned function tells whether the removal is done or was given up. */
  takeOut(node: SimNode): () => boolean {
    let isDone = false;
    const leaving = new Leaving(this.clientOptions("leaving"), node);
    this.#world.spawn("leaving", () => leaving.run().then(() => void (isDone = true)));
    return () => isDone;
  }

  /** There are no faults any more. */
  onCalm(): void {
    this.context.isOver = true;
  }

  /** All corruption from the faults is repaired. */
  onHealed(): void {
    const { nowUs } = this.#world.scheduler;
    const { topics, cluster } = this.context;
    this.context.phase = "healed";
    this.context.healedUs = nowUs;
    if (cluster.plan.nodes.length > 1) topics.inTouchUs = nowUs + SETTLING_US;
  }

  /** A node is gone for a while: all clients must make progress without it, though perhaps not at once. */
  onShorthanded(): void {
    this.context.healedUs = Infinity;
    this.context.topics.inTouchUs = Infinity;
    this.context.round++;
  }

  enter(phase: Phase): void {
    this.context.phase = phase;
  }

  /** The clients that have not finished this phase yet. */
  readonly unsettled = (): string[] => [
    ...this.#clients.filter((client) => !client.isSettled).map(({ name }) => name),
    ...this.#topics.flatMap((topic) => this.#unread(topic)),
  ];

  /** The partitions that no member of their topic's group reads. */
  #unread(topic: KnownTopic): string[] {
    if (this.#isAboutTransactions) return [];
    const members = this.#clients.filter((client) => client instanceof GroupMember);
    const read = new Set(members.flatMap((member) => member.readsFrom(topic)));
    const partitions = Array.from({ length: topic.partitions }, (_, index) => index);
    return partitions.filter((index) => !read.has(index)).map((index) => `readers of ${topic.name}-${index}`);
  }

  /** Asks for all topics once. */
  async look(): Promise<void> {
    await this.#admin.look();
  }
}
