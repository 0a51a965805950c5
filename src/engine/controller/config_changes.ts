/**
 * The code that AlterConfigs and IncrementalAlterConfigs share: it authorizes the client, checks that resources exist,
 * validates settings, and writes records for changed settings. Computing the new settings is left to each handler.
 *
 * It also builds the records that keep eligible leader replicas (ELR, KIP-966) consistent when `min.insync.replicas`
 * changes, or when UpdateFeatures enables or disables ELR.
 */

import {
  clusterOnlyProblem,
  hasRepeatedKeys,
  isInvalidSubscription,
  type ResourceKind,
  validateBrokerSettings,
  validateClientMetricsSettings,
  validateGroupSettings,
  validateTopicSettings,
} from "../../common/config/changes/alter.ts";
import { isSensitiveBrokerConfig } from "../../common/config/changes/describe.ts";
import { STATE_TOPICS, stateTopicProblem, withStateKept } from "../../common/config/changes/state_topics.ts";
import { policiesProblem } from "../../common/config/changes/topic_policy.ts";
import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { fitsString, MAX_STRING_BYTES } from "../../common/core/bytes/bytes.ts";
import { DeadLetterConfig } from "../../common/core/dead_letters.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { topicNameProblem } from "../../common/core/topic_names.ts";
import {
  brokerConfigs,
  type ConfigResource,
  configResourceKey,
  configsOf,
  type MetadataImage,
  parseConfigResourceKey,
  topicConfigs,
  type TopicImage,
} from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import {
  hasAutomaticMinIsr,
  hasMark,
  markRecords,
  MIN_ISR,
  namedTopicConfigs,
} from "../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Api } from "../../common/protocol/schema.ts";
import { ClusterPermission, TopicPermission } from "../../common/security/acl/permissions.ts";
import { type Audit, succeeded } from "../server/access/audit_log.ts";
import { configsError } from "../server/access/config_access.ts";
import type { RequestContext } from "../server/handlers.ts";
import type { ControllerContext, ControllerPlugin, PlanPoint } from "./context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "./outcome.ts";
import type { ClusterView } from "./partitions/cluster_view.ts";
import {
  type ClusterSettings,
  settledReplicas,
  withAutomaticMinIsr,
} from "./partitions/replication_defaults.ts";
import { TopicPolicies } from "./partitions/topic_policies.ts";

interface AlteredConfigs extends RequestedResource {
  readonly configs: readonly { readonly name: string; readonly configOperation?: number }[];
}

/** Computes the new settings of a resource, or returns a `Refusal` (an error code and a message). */
export type Alter<R extends AlteredConfigs> = (
  resource: R,
  kind: ResourceKind,
  before: ReadonlyMap<string, string>,
) => ReadonlyMap<string, string | null> | Refusal;

/** Changes the settings of the requested resources. An error for one resource does not affect the others. */
export async function alterConfigsOf<R extends AlteredConfigs>(
  controller: ControllerContext,
  { request, context }: {
    readonly request: { readonly resources: readonly R[]; readonly validateOnly: boolean };
    readonly context: RequestContext;
  },
  alter: Alter<R>,
) {
  const { resources, validateOnly } = request;
  const responseFor = ({ resourceType, resourceName }: R, outcome: object) => ({
    resourceType,
    resourceName,
    ...errorOf(outcome),
  });
  const plan = function* (at: PlanPoint) {
    const policies = new TopicPolicies(controller, at.view, context);
    const byKey = Map.groupBy(resources, keyOf);
    const records: MetadataRecordDraft[] = [];
    const responses: ReturnType<typeof responseFor>[] = [];
    for (const resource of resources) {
      const changes = byKey.get(keyOf(resource))!.length > 1
        ? REPEATED
        : unauthorized(controller, context, resource) ??
          changesOf(
            { ...at, policies, plugins: controller.plugins, wallMs: controller.platform.clock.wallMs() },
            resource,
            withDeadLetterAuthorization(controller, { context, image: at.image }, alter),
          );
      if (!isRefusal(changes)) records.push(...changes);
      responses.push(responseFor(resource, changes));
      yield;
    }
    return { records: validateOnly ? [] : records, result: responses };
  };
  const outcome = await controller.write(plan, { what: "AlterConfigs", awaitsBrokers: true });
  return {
    responses: isRefusal(outcome)
      ? resources.map((resource) => responseFor(resource, outcome))
      : outcome.result,
  };
}

function keyOf({ resourceType, resourceName }: RequestedResource): string {
  return configResourceKey(resourceType, resourceName);
}

const REPEATED: Refusal = refuse(ErrorCode.INVALID_REQUEST, "Each resource must appear at most once.");

/** The error for a request that contains the same config twice for one resource. */
const REPEATED_KEYS: Refusal = refuse(ErrorCode.INVALID_REQUEST, "Error due to duplicate config keys");

/**
 * The error for a config value that is too long, with Kafka's message. Repeated APPEND operations can make a list
 * exceed the protocol's string limit.
 */
const TOO_LONG: Refusal = refuse(
  ErrorCode.INVALID_CONFIG,
  `The configuration value cannot be added because it exceeds the maximum value size of ${MAX_STRING_BYTES} bytes.`,
);

function unauthorized(
  { access }: ControllerContext,
  context: RequestContext,
  { resourceType, resourceName }: RequestedResource,
): Refusal | null {
  const operation = "ALTER_CONFIGS";
  const error = configsError(access, context, { resourceType, resourceName, operation });
  return error && refuse(error.errorCode, error.errorMessage);
}

/**
 * Wraps `alter` so that it rejects a change that gives a group a dead-letter topic that the client may not write, or
 * may not create. Brokers do both later, with their own permissions.
 */
function withDeadLetterAuthorization<R extends AlteredConfigs>(
  { access, config }: ControllerContext,
  { context, image }: { readonly context: RequestContext; readonly image: MetadataImage },
  alter: Alter<R>,
): Alter<R> {
  const missingPermission = (topic: string) => {
    if (!access.allows(context, TopicPermission.WRITE, topic)) return "WRITE";
    const createsTopics =
      configsOf(image, ConfigResourceType.BROKER, "").get(DeadLetterConfig.createsTopics) ??
        String(config.get(DeadLetterConfig.createsTopics));
    if (image.topics.byName.has(topic) || createsTopics.trim().toLowerCase() !== "true") return null;
    return access.has(context, ClusterPermission.CREATE) ||
        access.allows(context, TopicPermission.CREATE, topic)
      ? null
      : "CREATE";
  };
  return (resource, kind, before) => {
    const after = alter(resource, kind, before);
    const topic = isRefusal(after) || kind !== "group" ? "" : after.get(DeadLetterConfig.topic) ?? "";
    const missing = topic === "" || topic === before.get(DeadLetterConfig.topic)
      ? null
      : missingPermission(topic.trim());
    const message = `${DeadLetterConfig.topic} needs the permission ${missing} on topic "${topic}"`;
    return missing === null ? after : refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message);
  };
}

function changesOf<R extends AlteredConfigs>(
  { image, view, policies, plugins, wallMs }: PlanPoint & {
    readonly plugins: readonly ControllerPlugin[];
    readonly policies: TopicPolicies;
    readonly wallMs: number;
  },
  resource: R,
  alter: Alter<R>,
): MetadataRecordDraft[] | Refusal {
  const kind = resourceKind(image, resource);
  if (typeof kind !== "string") return kind;
  const before = kind === "topic"
    ? namedTopicConfigs(image, resource.resourceName)
    : configsOf(image, resource.resourceType, resource.resourceName);
  if (hasRepeatedKeys(resource.configs)) return REPEATED_KEYS;
  const after = alter(resource, kind, before);
  if (isRefusal(after)) return after;
  for (const [name, value] of after) {
    // Checks the length of changed values only, so an existing value that is too long may stay.
    if (value !== null && value !== before.get(name) && !fitsString(value)) return TOO_LONG;
  }
  const problem = settingsProblem(kind, resource, { before, after }, view);
  if (problem !== null) return problem;
  const named = { type: resource.resourceType, name: resource.resourceName };
  // The cast is safe, because validation has rejected null values.
  const configs = after as ReadonlyMap<string, string>;
  if (kind === "topic") {
    const topic = image.topics.byName.get(named.name)!;
    return policies.admit(named.name, { configs }) ??
      [
        ...plugins.flatMap((one) => one.onTopicConfigs?.(topic, { before, after: configs, wallMs }) ?? []),
        ...topicSettingRecords(view, topic, { configs }),
      ];
  }
  const records = settingRecords(named, before, configs, view);
  if (kind !== "broker" || named.name !== "") return records;
  // AlterConfigs must repeat the value to keep it, so only IncrementalAlterConfigs can name an unchanged one.
  const namesMinIsr = configs.has(MIN_ISR) &&
    (hasMark(image, ["namedMinIsr"]) || before.get(MIN_ISR) !== configs.get(MIN_ISR) ||
      resource.configs.some(({ name, configOperation }) =>
        name === MIN_ISR && configOperation !== undefined
      ));
  return [...records, ...changedDefaultsRecords(view, { configs, namesMinIsr })];
}

/** Returns the records that add or remove the automatic `min.insync.replicas` of topics under new cluster settings. */
function changedDefaultsRecords(view: ClusterView, settings: ClusterSettings): MetadataRecordDraft[] {
  const defaults = view.replicationDefaults(settings);
  const isChanged = defaults.choosesMinIsr !== view.replicationDefaults().choosesMinIsr;
  const topics = isChanged ? [...view.image.topics.byId.values()] : [];
  return [
    ...markRecords(view.image, ["namedMinIsr"], settings.namesMinIsr),
    ...topics.flatMap((topic) => topicSettingRecords(view, topic, { defaults })),
  ];
}

/**
 * Returns the records that give a topic the `configs` that its users have named, plus the automatic
 * `min.insync.replicas` if that applies. By default the named configs stay as they are.
 */
export function topicSettingRecords(
  view: ClusterView,
  { id, name, partitions }: Pick<TopicImage, "id" | "name"> & {
    readonly partitions: Parameters<typeof settledReplicas>[0];
  },
  { configs = namedTopicConfigs(view.image, name), defaults = view.replicationDefaults() } = {},
): MetadataRecordDraft[] {
  // A topic gains the minimum when all its partitions can meet it, and keeps it while any of them has the replicas.
  const replicas = hasAutomaticMinIsr(view.image, name)
    ? partitions.reduce((most, one) => Math.max(most, settledReplicas([one])), 0)
    : settledReplicas(partitions);
  const stored = withAutomaticMinIsr(configs, replicas, defaults);
  return [
    ...settingRecords({ type: ConfigResourceType.TOPIC, name }, topicConfigs(view.image, name), stored, view),
    ...markRecords(view.image, ["automaticMinIsr", id], stored !== configs),
  ];
}

/** Returns the records that correct the state topics that Kafka or an earlier release has left to retention. */
export function stateTopicRecords(view: ClusterView): MetadataRecordDraft[] {
  return STATE_TOPICS.filter((name) => view.image.topics.byName.has(name)).flatMap((name) => {
    const before = topicConfigs(view.image, name);
    return settingRecords(
      { type: ConfigResourceType.TOPIC, name },
      before,
      withStateKept(name, before),
      view,
    );
  });
}

interface RequestedResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

const kinds: Readonly<Record<number, ResourceKind>> = {
  [ConfigResourceType.TOPIC]: "topic",
  [ConfigResourceType.BROKER]: "broker",
  [ConfigResourceType.GROUP]: "group",
  [ConfigResourceType.CLIENT_METRICS]: "client-metrics",
};

/** Returns the kind of the resource if it exists, or else the reason why its configs cannot change. */
function resourceKind(image: MetadataImage, resource: RequestedResource): ResourceKind | Refusal {
  const { resourceType, resourceName } = resource;
  const kind = kinds[resourceType];
  switch (kind) {
    case "topic": {
      if (resourceName === "") {
        return refuse(ErrorCode.INVALID_REQUEST, "Default topic resources are not allowed.");
      }
      const invalid = topicNameProblem(resourceName);
      if (invalid !== null) return refuse(ErrorCode.INVALID_TOPIC_EXCEPTION, invalid);
      if (image.topics.byName.has(resourceName)) return kind;
      return refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${resourceName}' does not exist.`);
    }
    case "broker":
      return brokerProblem(image, resourceName) ?? kind;
    case "group":
    case "client-metrics":
      if (resourceName !== "") return kind;
      return refuse(ErrorCode.INVALID_REQUEST, `The name of a ${kind} resource must not be empty.`);
    default:
      return refuse(ErrorCode.INVALID_REQUEST, `Unexpected resource type ${resourceType}.`);
  }
}

/**
 * Validates the name of a broker config resource. The valid names are:
 * - the empty name, which means all brokers,
 * - the id of a registered broker or controller,
 * - the id of an unregistered node that still has configs, so that an administrator can remove them.
 */
function brokerProblem(image: MetadataImage, name: string): Refusal | null {
  if (name === "") return null;
  const id = Number(name) as NodeId;
  if (!/^\d+$/.test(name)) {
    return refuse(ErrorCode.INVALID_REQUEST, `Unable to parse broker name '${name}' as a number.`);
  }
  if (image.brokers.has(id) || image.controllers.has(id) || brokerConfigs(image, id).size > 0) return null;
  return refuse(ErrorCode.BROKER_ID_NOT_REGISTERED, `No node with id ${id} found.`);
}

/** Validates the new settings of a resource. Returns the error, or null if they are valid. */
function settingsProblem(
  kind: ResourceKind,
  resource: RequestedResource,
  settings: {
    readonly before: ReadonlyMap<string, string>;
    readonly after: ReadonlyMap<string, string | null>;
  },
  view: ClusterView,
): Refusal | null {
  const { before, after } = settings;
  const bound = (name: string) => view.groupBound(name);
  const isCluster = kind === "broker" && resource.resourceName === "";
  const scope = isCluster ? "cluster" : "broker";
  const validationError = {
    "topic": () =>
      validateTopicSettings(after) ?? view.tieringProblem(after, before) ??
        stateTopicProblem(resource.resourceName, after),
    "broker": () =>
      validateBrokerSettings(after, scope, bound) ?? policiesProblem(before, after, scope) ??
        (isCluster ? null : clusterOnlyProblem(before, after)),
    "group": () => validateGroupSettings(after, bound),
    "client-metrics": () => validateClientMetricsSettings(after),
  }[kind]();
  // An invalid broker config gets INVALID_REQUEST instead of INVALID_CONFIG, as in Kafka. In Kafka, the broker
  // validates such a config and returns INVALID_REQUEST before the request reaches the controller.
  const isInvalidRequest = kind === "broker" || (kind === "client-metrics" && isInvalidSubscription(after));
  const errorCode = isInvalidRequest ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_CONFIG;
  if (validationError !== null) return refuse(errorCode, validationError);
  if (kind !== "broker") return null;
  const fixed = isCluster ? null : controllerListenerProblem(view.image, resource, settings);
  return fixed ?? (view.isElrEnabled ? minIsrProblem(settings, isCluster) : null);
}

/**
 * Rejects a listener change on a controller-only node, because the other nodes expect a controller's address to be
 * fixed.
 */
function controllerListenerProblem(
  image: MetadataImage,
  { resourceName }: RequestedResource,
  { before, after }: Parameters<typeof settingsProblem>[2],
): Refusal | null {
  if (image.brokers.has(Number(resourceName) as NodeId)) return null;
  const name = ["listeners", "advertised.listeners"].find((one) => before.get(one) !== after.get(one));
  if (name === undefined) return null;
  const message =
    `${name}: node ${resourceName} is only a controller; changing its listener requires a restart.`;
  return refuse(ErrorCode.INVALID_REQUEST, message);
}

/**
 * Rejects a per-broker min.insync.replicas. Also rejects removing the cluster-wide value. With eligible leader replicas
 * (KIP-966), all brokers must use the same value.
 */
function minIsrProblem(
  { before, after }: {
    readonly before: ReadonlyMap<string, string>;
    readonly after: ReadonlyMap<string, string | null>;
  },
  isCluster: boolean,
): Refusal | null {
  if (!isCluster && after.has(MIN_ISR) && before.get(MIN_ISR) !== after.get(MIN_ISR)) {
    return refuse(
      ErrorCode.INVALID_CONFIG,
      `Broker-level ${MIN_ISR} cannot be altered while ELR is enabled.`,
    );
  }
  if (isCluster && before.has(MIN_ISR) && !after.has(MIN_ISR)) {
    return refuse(
      ErrorCode.INVALID_CONFIG,
      `Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`,
    );
  }
  return null;
}

/**
 * Returns one ConfigRecord for each setting that differs between `before` and `after`. If ELR is enabled and
 * `min.insync.replicas` changes, the result also has the records that clear the ELR of the affected partitions.
 */
function settingRecords(
  resource: ConfigResource,
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
  view: ClusterView,
): MetadataRecordDraft[] {
  const records: MetadataRecordDraft[] = [];
  const change = (name: string, value: string | null) =>
    records.push({
      type: "ConfigRecord",
      data: { resourceType: resource.type, resourceName: resource.name, name, value },
    });
  for (const [name, value] of after) if (before.get(name) !== value) change(name, value);
  for (const name of before.keys()) if (!after.has(name)) change(name, null);
  const isMinIsrChanged = view.isElrEnabled && before.get(MIN_ISR) !== after.get(MIN_ISR);
  if (isMinIsrChanged) records.push(...clearElrRecords(view, resource));
  return records;
}

/**
 * Returns the records that enable eligible leader replicas (KIP-966). The records do two things:
 * - They give all brokers the same min.insync.replicas. A broker with a lower value than the controller assumes could
 *   cause data loss.
 * - They clear the eligible replicas that remain from an earlier use of the feature.
 */
export function eligibilityRecords(view: ClusterView): MetadataRecordDraft[] {
  const { image } = view;
  const setMinIsr = (resourceName: string, value: string | null): MetadataRecordDraft => ({
    type: "ConfigRecord",
    data: { resourceType: ConfigResourceType.BROKER, resourceName, name: MIN_ISR, value },
  });
  const brokers = [...image.configs.keys()].map(parseConfigResourceKey)
    .filter(({ type, name }) => type === ConfigResourceType.BROKER && name !== "")
    .filter(({ name }) => brokerConfigs(image, Number(name)).has(MIN_ISR));
  return [
    ...brokerConfigs(image).has(MIN_ISR) ? [] : [setMinIsr("", String(view.defaultMinIsr))],
    ...brokers.map(({ name }) => setMinIsr(name, null)),
    ...view.isElrEnabled ? [] : clearElrRecords(view, { type: ConfigResourceType.BROKER, name: "" }),
  ];
}

/**
 * Returns the records that disable eligible leader replicas (KIP-966).
 *
 * If a partition has no leader, its eligible replicas move back into the ISR, so that one of them can still be elected.
 * Kafka drops these replicas instead, and the partition then never gets a leader again.
 */
export function ineligibilityRecords(view: ClusterView): MetadataRecordDraft[] {
  return view.changes(({ leader, isr, elr, lastKnownElr }, { id: topicId }, partitionId) => {
    const eligible = [...isr, ...elr];
    const possible = eligible.length > 0 ? eligible : lastKnownElr;
    if (leader >= 0 || possible.length === isr.length) return null;
    const data = { topicId, partitionId, isr: possible, eligibleLeaderReplicas: [], lastKnownElr: [] };
    return { type: "PartitionChangeRecord", data };
  });
}

/**
 * Clears the eligible leader replicas (KIP-966) after min.insync.replicas has changed, because they were chosen under
 * the old value.
 *
 * Skips partitions without a leader. In these partitions, the eligible replicas still have all committed records and
 * are the only candidates for leader. Kafka clears these partitions too (ClearElrRecord), and they then never get a
 * leader again.
 */
function clearElrRecords(
  { image: { topics } }: ClusterView,
  { type, name }: ConfigResource,
): MetadataRecordDraft[] {
  const isForAll = type === ConfigResourceType.BROKER && name === "";
  const topic = type === ConfigResourceType.TOPIC ? topics.byName.get(name) : undefined;
  const concerned = isForAll ? [...topics.byId.values()] : topic === undefined ? [] : [topic];
  return concerned.flatMap(({ id: topicId, partitions }) =>
    partitions.flatMap(({ leader, elr }, partitionId): MetadataRecordDraft[] =>
      leader < 0 || elr.length === 0
        ? []
        : [{ type: "PartitionChangeRecord", data: { topicId, partitionId, eligibleLeaderReplicas: [] } }]
    )
  );
}

interface AuditedResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly {
    readonly name: string;
    readonly value: string | null;
    readonly configOperation?: number;
  }[];
}

const AUDITED_TYPES: Readonly<Record<number, string>> = {
  [ConfigResourceType.TOPIC]: "topic",
  [ConfigResourceType.BROKER]: "broker",
  [ConfigResourceType.BROKER_LOGGER]: "broker-logger",
  [ConfigResourceType.CLIENT_METRICS]: "client-metrics",
  [ConfigResourceType.GROUP]: "group",
};
const AUDITED_OPERATIONS = ["", "default", "append ", "subtract "];

/** The audit of both APIs that change configs. */
export const CONFIG_AUDIT: Audit<
  Api,
  { readonly resources: readonly AuditedResource[] },
  { readonly responses: readonly { readonly errorCode: number }[] }
> = {
  resources: ({ resources }, { responses }) =>
    succeeded(responses, (_, index) => {
      const { resourceType, resourceName, configs } = resources[index]!;
      const names = configs.map(({ name }) => name).join("+");
      return `${AUDITED_TYPES[resourceType] ?? resourceType}:${resourceName}:${names}`;
    }),
  values: ({ resources }, { responses }, before) =>
    resources.flatMap(({ resourceType, resourceName, configs }, index) => {
      if (responses[index]!.errorCode !== ErrorCode.NONE) return [];
      const old = before.configs(resourceType, resourceName);
      return configs.map(({ name, value, configOperation = 0 }) => {
        // An unknown config of a broker may be a password.
        if (resourceType === ConfigResourceType.BROKER && isSensitiveBrokerConfig(name)) {
          return `${name}: secret`;
        }
        return `${name}: ${old?.get(name) ?? "default"} -> ${AUDITED_OPERATIONS[configOperation]}${
          value ?? ""
        }`;
      });
    }),
};
