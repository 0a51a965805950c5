/**
 * Plans a change of the configs of a topic, a group, one broker or all brokers. The step shows old and new values
 * without secrets, and warns of data loss, per-broker overrides and changes that have no effect.
 */

import { CORDON } from "../../../client/admin/brokers.ts";
import {
  alterConfigs,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  resourceText,
} from "../../../client/admin/configs.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import {
  type ConfigEdit,
  decidesLoss,
  delaysCompaction,
  inheritedEdit,
  lossesOf,
  loweredLimits,
} from "../../../common/config/changes/losses.ts";
import { baseName, POLICY_CONFIG, policyPrefixOf } from "../../../common/config/listeners/listener_prefix.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { brokerTable, definitionIn, type Table, topicTable } from "../../../common/config/table.ts";
import { DeadLetterConfig } from "../../../common/core/dead_letters.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type Change, NO_CHANGE } from "../change.ts";
import { type Effect, effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { letterRanges } from "../groups/letters.ts";
import { type Step, step } from "../plan.ts";
import { deletionExtents, extentDetails, freedBy, holdWarnings } from "../topics/deletion_preview.ts";
import { guardOwnState, inheritanceWarning, OWN_STATE_TOPICS } from "../topics/own_state.ts";
import { keptOffsets, overtakenGroups, stateTexts } from "../topics/readers.ts";
import { configsOn, type KnownConfigs, knownConfigs } from "./known_configs.ts";
import { sentValue, shownValue, tableOf, withAcceptedForms } from "./values.ts";

/** The configs of brokers that decide who can connect. */
const ACCESS_CONFIGS = /^((advertised\.)?listeners$|(listener|ssl|sasl|principal)\.|max\.connections)/;

/** A config to set, or with a null value to reset. */
export interface WantedConfig extends ConfigChange {
  /** Whether the value must not be shown, whatever the type of the config. */
  readonly isSecret?: boolean;
}

/** Removes secrets from a response. A broker quotes a value that it refuses, or one element of a list. */
export function withoutSecrets<T extends { readonly errorMessage?: string | null }>(
  outcome: T,
  configs: readonly WantedConfig[],
): T {
  const pieces = configs.flatMap(({ value, isSecret }) =>
    isSecret && value ? [value, ...value.split(",")] : []
  )
    .map((one) => one.trim().replaceAll(/[^\w\s]/g, "\\$&")).filter(Boolean).sort((a, b) =>
      b.length - a.length
    );
  if (!outcome.errorMessage || pieces.length === 0) return outcome;
  const secret = new RegExp(`(?<!\\w)(${pieces.join("|")})(?!\\w)`, "gi");
  return { ...outcome, errorMessage: outcome.errorMessage.replaceAll(secret, "[secret]") };
}

/** The source that brokers report for a config that is set on the resource itself. */
export function ownSource({ type, name }: ConfigResource): ConfigEntry["source"] {
  if (type === ConfigResourceType.TOPIC) return "topic";
  return type === ConfigResourceType.GROUP ? "group" : name === "" ? "cluster" : "broker";
}

interface StepOptions {
  /** Whether the change may delete records of internal topics, such as `__consumer_offsets`, or set an unknown broker config. */
  readonly force?: boolean;
  /** Whether the plan shows an old value only if it is set on the resource itself. */
  readonly hidesInherited?: boolean;
  /** Whether the caller itself names the brokers whose own values hide those of all brokers. */
  readonly namesOverrides?: boolean;
  /** The words after "cannot" in an error message. */
  readonly action?: string;
  /** The changes of the defaults of all brokers that the same plan makes. */
  readonly defaults?: readonly ConfigChange[] | undefined;
}

/** Plans the step that changes configs. Without `force`, throws if it would delete records of an internal topic. */
export async function configStep(
  cluster: Cluster,
  { resource, configs }: { readonly resource: ConfigResource; readonly configs: readonly WantedConfig[] },
  options: StepOptions = {},
): Promise<Step> {
  const sent = asSent(tableOf(resource), configs);
  const source = ownSource(resource);
  const topic = source === "topic" ? (await cluster.refresh([resource.name])).topics[0] : undefined;
  const known = await knownConfigs(cluster, resource, sent);
  // A topic that the broker does not know has no old records.
  const isNew = known.now === null && topic?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const ineffectiveReasons = sent.map((config) => whyIneffective(config, { ...known, resource }));
  if (resource.type === ConfigResourceType.BROKER && !options.force) refuseUnknown(sent, known);
  const acting = sent.filter((_, index) => ineffectiveReasons[index] === null);
  const edit = { source, defaults: asSent(brokerTable, options.defaults ?? []) };
  const lossesBy = (changes: readonly ConfigChange[]) =>
    isNew ? [] : [...new Set(known.effective.flatMap((entries) => lossesOf({ ...edit, changes }, entries)))];
  const losses = lossesBy(acting);
  if (source === "topic" && lossesBy(acting.filter(({ name }) => !delaysCompaction(name))).length > 0) {
    guardOwnState("delete records of", resource.name, options);
  }
  const internalTopicWarnings = resource.type === ConfigResourceType.BROKER && losses.length > 0
    ? await guardInheritors(cluster, { resource, edit: { ...edit, changes: acting } }, options)
    : [inheritanceWarning(resource.name, resetRetentionConfigs(acting, known))];
  const stranded = source === "group"
    ? await deadLetterTopicWarnings(cluster, resource.name, { ...known, acting })
    : [];
  const effects = losses.length === 0 ? null : await retentionEffects(
    cluster,
    { resource, edit: { ...edit, changes: acting }, known },
  );
  // These changes still have `risk: "data"`, but a warning would only repeat what the user has written.
  const isSpelledOut = ({ name, value }: ConfigChange) =>
    name === "remote.storage.enable"
      ? acting.some((one) => one.name === "remote.log.delete.on.disable" && one.value === "true")
      : name === "retention.ms" && value !== null && effects?.isHarmless;
  const unexpected = lossesBy(acting.filter((one) => !isSpelledOut(one)));
  // This is a warning, because a caveat would appear only in a preview.
  const unchecked = known.downIds.length > 0 && lossesOf({ ...edit, changes: acting }, []).length > 0
    ? `not checked: whether this deletes data on broker ${
      known.downIds.join(", ")
    }, which is down and may have other defaults`
    : null;
  const overrides = source === "cluster" && !options.namesOverrides
    ? [...overridesOf(acting, known), unchecked === null && acting.length > 0 ? unseenOverrides(known) : null]
    : [];
  const warnings = [
    ...stranded,
    ...unexpected,
    ...effects?.warnings ?? [],
    unchecked,
    ...internalTopicWarnings,
    ...overrides,
    ...ineffectiveReasons,
    unenforcedPolicy(sent, known),
  ]
    .filter((text) => text !== null);
  // A preview must not confirm a guess of a secret.
  const isSetAlready = ({ name, value, isSecret }: WantedConfig) =>
    !isSecret && value !== null &&
    known.now?.some((one) => one.name === name && one.source === source && one.value === value);
  const isSame = sent.length > 0 && sent.every(isSetAlready);
  const change: Change = {
    action: "change",
    ...source === "cluster" ? { kind: "config", name: "all brokers" } : { kind: source, name: resource.name },
    details: [
      ...sent.map((config, at) =>
        detailOf(config, { ...known, ...options, resource, written: configs[at]! })
      ),
      ...isSame ? [NO_CHANGE] : [],
    ],
    ...resource.type === ConfigResourceType.BROKER && sent.some(({ name }) => ACCESS_CONFIGS.test(name)) &&
      { risk: "access" },
    ...losses.length > 0 && { risk: "data" },
    ...warnings.length > 0 && { warning: warnings.join("; ") },
  };
  const send = async (validateOnly: boolean) =>
    mustSucceed(
      `cannot ${options.action ?? "set the configs of"} ${resourceText(resource)}`,
      withoutSecrets(
        withAcceptedForms(
          await alterConfigs(cluster, resource, sent, { validateOnly }),
          tableOf(resource),
          sent,
        ),
        sent,
      ),
    );
  const cordon = sent.find(({ name }) => name === CORDON);
  const ofCordon = source !== "broker" || cordon === undefined
    ? []
    : cordon.value === "*"
    ? effect("broker-cordoned")
    : isSetAlready({ ...cordon, value: "*" })
    ? effect("broker-uncordoned")
    : [];
  const results = isSame ? [] : [...effects?.freed ?? [], ...ofCordon];
  const measured = {
    ...change,
    details: [...change.details, ...effects?.details ?? []],
    ...(isSame || results.length > 0) && { effects: results },
  };
  return {
    ...step(measured, () => send(false), () => send(true)),
    // The extent of a deletion keeps changing, so the id of the plan does not depend on it.
    pinnedChanges: [change],
    idInput: [topic?.topicId, sent],
  };
}

/** Names the brokers on which a change for all brokers has no effect. */
function overridesOf(changes: readonly ConfigChange[], { askedIds, effective }: KnownConfigs): string[] {
  return changes.flatMap(({ name }) =>
    askedIds.filter((_, index) =>
      effective[index]!.some((one) => one.name === name && one.source === "broker")
    )
      .sort((a, b) => a - b).map((id) => `broker ${id} has its own ${name}, which stays in effect there`)
  );
}

/** Apache Kafka stores a topic policy as an unknown config, which has no effect. */
function unenforcedPolicy(
  changes: readonly ConfigChange[],
  { askedIds, effective }: KnownConfigs,
): string | null {
  if (!changes.some(({ name, value }) => value !== null && baseName(name) === POLICY_CONFIG)) return null;
  const ids = askedIds.filter((_, index) =>
    effective[index]!.length > 0 && !effective[index]!.some(({ name }) => name === POLICY_CONFIG)
  );
  return ids.length === 0
    ? null
    : `broker ${
      ids.join(", ")
    } does not support topic policies, and a controller of its version enforces none`;
}

function unseenOverrides({ downIds }: KnownConfigs): string | null {
  return downIds.length === 0
    ? null
    : `not checked: whether broker ${
      downIds.join(", ")
    }, which is down, has its own value that stays in effect`;
}

/** The configs of a topic that decide which records it keeps, and that it will inherit after these changes. */
function resetRetentionConfigs(changes: readonly ConfigChange[], { now }: KnownConfigs): string[] {
  return changes.filter(({ name, value }) =>
    value === null && decidesLoss(name) && !delaysCompaction(name) &&
    now?.some((one) => one.name === name && one.source === "topic")
  ).map(({ name }) => name);
}

/** Warns of a change of a group's dead-letter topic, because lists and redrives read only the present one. */
async function deadLetterTopicWarnings(
  cluster: Cluster,
  group: string,
  { now, acting }: KnownConfigs & { readonly acting: readonly ConfigChange[] },
): Promise<string[]> {
  const [before, after] = [now ?? [], acting].map((all) =>
    all.find(({ name }) => name === DeadLetterConfig.topic)
  );
  const topic = before?.value;
  if (!topic || after === undefined || after.value === topic) return [];
  const mayHaveLetters = await letterRanges(cluster, { group, topic }).then(
    (ranges) => ranges.some(({ begin, end }) => begin < end),
    (error) =>
      error instanceof BrokerError
        ? error.code !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : Promise.reject(error),
  );
  return mayHaveLetters
    ? [
      `the group's dead-letter records in topic "${topic}" are no longer listed or sent back; redrive them first`,
    ]
    : [];
}

function asSent<T extends ConfigChange>(table: Table, configs: readonly T[]): T[] {
  return configs.map((one) => ({ ...one, value: one.value && sentValue(table, one.name, one.value) }));
}

/** Brokers store a config of any name, so an unknown one would have no effect, such as a protection that stays off. */
function refuseUnknown(configs: readonly ConfigChange[], { effective }: KnownConfigs): void {
  const unknown = configs.find(({ name, value }) =>
    value !== null && !definitionIn(brokerTable, baseName(name)) && policyPrefixOf(name) === null &&
    !effective.flat().some((one) => one.name === baseName(name) && !one.isSensitive)
  );
  if (unknown === undefined) return;
  throw new OperationError(
    "invalid",
    `unknown config ${unknown.name}; correct it, or pass --force if a plugin of Apache Kafka reads it`,
  );
}

/**
 * Says why a change that the brokers accept has no effect; null if it may have one. Throws if it would store a
 * topic config on brokers, because its author expects topics to behave differently.
 */
function whyIneffective(
  { name, value }: ConfigChange,
  { resource, now, effective }: KnownConfigs & {
    readonly resource: ConfigResource;
  },
): string | null {
  if (definitionIn(tableOf(resource), baseName(name)) !== undefined) return null;
  // A broker stores a config of any name, and then lists it as a secret.
  const listed = effective.flat().find((one) => one.name === name);
  if (
    resource.type === ConfigResourceType.BROKER && definitionIn(topicTable, name) &&
    (listed?.isSensitive ?? true)
  ) {
    if (value === null) return null;
    const ofBrokers = definitionIn(topicTable, name)!.broker;
    throw new OperationError(
      "invalid",
      `${name} is a config of topics, and has no effect on brokers; ` +
        (ofBrokers === undefined ? "set it on each topic" : `set ${ofBrokers}, the default of all topics`),
    );
  }
  const isAbsent = now !== null && !now.some((one) => one.name === name) && listed === undefined;
  return value === null && isAbsent ? `unknown config ${name}; its reset has no effect` : null;
}

/** Formats the old and the new value of a config, unless they are secrets. */
function detailOf(
  { name, value, isSecret }: WantedConfig,
  { resource, written, now, effective, hidesInherited }: KnownConfigs & {
    readonly resource: ConfigResource;
    /** The config as the user has written it. */
    readonly written: ConfigChange;
    readonly hidesInherited?: boolean;
  },
): string {
  const [own, inherited] = [now, effective.flat()].map((all) => all?.find((one) => one.name === name));
  const before = own?.source === ownSource(resource) ? own.value ?? "secret" : undefined;
  if (value === null) {
    const after = fallbackText(name, effective, resource);
    return `${name}: ${now === null ? "unknown" : before ?? after} -> ${after}`;
  }
  // An unknown config of a broker may be a password.
  const type = definitionIn(tableOf(resource), baseName(name))?.type ??
    (resource.type === ConfigResourceType.BROKER && inherited === undefined ? "password" : "string");
  if (isSecret || inherited?.isSensitive || type === "password") return `${name}: new secret`;
  const shown = before ??
    (hidesInherited ? "" : now === null ? "unknown" : inheritedText(name, effective, resource));
  if (before === undefined && !hidesInherited && shown === value) {
    return `${name}: ${shownValue(written, value)}, no longer inherited`;
  }
  return `${name}: ${shown === "" && before === undefined ? "" : `${shownValue(written, shown)} -> `}${
    shownValue(written, value)
  }`;
}

/** The values that apply after a reset: those of all brokers or of a config file, or else "default". */
function fallbackText(name: string, effective: KnownConfigs["effective"], resource: ConfigResource): string {
  const own = ownSource(resource);
  const texts = effective.flatMap((all) => all.find((one) => one.name === name) ?? []).map(
    ({ synonyms = [] }) => {
      const next = synonyms.find((one) =>
        one.source !== "default" && (one.source !== own || one.name !== name) &&
        (one.source !== "broker" || own !== "cluster")
      );
      if (next === undefined) return "default";
      const setting = `${next.name === name ? "" : `${next.name}=`}${next.value ?? "secret"}`;
      return `${setting} (${
        next.source === "cluster" ? "all brokers" : next.source === "file" ? "config file" : next.source
      })`;
    },
  );
  return [...new Set(texts)].join(" or ") || "default";
}

/** The values that a resource inherits on the brokers. A broker's own value stays when that of all brokers is set. */
function inheritedText(name: string, effective: KnownConfigs["effective"], resource: ConfigResource): string {
  const entries = effective.flatMap((all) => all.find((one) => one.name === name) ?? []);
  const replaced = entries.filter(({ source }) => source !== "broker" || ownSource(resource) !== "cluster");
  return [...new Set(replaced.flatMap(({ value }) => value ?? []))].join(" or ");
}

// Prevents a change of broker defaults, such as a short retention, from deleting records of internal topics.

/** Size limits cause only a warning: clusters often set them for all topics, and internal topics rarely reach them. */
const SIZE_LIMIT = /\.(bytes|percent)$/;

/**
 * Checks a config change for one broker or for all brokers. Throws if an internal topic inherits the change and would
 * lose records, unless `force` is set or only a size limit causes the loss. Otherwise returns a warning for each
 * affected topic. Replicas on stopped brokers are not checked.
 */
async function guardInheritors(
  cluster: Cluster,
  { resource, edit }: { readonly resource: ConfigResource; readonly edit: ConfigEdit },
  options: { readonly force?: boolean },
): Promise<string[]> {
  const changes = inheritedEdit(edit).changes.filter(({ name }) => !delaysCompaction(name));
  const withoutSizeLimits = changes.filter(({ name }) => !SIZE_LIMIT.test(name));
  const warnings = new Set<string>();
  await cluster.refresh(OWN_STATE_TOPICS);
  for (const name of OWN_STATE_TOPICS) {
    for (const id of new Set(cluster.known(name)?.partitions.flatMap(({ replicas }) => replicas))) {
      if (!cluster.brokers.has(id) || (resource.name !== "" && resource.name !== String(id))) continue;
      const now = await configsOn(cluster, { type: ConfigResourceType.TOPIC, name }, id);
      if (now.length === 0 || lossesOf({ ...edit, changes }, now).length === 0) continue;
      if (lossesOf({ ...edit, changes: withoutSizeLimits }, now).length > 0) {
        guardOwnState("change a default that deletes records of", name, options);
      }
      warnings.add(`this also applies to the internal topic "${name}", which inherits it`);
    }
  }
  return [...warnings];
}

// Finds out what a lower retention does to the records that exist, and to the groups that read them.

/** A shorter time may have been meant as seconds, so it is always worth a warning. */
const PLAUSIBLE_MS = 86_400_000;

interface RetentionEffects {
  /**
   * Whether the plan may omit its warning: the new retention time is at least a day, and the new limits delete no
   * existing record. Always false for broker defaults.
   */
  readonly isHarmless: boolean;
  /** The warnings about groups that lose unread records, and about jobs that keep records. */
  readonly warnings: readonly string[];
  /** How many bytes and which time range are deleted, if that is known. */
  readonly details: readonly string[];
  readonly freed: readonly Effect[];
}

/** Called while a config change of a topic, a broker or all brokers is planned, if `edit` can delete records. */
async function retentionEffects(
  cluster: Cluster,
  { resource, edit, known }: {
    readonly resource: ConfigResource;
    readonly edit: ConfigEdit;
    readonly known: KnownConfigs;
  },
): Promise<RetentionEffects> {
  const isTopic = resource.type === ConfigResourceType.TOPIC;
  const limitsOf = async (name: string) => {
    if (isTopic) return loweredLimits(edit, known.effective[0] ?? []);
    const replicas = cluster.known(name)?.partitions.flatMap((one) => one.replicas) ?? [];
    const id = replicas.find((one) => cluster.brokers.has(one) && ["", String(one)].includes(resource.name));
    const now = id === undefined
      ? []
      : await configsOn(cluster, { type: ConfigResourceType.TOPIC, name }, id);
    return now.length === 0 ? null : loweredLimits(inheritedEdit(edit), now);
  };
  const names = isTopic ? [resource.name] : (await listTopics(cluster)).map(({ name }) => name);
  const limits = await mapConcurrently(names, limitsOf);
  const lowered = names.flatMap((topic, at) => limits[at] ? [{ topic, ...limits[at] }] : []);
  const kept = new Map(
    await mapConcurrently(
      lowered,
      async (one) => [one.topic, await keptOffsets(cluster, one.topic, one)] as const,
    ),
  );
  const percent = Number(
    edit.changes.find(({ name }) => name.endsWith("retention.disk.percent"))?.value ?? -1,
  );
  const finite = (limit: number) => limit === Infinity ? -1 : limit;
  const extents = await deletionExtents(cluster, {
    limits: lowered.map(({ topic, ms, bytes }) => ({
      topic,
      retentionMs: finite(ms),
      retentionBytes: finite(bytes),
    })),
    diskLimit: percent >= 0 ? { topic: isTopic ? resource.name : "", percent } : null,
    partitions: (percent >= 0 ? names : [...kept.keys()]).flatMap((topic) =>
      (cluster.known(topic)?.partitions ?? []).map(({ index: partition }) => ({ topic, partition }))
    ),
    brokerId: isTopic || resource.name === "" ? undefined : Number(resource.name),
  });
  const replicas = [...extents.values()].flat();
  const losing = [...kept].flatMap(([topic, { size }]) => size > 0 ? [topic] : []);
  const deletesRecords = losing.length > 0 || replicas.some(({ firstMs }) => firstMs >= 0);
  const unknown = [...kept.values()].flatMap((offsets) => [...offsets.values()]).filter((one) =>
    one === null
  );
  const stateTextOf = await stateTexts(cluster, losing);
  const retentionMs = isTopic ? limits[0]?.ms ?? Infinity : Infinity;
  return {
    isHarmless: !deletesRecords && retentionMs >= PLAUSIBLE_MS && retentionMs < Infinity,
    warnings: [
      ...deletesRecords ? await overtakenGroups(cluster, { topics: names, kept, extents }) : [],
      ...holdWarnings(replicas),
    ],
    freed: freedBy(replicas),
    details: [
      ...extentDetails(replicas),
      ...new Set(losing.flatMap((topic) => stateTextOf(topic) ?? [])),
      ...unknown.length === 0
        ? []
        : [`an unknown amount goes from ${counted(unknown.length, "unavailable partition")}`],
    ],
  };
}
