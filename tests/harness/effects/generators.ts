/** For each change operation, a function that gives a cluster a random state, and returns a random input. */

import { removeNode } from "../../../src/client/admin/brokers.ts";
import { deleteTopics } from "../../../src/client/admin/topics.ts";
import { setThrottle } from "../../../src/client/admin/moves/throttle.ts";
import { deployment, pause, storeApplications } from "../../../src/client/stream_applications.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { updateFeatures } from "../../../src/common/protocol/messages/57_update_features.ts";
import { operations } from "../../../src/tools/admin/operations.ts";
import { bootstrapOf } from "../broker.ts";
import { flipBit, segmentsIn, SMALL_SEGMENTS, tenFrom } from "../corruption.ts";
import { until } from "../eventually.ts";
import { openTransaction } from "../open_transaction.ts";
import { check, produceTo } from "../requests.ts";
import { observe } from "./observation.ts";
import type { EffectKind } from "./oracle.ts";
import { type Dice, DOWN, type Group, type World } from "./world.ts";

export interface Setting {
  readonly world: World;
  readonly dice: Dice;
  /** Another cluster, as the source of mirrors. */
  readonly other: World;
  /** The effects that no case of this operation has shown yet. A generator may favor the states that lead to them. */
  readonly unseen: ReadonlySet<string>;
  /** Registers what undoes a part of the state, unless that is a topic, a group or a setting. */
  readonly afterwards: (undo: () => Promise<unknown>) => void;
}

export interface Generator {
  readonly input: (setting: Setting) => object | Promise<object>;
  /** The effects that must each happen in at least one case. */
  readonly shows?: readonly EffectKind[];
  /** The effects that the change implies, and that its plan does not count. */
  readonly implied?: readonly EffectKind[];
  /** Whether it runs on a single test broker, which keeps no deleted topics. */
  readonly needsTestBroker?: true;
  /** Whether the operation needs an authenticated user. */
  readonly needsLogin?: true;
  /** Makes the cluster do now what it would do later as a result of the change. */
  readonly hasten?: (world: World, input: { topic: string }) => Promise<unknown>;
}

/** Runs an operation to prepare a state. */
export function run(world: World, name: string, input: object) {
  const operation = operations.find((one) => one.name === name)!;
  return operation.run(world.cluster, parsed(operation.input, input));
}

/** Validates an input as REST does. */
export function parsed(
  fields: Record<string, { read(value: unknown): unknown }>,
  input: object,
): Record<string, unknown> {
  const given = Object.entries(input).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([name, value]) => [name, fields[name]!.read(value)]));
}

const placeOf = ({ topic, partition }: { topic: string; partition: number }) => ({ topic, partition });
const position = (dice: Dice) => dice.pick("earliest", "latest", `-${dice.int(1, 5)}`, `${dice.int(0, 8)}`);

/** A consumer group or a queue. A queue may have a worker or redriven jobs, and its topic may be trimmed. */
async function anyGroup({ world, dice, unseen }: Setting): Promise<Group & { readonly isQueue: boolean }> {
  const [ofRecords, ofJobs] = ["records-", "jobs-"].map((start) =>
    [...unseen].some((one) => one.startsWith(start))
  );
  if (ofRecords === ofJobs ? dice.oneIn(2) : ofRecords) {
    const hasStore = unseen.has("records-counted-twice") || dice.oneIn(4);
    return { ...await world.consumerGroup(dice, { hasStore }), isQueue: false };
  }
  const queue = await world.queue(dice);
  const [place] = queue.places;
  if (queue.dead.length > 0 && (unseen.has("jobs-dead-again") || dice.oneIn(3))) {
    await run(world, "redriveGroup", { group: queue.group });
  }
  if (dice.oneIn(5)) await world.trim(place!, dice.int(1, place!.end));
  if (dice.oneIn(8)) await world.worker(queue);
  return { ...queue, isQueue: true };
}

async function deletedTopic(setting: Setting) {
  const { topic } = await anyGroup(setting);
  await observe(setting.world);
  await run(setting.world, "deleteTopic", { topic });
  return topic;
}

const TOPICS: Record<string, Generator> = {
  createTopic: {
    input: ({ world, dice }) => ({
      topic: world.name("topic"),
      partitions: dice.int(1, 3),
      replicationFactor: dice.pick(1, 2, 3, 9),
      configs: dice.pick({}, { "retention.ms": -1 }),
    }),
  },
  createTopics: {
    input: async ({ world, dice }) => ({
      topics: dice.some([world.name("topic"), world.name("topic"), (await world.topic(dice)).topic]),
      replicationFactor: dice.int(1, 2),
    }),
  },
  cloneTopic: {
    input: async (setting) => ({ topic: (await anyGroup(setting)).topic, to: setting.world.name("topic") }),
  },
  alterTopic: {
    shows: ["reassignments-started"],
    input: async ({ world, dice }) => ({
      topic: (await world.topic(dice)).topic,
      ...dice.pick<object>(
        { partitions: dice.int(1, 4) },
        { replicationFactor: dice.int(1, 3) },
        { replicationFactor: 3 },
      ),
      configs: dice.pick(undefined, { "max.message.bytes": 500_000 }),
      force: dice.oneIn(2),
    }),
  },
  deleteTopic: {
    shows: ["bytes-kept"],
    input: async (setting) => ({ topic: (await anyGroup(setting)).topic }),
  },
  deleteTopics: {
    shows: ["bytes-freed"],
    input: async ({ world, dice }) => ({
      topics: [
        ...dice.some([(await world.consumerGroup(dice)).topic, (await world.topic(dice)).topic]),
        ...dice.oneIn(4) ? ["unknown"] : [],
      ],
      purge: !dice.oneIn(4),
    }),
  },
  purgeDeletedTopic: {
    shows: ["bytes-freed"],
    input: async (setting) => ({ topic: await deletedTopic(setting) }),
  },
  undeleteTopic: {
    input: async (setting) => ({
      topic: await deletedTopic(setting),
      as: setting.dice.pick(undefined, setting.world.name("topic")),
      force: setting.dice.oneIn(2),
    }),
  },
  trimTopic: {
    shows: ["records-deleted", "bytes-freed"],
    async input(setting) {
      const { topic, places } = await anyGroup(setting);
      const partitions = setting.dice.some(places).map(({ partition }) => partition);
      return { topic, partitions, before: setting.dice.pick("latest", position(setting.dice)) };
    },
  },
  acceptLoss: {
    needsTestBroker: true,
    shows: ["records-deleted"],
    async input({ world, dice }) {
      const { topic } = await world.topic(dice, { replicas: [[1]], isEmpty: true, configs: SMALL_SEGMENTS });
      for (let from = 0; from < 40; from += 10) await produceTo(world.wire, { topic }, tenFrom(from));
      const directory = world.node(1).directories.find((one) =>
        [...Deno.readDirSync(one)].some(({ name }) => name === `${topic}-0`)
      );
      flipBit(segmentsIn(`${directory}/${topic}-0`)[0]!, dice.int(0, 2));
      await until(async () => (await observe(world)).corruptOffsets > 0, "a report of the corruption");
      return { partitions: [{ topic, partition: 0 }] };
    },
  },
  alterTopicConfigs: {
    needsTestBroker: true,
    shows: ["bytes-freed"],
    implied: ["records-deleted"],
    hasten: (world, { topic }) => run(world, "cleanTopic", { topic }),
    async input({ world, dice }) {
      const { topic } = await world.topic(dice, { replicas: [[1]], isEmpty: true, configs: SMALL_SEGMENTS });
      for (let from = 0; from < 80; from += 10) await produceTo(world.wire, { topic }, tenFrom(from));
      return { topic, configs: dice.pick<object>({ "retention.bytes": dice.int(1, 1_500) }, SMALL_SEGMENTS) };
    },
  },
};

const anyJob: Generator["input"] = async ({ world, dice }) => {
  const { group, delayed, places: [place] } = await world.queue(dice);
  return { group, ...placeOf(place!), offset: dice.pick(...delayed, dice.int(0, place!.end - 1)) };
};

const GROUPS: Record<string, Generator> = {
  resetGroup: {
    shows: [
      "records-read-again",
      "records-skipped",
      "records-counted-twice",
      "jobs-run-again",
      "jobs-skipped",
      "jobs-restarted",
    ],
    async input(setting) {
      const { dice, world } = setting;
      const { group, topic, places } = await anyGroup(setting);
      const offsets = dice.some(places).map((one) => ({ ...placeOf(one), offset: dice.int(0, one.end + 1) }));
      return {
        group: dice.oneIn(8) ? world.name("group") : group,
        force: !dice.oneIn(4),
        ...dice.pick<object>(
          { to: position(dice) },
          { to: position(dice), topics: [{ topic }] },
          { shift: dice.int(-3, 3) },
          { offsets },
        ),
      };
    },
  },
  importOffsets: {
    shows: ["records-skipped", "jobs-run-again"],
    async input(setting) {
      const { dice } = setting;
      const { group, places, isQueue } = await anyGroup(setting);
      const offsets = dice.some(places).map((one) => ({
        group,
        ...placeOf(one),
        offset: dice.int(0, one.end + 1),
        metadata: dice.pick("", "note"),
        ...isQueue && { type: "share" },
      }));
      return { offsets, force: !dice.oneIn(4) };
    },
  },
  cloneGroup: {
    input: async (setting) => ({ group: (await anyGroup(setting)).group, to: setting.world.name("group") }),
  },
  deleteGroup: {
    shows: ["records-read-again", "records-skipped", "jobs-run-again", "jobs-skipped", "jobs-dead-again"],
    input: async (setting) => ({ group: (await anyGroup(setting)).group, force: setting.dice.oneIn(2) }),
  },
  deleteGroupOffsets: {
    async input(setting) {
      const { group, topic } = await anyGroup(setting);
      return {
        group,
        topic,
        partitions: setting.dice.pick(undefined, undefined, [0]),
        force: setting.dice.oneIn(2),
      };
    },
  },
  removeGroupMembers: {
    async input({ world, dice }) {
      const queue = await world.queue(dice);
      const members = [await world.worker(queue), await world.worker(queue)];
      return { group: queue.group, ...dice.pick<object>({ all: true }, { members: dice.some(members) }) };
    },
  },
  redriveGroup: {
    shows: ["jobs-redriven"],
    async input({ world, dice }) {
      const { group, topic, dead } = await world.queue(dice);
      if (dice.oneIn(3)) await run(world, "redriveGroup", { group, limit: 1 });
      const job = dead.length === 0 ? undefined : dice.some(dead).map((offset) => `${topic}-0@${offset}`);
      return {
        group,
        ...dice.pick<object>({}, { job }, { limit: 1 }, { from: dice.pick("earliest", "latest") }),
      };
    },
  },
  cancelJob: { shows: ["jobs-cancelled"], input: anyJob },
  runJobNow: { shows: ["jobs-made-due"], input: anyJob },
  alterGroupConfigs: {
    input: async ({ world, dice }) => ({
      group: (await world.queue(dice)).group,
      configs: dice.pick<object>(
        { "share.auto.offset.reset": dice.pick("earliest", "latest", null) },
        { "share.delivery.count.limit": 4 },
      ),
    }),
  },
};

/** A topic with a replica of each partition on broker 2 or 3, which is returned too. */
async function topicOnBroker({ world, dice }: Setting) {
  const broker = dice.int(2, 3);
  const others = dice.pick<number[]>([], [1], [5 - broker]);
  const replicas = Array.from(
    { length: dice.int(1, 2) },
    () => dice.pick([broker, ...others], [...others, broker]),
  );
  return { broker, others, replicas, ...await world.topic(dice, { replicas }) };
}

/** A list of replicas for each partition that differs from its present one. */
async function moves(setting: Setting) {
  const { places, replicas } = await topicOnBroker(setting);
  return setting.dice.some(places).map((place) => {
    const to = setting.dice.some([1, 2, 3]);
    const isSame = to.join() === replicas[place.partition]!.join();
    return { ...placeOf(place), to: isSame || setting.dice.oneIn(4) ? [to[0]!, DOWN] : to };
  });
}

async function throttledTopic({ world, dice }: Setting): Promise<string> {
  const { topic } = await world.topic(dice, { replicas: [[1]] });
  await setThrottle(world.cluster, [{ topic, partition: 0, sources: [1], adding: [2] }], 1_000_000);
  return topic;
}

const votes = (world: World, node: number) => world.node(1).voters().some(({ id }) => id === node);

function voter({ world, dice, afterwards }: Setting) {
  const node = dice.int(2, 3);
  afterwards(async () => votes(world, node) && await run(world, "removeVoter", { node }));
  const { host, port } = world.node(node).node.controllerAddress!;
  return { node, address: { host, port } };
}

const LOSSES = ["partitions-emptied", "partitions-truncated", "partitions-offline"] as const;

const CLUSTER: Record<string, Generator> = {
  reassignPartitions: {
    shows: ["reassignments-started"],
    input: async (setting) => ({
      partitions: (await moves(setting)).map(({ to, ...place }) => ({ ...place, replicas: to })),
      throttle: setting.dice.pick(undefined, 100_000_000),
      force: !setting.dice.oneIn(4),
    }),
  },
  rebalance: {
    shows: ["reassignments-started"],
    input: async (setting) => ({
      ...setting.dice.pick<object>({ moves: await moves(setting) }, { maxMoves: 2 }),
      force: !setting.dice.oneIn(4),
    }),
  },
  cancelReassignments: {
    shows: ["reassignments-cancelled"],
    async input(setting) {
      const { places, others } = await topicOnBroker(setting);
      for (const place of setting.dice.some(places)) await setting.world.holdMove(place, others);
      return { partitions: setting.dice.pick(undefined, setting.dice.some(places).map(placeOf)) };
    },
  },
  drainBroker: {
    shows: ["broker-cordoned", "reassignments-started"],
    async input(setting) {
      const { broker } = await topicOnBroker(setting);
      if (setting.dice.oneIn(3)) await setting.world.topic(setting.dice, { replicas: [[1, 2, 3]] });
      return { broker, fewerReplicas: setting.dice.oneIn(2) };
    },
  },
  cancelDrain: {
    shows: ["broker-uncordoned", "reassignments-cancelled", "reassignments-started"],
    async input(setting) {
      const { world, dice } = setting;
      const { broker, places, others } = await topicOnBroker(setting);
      for (const place of places) if (dice.oneIn(2)) await world.holdMove(place, others);
      if (!dice.oneIn(4)) await world.configure({ broker }, { "cordoned.log.dirs": "*" });
      return { broker, moveBack: dice.oneIn(2) };
    },
  },
  removeNode: {
    shows: ["broker-cordoned", ...LOSSES],
    async input(setting) {
      const { world, dice, unseen, afterwards } = setting;
      const fate = [...unseen].find((one) => one !== "a change") ??
        dice.pick("broker-cordoned", "replicated", "unused", ...LOSSES);
      if (fate === "broker-cordoned") return { node: (await topicOnBroker(setting)).broker };
      const node = await world.addNode();
      const partner = fate === "partitions-truncated" || fate === "partitions-offline"
        ? [await world.addNode()]
        : [];
      const replicas = [fate === "unused" ? [1] : fate === "replicated" ? [1, node] : [node, ...partner]];
      const { topic } = await world.topic(dice, { replicas });
      await observe(world);
      afterwards(async () => {
        await deleteTopics(world.cluster, [topic]);
        for (const id of [node, ...partner]) {
          if (world.nodes.has(id)) await world.stopNode(id);
          const { errorCode } = await removeNode(world.cluster, id);
          if (errorCode !== ErrorCode.BROKER_ID_NOT_REGISTERED) check("remove", errorCode);
        }
      });
      for (const id of [...partner, node]) await world.stopNode(id);
      if (fate === "partitions-truncated") await world.addNode(partner[0]);
      return { node, acceptLoss: !dice.oneIn(5) };
    },
  },
  readmitNode: {
    async input(setting) {
      const node = await setting.world.addNode();
      await setting.world.stopNode(node);
      check("remove", (await removeNode(setting.world.cluster, node)).errorCode);
      return { node };
    },
  },
  addVoter: { input: voter },
  removeVoter: {
    async input(setting) {
      const { node, address } = voter(setting);
      if (!setting.dice.oneIn(4)) await run(setting.world, "addVoter", { node, address });
      return { node };
    },
  },
  electLeaders: {
    async input({ world, dice }) {
      const { places } = await world.topic(dice, { replicas: [[2, 3], [3, 1]] });
      const partitions = dice.some(places).map((one) => ({
        ...placeOf(one),
        replicas: one.partition === 0 ? [3, 2] : [1, 3],
      }));
      await run(world, "reassignPartitions", { partitions });
      return { type: "preferred", partitions: dice.pick(undefined, dice.some(places).map(placeOf)) };
    },
  },
  moveBetweenDisks: {
    async input(setting) {
      const { broker: brokerId, places } = await topicOnBroker(setting);
      const { directories } = setting.world.node(brokerId);
      return {
        moves: places.map((one) => ({
          ...placeOf(one),
          brokerId,
          directory: setting.dice.pick(...directories),
        })),
      };
    },
  },
  removeThrottles: {
    input: async (setting) => ({ topics: setting.dice.pick(undefined, [await throttledTopic(setting)]) }),
  },
  removeLeftoverThrottles: {
    async input(setting) {
      const topic = await throttledTopic(setting);
      if (setting.dice.oneIn(3)) await setting.world.holdMove({ topic, partition: 0 });
      return {};
    },
  },
  upgradeFeatures: {
    async input({ world, dice }) {
      const feature = "streams.version";
      const featureUpdates = [{ feature, maxVersionLevel: 0, upgradeType: 2 }];
      const { errorCode, errorMessage } = await world.wire.send(updateFeatures, 1, {
        timeoutMs: 30_000,
        featureUpdates,
      });
      check("downgrade", errorCode, errorMessage);
      return { levels: dice.pick(undefined, [feature], [`${feature}=0`]) };
    },
  },
  setLogLevel: {
    input: ({ dice }) => ({
      level: dice.pick("info", "warning", "error"),
      broker: dice.pick(undefined, 1, 2),
    }),
  },
  alterBrokerConfigs: {
    shows: ["broker-cordoned", "broker-uncordoned"],
    async input({ world, dice }) {
      const broker = dice.int(2, 3);
      if (dice.oneIn(2)) await world.configure({ broker }, { "cordoned.log.dirs": "*", "log.roll.ms": 1e8 });
      return {
        broker,
        configs: Object.fromEntries(
          dice.some([
            ["cordoned.log.dirs", dice.pick("*", null)],
            ["log.roll.ms", dice.pick(1e8, 2e8, null)],
          ]),
        ),
      };
    },
  },
  alterClusterConfigs: {
    async input({ world, dice }) {
      if (dice.oneIn(2)) await world.configure({ broker: "" }, { "log.roll.ms": 1e8 });
      return { configs: { "log.roll.ms": dice.pick(1e8, 2e8, null) } };
    },
  },
  subscribeToClients: {
    input: ({ world, dice }) => ({ name: world.name("metrics"), intervalMs: dice.int(1, 9) * 1_000 }),
  },
  unsubscribeFromClients: { input: existing("subscribeToClients", "name", () => ({})) },
};

/** Returns the input of an operation on a resource that `creation` has made, or sometimes has not. */
function existing(
  creation: string,
  field: string,
  created: (setting: Setting) => object,
  more: (setting: Setting) => object = () => ({}),
): Generator["input"] {
  return async (setting) => {
    const named = { [field]: setting.world.name(field) };
    if (!setting.dice.oneIn(5)) await run(setting.world, creation, { ...named, ...created(setting) });
    return { ...named, ...more(setting) };
  };
}

const password = ({ world }: Setting) => ({ password: world.name("password") });
const rules = ({ dice }: Setting) => ({
  operations: dice.some(["read", "write"]),
  resources: dice.some(["topic:a", "topic:b*"]),
});
const LIMITS = ["producer_byte_rate", "consumer_byte_rate"];
const limits = ({ dice }: Setting) => ({
  limits: Object.fromEntries(dice.some(LIMITS).map((name) => [name, dice.int(1, 2) * 1e6])),
});

const ACCESS: Record<string, Generator> = {
  createUser: { input: (setting) => ({ user: setting.world.name("user"), ...password(setting) }) },
  setPassword: { input: existing("createUser", "user", password, password) },
  deleteUser: { input: existing("createUser", "user", password) },
  createDelegationToken: {
    needsTestBroker: true,
    needsLogin: true,
    input: ({ dice }) => ({ owner: dice.pick("User:admin", "User:ann") }),
  },
  addAcls: { input: existing("addAcls", "user", rules, rules) },
  removeAcls: { input: existing("addAcls", "user", rules, rules) },
  setQuota: { input: existing("setQuota", "user", limits, limits) },
  removeQuota: {
    input: existing(
      "setQuota",
      "user",
      limits,
      ({ dice }) => ({ names: dice.pick(undefined, dice.some(LIMITS)) }),
    ),
  },
};

async function application({ world, dice }: Setting) {
  const program = world.name("application");
  await storeApplications(world.cluster, [...deployment(program, "", {}), pause(program, dice.oneIn(2))]);
  return { program };
}

/** A mirror without topics. One with topics changes them whenever its source does, whatever the plans say. */
const newMirror = ({ other }: Setting) => ({ source: bootstrapOf(other.node(1).address), topics: ["none"] });

const mirror = (more: (dice: Dice) => object = () => ({})): Generator => ({
  async input(setting) {
    const { world, dice, afterwards } = setting;
    const named = { mirror: world.name("mirror") };
    await run(world, "createMirror", { ...named, ...newMirror(setting) });
    afterwards(async () =>
      (await observe(world)).resources.has(`mirror ${named.mirror}`) &&
      await run(world, "deleteMirror", { ...named, force: true })
    );
    if (dice.oneIn(2)) await run(world, "pauseMirror", named);
    return { ...named, ...more(dice) };
  },
});

const fault = ({ dice }: Setting) => ({
  api: dice.pick("produce", "fetch"),
  clientId: "nobody",
  delayMs: dice.int(1, 9),
});

const SERVICES: Record<string, Generator> = {
  abortTransaction: {
    async input({ world, dice }) {
      const transactionalId = world.name("producer");
      await openTransaction(world.wire, (await world.topic(dice, { replicas: [[1]] })).topic, {
        transactionalId,
      });
      return { transactionalId };
    },
  },
  abortHangingTransactions: {
    async input({ world, dice }) {
      const { topic } = await world.topic(dice, { replicas: [[1]] });
      const transactionalId = dice.oneIn(3) ? world.name("producer") : null;
      await openTransaction(world.wire, topic, { transactionalId, timestamp: Date.now() - 3_600_000 });
      return {};
    },
  },
  pauseProgram: { shows: ["application-paused"], input: application },
  resumeProgram: { shows: ["application-resumed"], input: application },
  removeProgram: { input: application },
  createMirror: {
    input(setting) {
      const mirror = setting.world.name("mirror");
      setting.afterwards(() => run(setting.world, "deleteMirror", { mirror, force: true }));
      return { mirror, ...newMirror(setting) };
    },
  },
  alterMirror: mirror((dice) => ({ rate: dice.int(1, 9) * 1e6 })),
  pauseMirror: mirror(),
  resumeMirror: mirror(),
  promoteMirror: mirror(() => ({ force: true })),
  deleteMirror: mirror((dice) => ({ force: dice.oneIn(2) })),
  addFault: { needsTestBroker: true, input: fault },
  removeFault: {
    needsTestBroker: true,
    input: async (setting) => ({ id: (await run(setting.world, "addFault", fault(setting))).id }),
  },
  clearFaults: {
    needsTestBroker: true,
    async input(setting) {
      for (let left = setting.dice.int(0, 2); left > 0; left--) {
        await run(setting.world, "addFault", fault(setting));
      }
      return {};
    },
  },
  cleanTopic: {
    needsTestBroker: true,
    implied: ["records-deleted", "bytes-freed"],
    async input({ world, dice }) {
      const configs = { "retention.ms": dice.pick(1, -1) };
      return { topic: (await world.topic(dice, { configs })).topic };
    },
  },
  resetCluster: {
    needsTestBroker: true,
    implied: ["records-deleted", "bytes-freed", "jobs-dead-again"],
    async input(setting) {
      await anyGroup(setting);
      return { keepTopics: setting.dice.oneIn(2) };
    },
  },
};

export const GENERATORS: Readonly<Record<string, Generator>> = {
  ...TOPICS,
  ...GROUPS,
  ...CLUSTER,
  ...ACCESS,
  ...SERVICES,
};
