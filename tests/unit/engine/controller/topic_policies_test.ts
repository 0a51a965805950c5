/** Topic policies (`topic.policy.PREFIX`): the controller beside a plain model, and the syntax of the rules. */

import assert from "node:assert/strict";
import { parsePolicy } from "../../../../src/common/config/changes/topic_policy.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { ConfigResourceType } from "../../../../src/common/protocol/config_resources.ts";
import { ZERO_UUID } from "../../../../src/common/core/bytes/uuid.ts";
import { Prng } from "../../../simulator/prng.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../../src/common/protocol/messages/20_delete_topics.ts";
import { alterConfigs } from "../../../../src/common/protocol/messages/33_alter_configs.ts";
import { createPartitions } from "../../../../src/common/protocol/messages/37_create_partitions.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { type Settings, World } from "./world.ts";

type Configs = Record<string, string>;
const { BROKER, TOPIC } = ConfigResourceType;
const { NONE, POLICY_VIOLATION } = ErrorCode;
const DAY = 86_400_000;

async function startWorld(brokers: number, settings: Settings = {}) {
  const world = await World.start(settings);
  for (let id = 1; id <= brokers; id++) await world.addBroker(id);
  return Object.assign(world, { [Symbol.asyncDispose]: () => world.controller.shutdown() });
}

const entriesOf = (configs: Configs) => Object.entries(configs).map(([name, value]) => ({ name, value }));

/** Sets a config, or deletes it. The empty name stands for all brokers, and a number for one. */
async function setConfig(world: World, resourceName: string, name: string, value: string | null) {
  const resourceType = /^\d*$/.test(resourceName) ? BROKER : TOPIC;
  const configs = [{ name, value, configOperation: value === null ? 1 : 0 }];
  const resources = [{ resourceType, resourceName, configs }];
  return (await world.ask(incrementalAlterConfigs, { resources, validateOnly: false })).responses[0]!;
}

async function create(world: World, name: string, replicationFactor = -1) {
  const topics = [{ name, numPartitions: 1, replicationFactor, assignments: [], configs: [] }];
  return (await world.ask(createTopics, { topics })).topics[0]!;
}

async function reassign(world: World, name: string, replicas: number[] | null) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  return (await world.ask(alterPartitionReassignments, { topics })).responses[0]!.partitions[0]!;
}

interface Policy {
  readonly topics: number;
  readonly partitions: number;
  readonly factor: number;
  readonly days: number;
  readonly cleanup: readonly string[];
}

interface Topic {
  readonly partitions: number;
  readonly factor: number;
  readonly configs: Configs;
}

/** Decides each change from the whole state before and after it. */
class Model {
  readonly policies = new Map<string, Policy>();
  topics = new Map<string, Topic>();
  defaultDays = 7;

  /** Applies the change if it is allowed, and returns its error code. */
  change(name: string, after: Topic): number {
    const before = this.topics.get(name);
    const all = new Map(this.topics).set(name, after);
    const retention = (one: Topic) => Number(one.configs["retention.ms"] ?? this.defaultDays * DAY);
    const cleanup = (one: Topic) => one.configs["cleanup.policy"] ?? "delete";
    const alters = (read: (one: Topic) => unknown) => before === undefined || read(before) !== read(after);
    for (const [prefix, policy] of this.policies) {
      if (!name.startsWith(prefix)) continue;
      const under = [...all].filter(([other]) => other.startsWith(prefix)).map(([, one]) => one);
      const partitions = under.reduce((sum, one) => sum + one.partitions, 0);
      const isBroken = (before === undefined && under.length > policy.topics) ||
        (alters((one) => one.partitions) && partitions > policy.partitions) ||
        (after.factor < (before?.factor ?? Infinity) && after.factor < policy.factor) ||
        (alters(retention) && (retention(after) < 2 * DAY || retention(after) > policy.days * DAY)) ||
        (alters(cleanup) && cleanup(after).split(",").some((one) => !policy.cleanup.includes(one)));
      if (isBroken) return POLICY_VIOLATION;
    }
    this.topics = all;
    return NONE;
  }
}

const NAMES = ["a", "a.1", "a.2", "a.b.1", "a.b.2", "ab", "b.a.1", "b.2", "__a", "a.x-changelog"];
const VALUES: Readonly<Record<string, readonly string[]>> = {
  "retention.ms": ["-1", ...[1, 2, 3, 7, 8].map((days) => String(days * DAY))],
  "cleanup.policy": ["delete", "compact", "compact,delete", ""],
  "segment.ms": ["60000", "120000"],
};
const BROKERS = [1, 2, 3];
const DEFAULT_FACTOR = 2;

/** Sends random requests, and compares each result with the model's. `seen` collects the kinds of outcomes. */
async function compareWithModel(seed: number, seen: Set<string>): Promise<void> {
  await using world = await startWorld(BROKERS.length, { "default.replication.factor": DEFAULT_FACTOR });
  const random = new Prng(seed);
  const model = new Model();
  const someConfigs = (): Configs =>
    Object.fromEntries(
      Object.entries(VALUES).filter(() => random.chance(0.4)).map(([name, all]) => [name, random.pick(all)]),
    );
  const someNames = (exists: boolean) =>
    NAMES.filter((name) => model.topics.has(name) === exists && random.chance(0.4));
  const compare = (
    kind: string,
    actual: readonly { readonly errorCode: number }[],
    changes: readonly (readonly [string, Topic])[],
    validateOnly = false,
  ) => {
    const before = model.topics;
    const expected = changes.map(([name, after]) => model.change(name, after));
    const what = Deno.inspect({ seed, kind, changes, actual, before, model }, { depth: 5 });
    assert.deepEqual(actual.map(({ errorCode }) => errorCode), expected, what);
    for (const code of expected) seen.add(`${kind} ${code}`);
    if (validateOnly) model.topics = before;
  };
  const changed = (name: string, change: Partial<Topic>) =>
    [name, { ...model.topics.get(name)!, ...change }] as const;

  const actions = [
    async function setPolicy() {
      const prefix = random.pick(["", "a", "a.", "a.b.", "b.", "__"]);
      const policy = {
        topics: random.below(8),
        partitions: random.below(20),
        factor: random.pick([1, 2, 2, 3]),
        days: random.pick([3, 7, 7]),
        cleanup: random.pick([["delete"], ["delete", "compact"]]),
      };
      const text = `max.topics=${policy.topics}, max.partitions=${policy.partitions}, ` +
        `min.replication.factor=${policy.factor}, retention.ms=2d..${policy.days}d, ` +
        `cleanup.policy=${policy.cleanup.join("|")}`;
      const isRemoved = random.chance(0.5);
      assert.equal(
        (await setConfig(world, "", `topic.policy.${prefix}`, isRemoved ? null : text)).errorCode,
        NONE,
      );
      if (isRemoved) model.policies.delete(prefix);
      else model.policies.set(prefix, policy);
    },
    async function setDefault() {
      model.defaultDays = random.pick([3, 3, 7, 8]);
      await setConfig(world, "", "log.retention.ms", String(model.defaultDays * DAY));
    },
    async function createSome() {
      const changes = someNames(false).map((name) =>
        [name, {
          partitions: 1 + random.below(3),
          factor: random.pick(BROKERS),
          configs: someConfigs(),
        }] as const
      );
      const topics = changes.map(([name, { partitions, factor, configs }]) => {
        const isManual = random.chance(0.3);
        const brokerIds = BROKERS.slice(0, factor);
        return {
          name,
          numPartitions: isManual || partitions === 1 ? -1 : partitions,
          replicationFactor: isManual || factor === DEFAULT_FACTOR ? -1 : factor,
          assignments: Array.from(
            { length: isManual ? partitions : 0 },
            (_, partitionIndex) => ({ partitionIndex, brokerIds }),
          ),
          configs: entriesOf(configs),
        };
      });
      const validateOnly = random.chance(0.2);
      compare(
        "create",
        (await world.ask(createTopics, { topics, validateOnly })).topics,
        changes,
        validateOnly,
      );
    },
    async function grow() {
      const changes = someNames(true).map((name) =>
        changed(name, { partitions: model.topics.get(name)!.partitions + 1 + random.below(2) })
      );
      const topics = changes.map(([name, { partitions }]) => ({
        name,
        count: partitions,
        assignments: null,
      }));
      const validateOnly = random.chance(0.2);
      const { results } = await world.ask(createPartitions, { topics, validateOnly, timeoutMs: 1_000 });
      compare("grow", results, changes, validateOnly);
    },
    async function replaceConfigs() {
      const changes = someNames(true).map((name) => changed(name, { configs: someConfigs() }));
      const resources = changes.map(([resourceName, { configs }]) => ({
        resourceType: TOPIC,
        resourceName,
        configs: entriesOf(configs),
      }));
      const validateOnly = random.chance(0.2);
      const { responses } = await world.ask(alterConfigs, { resources, validateOnly });
      compare("replace", responses, changes, validateOnly);
    },
    async function setOrDeleteConfig() {
      for (const topic of someNames(true)) {
        const name = random.pick(Object.keys(VALUES));
        const value = random.chance(0.5) ? null : random.pick(VALUES[name]!);
        const { [name]: _, ...others } = model.topics.get(topic)!.configs;
        const change = changed(topic, { configs: value === null ? others : { ...others, [name]: value } });
        compare(value === null ? "delete" : "set", [await setConfig(world, topic, name, value)], [change]);
      }
    },
    async function changeFactor() {
      for (const name of someNames(true)) {
        const { factor: before } = model.topics.get(name)!;
        const factor = random.pick(BROKERS);
        // No follower catches up here, so only a lower factor takes effect. A higher one is cancelled again.
        const replicas = [...new Set([...world.partition(name).replicas, ...BROKERS])].slice(0, factor);
        const topics = model.topics;
        compare("reassign", [await reassign(world, name, replicas)], [changed(name, { factor })]);
        if (factor <= before) continue;
        assert.equal((await reassign(world, name, null)).errorCode, NONE);
        model.topics = topics;
      }
    },
    async function remove() {
      const names = someNames(true).slice(0, 1);
      await world.ask(deleteTopics, {
        topics: names.map((name) => ({ name, topicId: ZERO_UUID })),
        timeoutMs: 1_000,
      });
      for (const name of names) model.topics.delete(name);
    },
  ];
  for (let step = 0; step < 120; step++) {
    await random.pick(actions)();
    const stored = [...world.controller.image.topics.byName.values()]
      .map(({ name, partitions }) => [name, partitions.length, partitions[0]!.replicas.length]);
    const expected = [...model.topics].map(([name, { partitions, factor }]) => [name, partitions, factor]);
    assert.deepEqual(stored.sort(), expected.sort(), `seed ${seed}`);
  }
}

Deno.test("the controller accepts exactly the changes of topics that a plain model of the policies accepts", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 30; seed++) await compareWithModel(seed, seen);
  const kinds = ["create", "grow", "replace", "set", "delete", "reassign"];
  assert.deepEqual(
    seen,
    new Set(kinds.flatMap((kind) => [`${kind} ${NONE}`, `${kind} ${POLICY_VIOLATION}`])),
  );
});

Deno.test("a policy checks the automatic replication factor and the automatic min.insync.replicas", async () => {
  await using world = await startWorld(2);
  await setConfig(world, "", "default.replication.automatic", "true");
  await setConfig(world, "", "topic.policy.a.", "min.replication.factor=3");
  await setConfig(world, "", "topic.policy.b.", "min.insync.replicas=2..");
  assert.deepEqual(
    [(await create(world, "a.1")).errorMessage, (await create(world, "b.1")).errorMessage],
    [
      "Topic 'a.1' violates topic.policy.a.: the rule is min.replication.factor=3, and the topic would have 2",
      "Topic 'b.1' violates topic.policy.b.: the rule is min.insync.replicas=2.., and the topic would have the default 1",
    ],
  );
  await world.addBroker(3);
  for (const name of ["a.1", "b.1"]) assert.equal((await create(world, name)).errorCode, NONE);
  assert.equal((await reassign(world, "b.1", [1, 2])).errorCode, POLICY_VIOLATION);
});

Deno.test("a policy with a mistake is refused by name when it is set", async () => {
  await using world = await startWorld(1);
  for (
    const [name, value, expected] of [
      [
        "topic.policy.a.",
        "max.topic=1",
        /^topic.policy.a.: unknown rule max.topic; did you mean max.topics\?/,
      ],
      ["topic.policy.a.", "retension.ms=1d", /did you mean retention.ms\?/],
      ["topic.policy.a.", "max.topics=-1", /max.topics: "-1" is not allowed/],
      ["topic.policy.a.", "max.topics=1,max.topics=2", /max.topics is given twice/],
      ["topic.policy.a.", "cleanup.policy=compact,delete", /"delete" is not a rule/],
      ["topic.policy.a.", "cleanup.policy=compakt", /cleanup.policy: "compakt" is not allowed/],
      ["topic.policy.a.", "retention.ms=7d..1d", /is not a range/],
      ["topic.policy.a.", "retention.ms=", /is not a range/],
      ["topic.policy.a.", "retention.ms=..1MiB", /is not a duration/],
      ["topic.policy.a.*", "max.topics=1", /no topic name can begin with "a.\*"/],
      ["topic.policies.a.", "max.topics=1", /did you mean topic.policy.PREFIX\?/],
      ["topic.policy", "max.topics=1", /did you mean topic.policy.PREFIX\?/],
    ] as const
  ) {
    assert.match((await setConfig(world, "", name, value)).errorMessage ?? "accepted", expected);
  }
  assert.match((await setConfig(world, "1", "topic.policy.a.", "max.topics=1")).errorMessage!, /all brokers/);
});

Deno.test("a rule compares the value that is in effect, and an unlimited retention is above every bound", () => {
  for (
    const [rule, configs, expected] of [
      ["retention.bytes=..1GiB", {}, false],
      ["retention.bytes=..1GiB|-1", {}, true],
      ["retention.ms=1d..", { "retention.ms": "-1" }, true],
      ["local.retention.ms=..1d", { "retention.ms": String(DAY) }, true],
      ["local.retention.ms=..1d", { "retention.ms": String(DAY + 1) }, false],
      ["segment.bytes=1MiB..", { "internal.segment.bytes": "100" }, false],
      ["min.cleanable.dirty.ratio=0.1..0.5", {}, true],
      ["unclean.leader.election.enable=false", { "unclean.leader.election.enable": "TRUE" }, false],
      ["unclean.leader.election.enable=false", {}, true],
    ] as const
  ) {
    const policy = parsePolicy(rule);
    assert(typeof policy !== "string", String(policy));
    const topic = BrokerConfig.of({}).topic(new Map(Object.entries(configs)));
    assert.equal(policy.configs[0]!.allows(topic), expected, `${rule} for ${JSON.stringify(configs)}`);
  }
});

Deno.test("a stored policy that this release cannot parse refuses the topics of its prefix until it is removed", async () => {
  await using world = await startWorld(1);
  const data = { resourceType: BROKER, resourceName: "", name: "topic.policy.a.", value: "max.bytes=1" };
  await world.controller.quorum.append(() => [{ type: "ConfigRecord", data }]);
  assert.match((await create(world, "a.1")).errorMessage!, /the policy is invalid.*unknown rule max.bytes/);
  assert.equal((await create(world, "b.1")).errorCode, NONE);
  assert.equal((await setConfig(world, "", "log.retention.ms", "1000")).errorCode, NONE);
  await setConfig(world, "", data.name, null);
  assert.equal((await create(world, "a.1")).errorCode, NONE);
});
