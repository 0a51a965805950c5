/** The operations that create and change topics. */

import { withStateDefaults } from "../../../common/config/changes/state_topics.ts";
import * as client from "../../../client/admin/topics.ts";
import { describeConfigs, topicsWithAutomaticFactor } from "../../../client/admin/configs.ts";
import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { alterReassignments, replicationFactors } from "../../../client/admin/moves/reassignments.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { isCopiedBy, topicTable } from "../../../common/config/table.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { planReplicaCounts } from "../../../common/placement/balance_plan.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { moveOf, moveSteps, type PlannedMove, throttle } from "../cluster/moves.ts";
import { configStep, type WantedConfig, withoutSecrets } from "../configs/step.ts";
import { sentValue, shownValue, withAcceptedForms } from "../configs/values.ts";
import { OperationError } from "../errors.ts";
import { changesOf, configChanges, configValue, MAX_CONFIGS, topicName, topicNames } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { batch, errorsByName, needing, type Plan, planOf, type Result, type Step, step } from "../plan.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  mapOf,
  optional,
  type ShapeOf,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { keptPartitioner } from "./kept_partitioner.ts";
import { expiryWarning, force, guardOwnState } from "./own_state.ts";
import { freshTopic } from "./partitions.ts";
import { endedApplications } from "./readers.ts";

/** The maximum partition count that an operation accepts, so that a typing error cannot harm the cluster. */
const MAX_PARTITIONS = 10_000;

const partitionCount = optional(
  integer({ description: "The number of partitions.", minimum: 1, maximum: MAX_PARTITIONS }),
);
const aliases = { num_partitions: "partitions", numPartitions: "partitions" } as const;

const topicSettings = {
  partitions: partitionCount,
  replicationFactor: optional(
    integer({ description: "The number of replicas.", minimum: 1, maximum: 32_767 }),
  ),
  configs: optional(mapOf(configValue, {
    description: "Configs of the topic under Kafka's names, such as `retention.ms`.",
    maxProperties: MAX_CONFIGS,
  })),
};
type Settings = ShapeOf<typeof topicSettings>;

const createdTopic = struct({ name: string(), partitions: integer(), replicationFactor: integer() });

/** A shorter time without a unit was probably meant as seconds, hours or days. */
const PLAUSIBLE_RETENTION_MS = 1_000;

function shortRetentionWarning({ name, value }: WantedConfig): string[] {
  const isShort = name === "retention.ms" && /^\s*\d+\s*$/.test(value!) &&
    Number(value) < PLAUSIBLE_RETENTION_MS;
  return isShort
    ? [
      `retention.ms=${value} deletes records after ${Number(value)} milliseconds; for days, write ${
        Number(value)
      }d`,
    ]
    : [];
}

/** Plans the creation of topics with the same settings. The output has the topics that were accepted. */
export async function planCreation(
  cluster: Cluster,
  names: readonly string[],
  { partitions, replicationFactor, warning, ...settings }: Omit<Settings, "configs"> & {
    readonly configs: readonly WantedConfig[];
    readonly warning?: string | undefined;
  },
): Promise<Plan<Infer<typeof createdTopic>[]>> {
  if (cluster.controllerId < 0) await cluster.refresh([]);
  const configs = settings.configs.map(({ name, value }) =>
    [name, sentValue(topicTable, name, value!)] as const
  );
  const shown = configs.map((
    [name, value],
    at,
  ) => [name, settings.configs[at]!.isSecret ? "new secret" : shownValue(settings.configs[at]!, value)]);
  const details = [...Object.entries({ partitions, replicationFactor }), ...shown]
    .flatMap(([name, value]) => value === undefined ? [] : `${name}: ${value}`);
  const counts = { partitions: partitions ?? -1, replicationFactor: replicationFactor ?? -1 };
  let accepted: Infer<typeof createdTopic>[] = [];
  const send = async (validateOnly: boolean) => {
    const topics = names.map((name) => ({ name, ...counts, configs: [...withStateDefaults(name, configs)] }));
    const outcomes = await client.createTopics(cluster, topics, { validateOnly });
    accepted = outcomes.filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      .map(({ name, partitions, replicationFactor }) => ({ name, partitions, replicationFactor }));
    return errorsByName(
      names,
      outcomes.map((one) =>
        withoutSecrets(withAcceptedForms(one, topicTable, settings.configs), settings.configs)
      ),
      (name) => `create topic "${name}"`,
    );
  };
  const changes = names.map((name): Change => {
    const text = [
      warning ?? [],
      ...settings.configs.map(shortRetentionWarning),
      expiryWarning(name, withStateDefaults(name, configs)) ?? [],
    ].flat().join(
      "; ",
    );
    return { action: "create", kind: "topic", name, details, ...text !== "" && { warning: text } };
  });
  return {
    steps: batch(changes, () => send(false), {
      check: () => send(true),
      isIndependent: true,
      idInput: configs,
    }),
    output: () => accepted,
  };
}

async function planOne(
  cluster: Cluster,
  name: string,
  settings: Settings & { readonly warning?: string | undefined },
) {
  const { steps, output } = await planCreation(cluster, [name], {
    ...settings,
    configs: changesOf(settings.configs ?? {}),
  });
  return {
    steps: steps.map((one) => ({ ...one, isIndependent: false })),
    output: async (results: readonly Result[]) => (await output(results))[0]!,
  };
}

export const createTopic = changeOperation({
  name: "createTopic",
  route: "POST /topics/{topic}",
  tag: "Topics",
  summary: "Creates a topic",
  description: "Missing fields get the defaults of the brokers.",
  needs: [TopicPermission.CREATE],
  input: {
    topic: topicName,
    ...topicSettings,
    rackAwareness: optional(
      boolean({ description: "Only true is supported: replicas are always spread over racks." }),
    ),
    validateOnly: withDefault(boolean({ description: "Only check whether it could be created." }), false),
  },
  aliases,
  output: createdTopic,
  creates: true,
  isDryRun: ({ validateOnly }) => validateOnly,
  async plan(cluster, input) {
    if (input.rackAwareness === false) {
      throw new OperationError(
        "invalid",
        "rackAwareness=false is not supported; replicas are always spread over racks",
      );
    }
    return await planOne(cluster, input.topic, input);
  },
});

export const createTopics = changeOperation({
  name: "createTopics",
  tag: "Topics",
  summary: "Creates several topics with the same settings",
  needs: [TopicPermission.CREATE],
  input: { topics: topicNames, ...topicSettings },
  output: list(createdTopic),
  plan: (cluster, input) =>
    planCreation(cluster, input.topics, { ...input, configs: changesOf(input.configs ?? {}) }),
});

export const cloneTopic = changeOperation({
  name: "cloneTopic",
  route: "POST /topics/{topic}/clone",
  tag: "Topics",
  summary: "Creates an empty topic with the partitions, replication factor and configs of another",
  description: "The user also needs permission to create the new topic.",
  needs: [TopicPermission.DESCRIBE, TopicPermission.DESCRIBE_CONFIGS],
  input: {
    topic: topicName,
    to: { ...topicName, json: { ...topicName.json, description: "The name of the new topic." } },
  },
  output: createdTopic,
  creates: true,
  async plan(cluster, { topic, to }) {
    const original = await freshTopic(cluster, topic);
    const { factors, warning } = await replicationFactors(cluster, [original]);
    const own = (await describeConfigs(cluster, { type: ConfigResourceType.TOPIC, name: topic }))
      .filter(({ source, name }) => source === "topic" && isCopiedBy("clone", name));
    const configs = Object.fromEntries(own.map(({ name, value }) => [name, value ?? ""]));
    const isAutomatic = (await topicsWithAutomaticFactor(cluster, [topic])).has(topic);
    const replicationFactor = isAutomatic ? undefined : factors.get(topic)!.at(-1);
    const counts = { partitions: original.partitions.length, replicationFactor };
    return await planOne(cluster, to, { ...counts, configs, warning });
  },
});

/** Plans the step that raises the number of a topic's partitions to `count`. */
export async function growStep(
  cluster: Cluster,
  { topic, count, ...options }: {
    readonly topic: string;
    readonly count: number;
    readonly force?: boolean;
  },
): Promise<Step> {
  // Groups and transactions are mapped to partitions of internal topics by hash, so more partitions would lose them.
  guardOwnState("add partitions to", topic, options);
  await cluster.refresh([topic]);
  const now = cluster.known(topic)?.partitions.length;
  const ended = count > (now ?? Infinity) ? await endedApplications(cluster, topic) : null;
  const change: Change = {
    action: "change",
    kind: "topic",
    name: topic,
    details: [`partitions: ${now ?? "unknown"} -> ${count}`],
    ...ended !== null && { warning: ended, risk: "data" },
  };
  const send = async (validateOnly: boolean) =>
    mustSucceed(
      `cannot change topic "${topic}"`,
      await client.growTopic(cluster, topic, count, { validateOnly }),
    );
  return step(change, () => send(false), () => send(true));
}

export const alterTopic = changeOperation({
  name: "alterTopic",
  route: "PATCH /topics/{topic}",
  tag: "Topics",
  summary: "Changes the configs or the replication factor of a topic, or adds partitions",
  description:
    "Before it adds partitions, it stores the partitioner of the topic's keys in `key.partitioner`. " +
    "A new replication factor starts reassignments, which need `ALTER` and `DESCRIBE` on the cluster; " +
    "the cluster status shows their progress.",
  needs: [TopicPermission.ALTER, TopicPermission.ALTER_CONFIGS],
  input: {
    topic: topicName,
    partitions: partitionCount,
    replicationFactor: topicSettings.replicationFactor,
    throttle,
    configs: optional(configChanges),
    force,
  },
  aliases,
  async plan(cluster, { topic, partitions: count, replicationFactor, throttle, configs: given = {}, force }) {
    const changes = changesOf(given);
    if (changes.length === 0 && count === undefined && replicationFactor === undefined) {
      throw new OperationError(
        "invalid",
        'nothing to change; specify "partitions", "replicationFactor" or "configs"',
      );
    }
    if (throttle !== undefined && replicationFactor === undefined) {
      throw new OperationError("invalid", "a throttle applies only to a change of the replication factor");
    }
    const kept = count === undefined ? [] : await keptPartitioner(cluster, topic, changes);
    const growth = count === undefined ? [] : [await growStep(cluster, { topic, count, force })];
    const configs = [...changes, ...kept];
    const resource = { type: ConfigResourceType.TOPIC, name: topic };
    const { steps: moving, moves } = replicationFactor === undefined
      ? { steps: [], moves: [] }
      : await planReplicationFactors(cluster, new Map([[topic, replicationFactor]]), {
        throttle,
        mayLeaveOneReplica: force,
      });
    const steps = [
      ...configs.length === 0
        ? []
        : [await configStep(cluster, { resource, configs }, { force, action: "change" })],
      // New partitions get as many replicas as the first partition is going to have, so the moves come first.
      ...moving.map((one) => ({ ...one, isIndependent: false })),
      ...growth,
    ];
    const checked = steps.map((one, at) => at > 0 && one.check ? { ...one, isCheckedFirst: true } : one);
    return { ...planOf(...checked), facts: moves };
  },
});

// Plans the reassignments that change the replication factor of topics.

/**
 * Plans the steps that give each topic in `factors` that number of replicas. They start the reassignments, and do not
 * wait for them. Throws if too few brokers can take replicas, or if a new replica would delete records.
 */
export async function planReplicationFactors(
  cluster: Cluster,
  factors: ReadonlyMap<string, number>,
  options: { readonly throttle?: number | undefined; readonly mayLeaveOneReplica?: boolean | undefined } = {},
): Promise<{ readonly steps: Step[]; readonly moves: PlannedMove[] }> {
  const facts = await balanceFacts(cluster);
  // A running reassignment of these topics is replaced.
  const partitions = facts.partitions.map((one) => factors.has(one.topic) ? { ...one, isFixed: false } : one);
  const moves = planReplicaCounts({ ...facts, partitions }, factors).map(moveOf);
  const confirmations: Step[] = [];
  for (const [topic, factor] of factors) {
    const own = partitions.filter((one) => one.topic === topic);
    if (own.length === 0) throw new OperationError("missing", `topic "${topic}" does not exist`);
    const planned = new Map(moves.filter((one) => one.topic === topic).map((one) => [one.partition, one.to]));
    const short = own.map((one) => planned.get(one.index) ?? one.replicas).find(({ length }) =>
      length < factor
    );
    if (short !== undefined) {
      throw new OperationError(
        "conflict",
        `cannot give topic "${topic}" ${factor} replicas: only ${
          counted(short.length, "broker")
        } can hold one`,
        "Add a broker, or start the brokers that are down.",
      );
    }
    if (planned.size === 0) confirmations.push(confirmationStep(cluster, own[0]!));
  }
  const steps = await moveSteps(cluster, moves, options);
  return { steps: [...steps, ...confirmations], moves };
}

/** Assigns a partition the replicas that it has, which tells the controller that a user has named their number. */
function confirmationStep(
  cluster: Cluster,
  { topic, index, replicas }: {
    readonly topic: string;
    readonly index: number;
    readonly replicas: readonly number[];
  },
): Step {
  const details = [`replicationFactor: keep at ${replicas.length}`];
  const change: Change = { action: "change", kind: "topic", name: topic, details };
  const send = async () => {
    const [outcome] = await alterReassignments(cluster, [{ topic, partition: index, replicas }]);
    mustSucceed(`cannot change topic "${topic}"`, outcome!);
  };
  return needing([ClusterPermission.ALTER], step(change, send));
}
