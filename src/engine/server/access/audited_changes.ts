/**
 * Describes what a Kafka request has changed, for the audit log. The tables are keyed by API key; keys from 1000 on are
 * Sluice's own APIs. Requests of other APIs are not audited.
 */

import { isSensitiveBrokerConfig } from "../../../common/config/changes/describe.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ruleText } from "../../../common/protocol/fault_apis.ts";
import type { FaultRule } from "../../../common/protocol/own/test_controls.ts";
import { aclText } from "../../../common/security/acl/acl.ts";
import { REST_TRANSACTION_PREFIX } from "../../../common/security/acl/permissions.ts";

// deno-lint-ignore no-explicit-any -- each function knows the request and the response of its API
type Any = any;

/** The metadata that a line of the audit log needs. */
export interface AuditMetadata {
  topicName(id: string): string | undefined;
  configs(resourceType: number, name: string): ReadonlyMap<string, string> | undefined;
}

/** Lists the resources that a request has changed. `before` is the metadata at the start of the request. */
type Changed = (request: Any, response: Any, before: AuditMetadata) => readonly string[];

interface Item {
  readonly errorCode: number;
}

/** The names of the items that succeeded. */
function done<T extends Item>(items: readonly T[], nameOf: (item: T, index: number) => unknown): string[] {
  return items.flatMap((item, index) =>
    item.errorCode === ErrorCode.NONE ? [String(nameOf(item, index))] : []
  );
}

/** Lists the partitions that succeeded, each as `topic-partition`. APIs have different names for the same fields. */
function succeededPartitions(topics: readonly Any[] | undefined, metadata: AuditMetadata): string[] {
  return (topics ?? []).flatMap((topic) => {
    // A refused topic may have neither a name nor an id.
    const name = () => topic.name || topic.topicName || topic.topic || metadata.topicName(topic.topicId);
    return done<Any>(
      topic.partitions ?? topic.partitionResult,
      (one) => `${name()}-${one.partitionIndex ?? one.partitionId}`,
    );
  });
}

const groupOffsets: Changed = ({ groupId }, { topics, responses }, metadata) =>
  succeededPartitions(topics ?? responses, metadata).map((partition) => `${partition} of ${groupId}`);

const configs: Changed = ({ resources }, { responses }) =>
  done(responses, (_, index) => {
    const { resourceType, resourceName, configs } = resources[index];
    const names = configs.map(({ name }: { readonly name: string }) => name).join("+");
    return `${resourceTypes[resourceType] ?? resourceType}:${resourceName}:${names}`;
  });
const resourceTypes: Readonly<Record<number, string>> = {
  2: "topic",
  4: "broker",
  8: "broker-logger",
  16: "client-metrics",
  32: "group",
};

/** For each API key, a function that lists the changes that a request made. */
export const CHANGED_RESOURCES: Readonly<Record<number, Changed>> = {
  8: groupOffsets,
  19: (_, { topics }) => done(topics, ({ name }: Item & { name: string }) => name),
  20: (_, { responses }) => done(responses, ({ name }: Item & { name: string }) => name),
  21: (_, { topics }, metadata) => succeededPartitions(topics, metadata),
  22: ({ transactionalId }, response) => done([response], () => transactionalId),
  27: (_, { markers }, metadata) =>
    markers.flatMap(({ topics }: Any) => succeededPartitions(topics, metadata)),
  30: ({ creations }, { results }) =>
    done(results, (_, index) => {
      const { resourcePatternType, ...acl } = creations[index];
      return aclText({ ...acl, patternType: resourcePatternType });
    }),
  31: (_, { filterResults }) =>
    filterResults.flatMap(({ matchingAcls }: { matchingAcls?: Parameters<typeof aclText>[0][] }) =>
      (matchingAcls ?? []).map(aclText)
    ),
  33: configs,
  34: (_, { results }, metadata) => succeededPartitions(results, metadata),
  37: (_, { results }) => done(results, ({ name }: Item & { name: string }) => name),
  38: (_, response) =>
    done(
      [response],
      ({ tokenId, principalType, principalName }) => `${tokenId} of ${principalType}:${principalName}`,
    ),
  39: (_, response) => done([response], () => "a token"),
  40: (_, response) => done([response], () => "a token"),
  42: (_, { results }) => done(results, ({ groupId }: Item & { groupId: string }) => groupId),
  43: (_, { replicaElectionResults }, metadata) => succeededPartitions(replicaElectionResults, metadata),
  44: configs,
  45: (_, { responses }, metadata) => succeededPartitions(responses, metadata),
  47: groupOffsets,
  49: (_, { entries }) =>
    done(
      entries,
      ({ entity }: Item & { entity: { entityType: string; entityName: string | null }[] }) =>
        entity.map(({ entityType, entityName }) => `${entityType}:${entityName ?? "*"}`).join("+"),
    ),
  51: ({ deletions }, { results }) => {
    const deleted = new Set(deletions.map(({ name }: Any) => name));
    return done<Any>(results, ({ user }) => deleted.has(user) ? `${user} (deleted)` : user);
  },
  57: ({ featureUpdates }, response) =>
    response.errorCode === ErrorCode.NONE
      ? featureUpdates.map((one: { feature: string }) => one.feature)
      : [],
  64: ({ brokerId }, response) => done([response], () => `broker ${brokerId}`),
  80: ({ voterId }, response) => done([response], () => `voter ${voterId}`),
  81: ({ voterId }, response) => done([response], () => `voter ${voterId}`),
  91: groupOffsets,
  92: ({ groupId }, { responses }) =>
    done(responses ?? [], ({ topicName }: Item & { topicName: string }) => `${topicName} of ${groupId}`),
  94: ({ controllerId }, response) => done([response], () => `controller ${controllerId}`),
  1002: ({ groupId, topicId, partition, offset, action }, response, metadata) =>
    done([response], () => `${action} ${metadata.topicName(topicId)}-${partition}@${offset} of ${groupId}`),
  1011: ({ action, name, source, topics }, response) =>
    done(
      [response],
      () => [action, "mirror", name, source && `from ${source}`, topics?.join("+")].filter(Boolean).join(" "),
    ),
  1030: ({ action }, { rules = [] }) =>
    rules.map((rule: FaultRule) =>
      `${action === "add" ? "add" : "remove"} fault ${rule.id}: ${ruleText(rule)}`
    ),
  1032: (_, response) =>
    response.errorCode !== ErrorCode.NONE ? [] : [
      "reset",
      // A response has only the lists of its scope.
      ...["faults", "topics", "partitions", "groups", "subjects", "transactions"].flatMap((kind) =>
        (response[kind] ?? []).map((name: string) => `${kind.slice(0, -1)} ${name}`)
      ),
    ],
  1033: ({ topic }, response) => done([response], () => topic),
};

/** The APIs that also carry the routine work of clients, with the test that a request is an administrative change. */
export const IS_CHANGE: Readonly<Record<number, (request: Any) => boolean>> = {
  // A commit from outside the group resets its offsets.
  8: ({ memberId }) => !memberId,
  // A new producer aborts the open transaction of its transactional id, and fences the previous producer.
  22: ({ transactionalId, producerId = -1 }) =>
    Boolean(transactionalId) && producerId === -1 && !transactionalId.startsWith(REST_TRANSACTION_PREFIX),
  1002: ({ action }) => action !== "list",
  1030: ({ action }) => action !== "list",
};

const CONFIG_OPERATIONS = ["", "default", "append ", "subtract "];

/** Lists the old and new values of the configs that a request has changed, without secrets. */
export function changedValues(apiKey: number, ...[request, response, before]: Parameters<Changed>): string[] {
  if (CHANGED_RESOURCES[apiKey] !== configs) return [];
  return request.resources.flatMap(({ resourceType, resourceName, configs }: Any, index: number) => {
    if (response.responses[index].errorCode !== ErrorCode.NONE) return [];
    const old = before.configs(resourceType, resourceName);
    return configs.map(({ name, value, configOperation = 0 }: Any) => {
      // An unknown config of a broker may be a password.
      const isSecret = resourceTypes[resourceType] === "broker" &&
        isSensitiveBrokerConfig(name);
      if (isSecret) return `${name}: secret`;
      return `${name}: ${old?.get(name) ?? "default"} -> ${CONFIG_OPERATIONS[configOperation]}${value ?? ""}`;
    });
  });
}
