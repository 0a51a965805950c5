/**
 * Asks a broker the same as many users: some have one right, others all but one. What comes back is reduced to what
 * permissions decide about: error codes, the names that are told, and authorized operations.
 */

import type { Address } from "../../src/common/platform/network/network.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { saslHandshake } from "../../src/common/protocol/messages/17_sasl_handshake.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { initProducerId } from "../../src/common/protocol/messages/22_init_producer_id.ts";
import { createAcls } from "../../src/common/protocol/messages/30_create_acls.ts";
import { saslAuthenticate } from "../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { createDelegationToken } from "../../src/common/protocol/messages/38_create_delegation_token.ts";
import { listTransactions } from "../../src/common/protocol/messages/66_list_transactions.ts";
import { apiByKey } from "./all_apis.ts";
import type { Api } from "../../src/common/protocol/schema.ts";
import {
  AclOperation,
  CLUSTER_NAME,
  nameOf,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../src/common/security/acl/names.ts";
import { operationsOf } from "../../src/common/security/acl/permissions.ts";
import { becomes } from "./eventually.ts";
import { check, createTopic } from "./requests.ts";
import { ID_OF, permissionsCases, victim } from "./permissions_cases.ts";
import { WireClient } from "./wire.ts";
import { probe } from "./permissions/probe.ts";
import { apiVersions } from "../../src/common/protocol/messages/18_api_versions.ts";

/** A request, at every version unless said. */
export interface PermissionsCase {
  readonly api: number;
  /** What sets it apart from others of the same API. */
  readonly name?: string;
  readonly versions?: readonly [min: number, max: number];
  /**
   * Fields that a version lacks are left out, those that are missing have their defaults. It may depend on the login
   * name of who asks.
   */
  readonly body: object | ((login: string) => object);
  readonly onController?: boolean;
  /** What comes of it for those who may depends on the moment: only refusals for want of a right are compared. */
  readonly isUncertain?: boolean;
}

/** Where to ask. Both listeners want SASL PLAIN, with each user's name as the password. */
export interface PermissionsTarget {
  readonly broker: Address;
  readonly controller: Address;
  /** The highest version to ask for; null leaves the API out. */
  readonly maxVersion: (key: number, onController: boolean) => number | null;
}

/** Answers and who got them, for a range of versions. Those whom no other answer names are "others". */
export interface PermissionsAnswers {
  readonly versions: string;
  readonly answers: Readonly<Record<string, readonly string[]>>;
}

interface MatrixUser {
  readonly name: string;
  readonly acls: readonly MatrixAcl[];
}

/** A rule about all resources of a type, for clients from everywhere, unless it says otherwise. */
interface MatrixAcl {
  readonly resourceType: number;
  readonly operation: number;
  readonly permissionType: number;
  readonly resourceName?: string;
  readonly resourcePatternType?: number;
  readonly host?: string;
}

const { ALLOW, DENY } = PermissionType;
const permissions = Object.entries(operationsOf)
  .flatMap(([type, operations]) => operations.map((operation) => [Number(type), operation] as const));
const types = [...new Set(permissions.map(([type]) => type))];
const rule = (resourceType: number, operation: number, permissionType: number): MatrixAcl => {
  return { resourceType, operation, permissionType };
};
const everything = types.map((type) => rule(type, AclOperation.ALL, ALLOW));
const read = rule(ResourceType.TOPIC, AclOperation.READ, ALLOW);
const prefix = { resourceName: "ord", resourcePatternType: PatternType.PREFIXED };

/** Everybody who asks. */
export const users: readonly MatrixUser[] = [
  { name: "none", acls: [] },
  { name: "all", acls: everything },
  ...permissions.map(([type, operation]) => ({
    name: `only ${rightName(type, operation)}`,
    acls: [rule(type, operation, ALLOW)],
  })),
  ...permissions.map(([type, operation]) => ({
    name: `all but ${rightName(type, operation)}`,
    acls: [...everything, rule(type, operation, DENY)],
  })),
  { name: "reads one topic", acls: [{ ...read, resourceName: "orders" }] },
  { name: "reads another topic", acls: [{ ...read, resourceName: "order" }] },
  { name: "reads by prefix", acls: [{ ...read, ...prefix }] },
  { name: "reads from elsewhere", acls: [{ ...read, host: "10.9.9.9" }] },
  { name: "reads from here", acls: [{ ...read, host: "127.0.0.1" }] },
  { name: "reads from this network", acls: [{ ...read, host: "127.0.0.0/8" }] },
  { name: "all but reading by prefix", acls: [...everything, { ...read, ...prefix, permissionType: DENY }] },
  {
    name: "all but reading from elsewhere",
    acls: [...everything, { ...read, host: "10.9.9.9", permissionType: DENY }],
  },
];

function rightName(type: number, operation: number): string {
  return `${nameOf(AclOperation, operation)} ${nameOf(ResourceType, type)}`.toLowerCase();
}

/** What both brokers are configured with. */
export const permissionsConfigs: Readonly<Record<string, string>> = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": jaas(),
  "listener.name.controller.plain.sasl.jaas.config": jaas(),
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin",
  "auto.create.topics.enable": "false",
  "offsets.topic.num.partitions": "1",
  "share.coordinator.state.topic.num.partitions": "1",
  "delegation.token.secret.key": "a secret of the nodes",
  "group.initial.rebalance.delay.ms": "0",
  // All users commit at once, and a slow disk must not be their answer.
  "offsets.commit.timeout.ms": "120000",
};

function jaas(): string {
  const known = ["admin", ...users.map(({ name }) => login(name))];
  return "org.apache.kafka.common.security.plain.PlainLoginModule required " +
    `username="admin" password="admin" ${known.map((name) => `user_${name}="${name}"`).join(" ")};`;
}

/** The name and the password of a user: names in JAAS lines have no spaces. */
export function login(user: string): string {
  return user.replaceAll(" ", "-");
}

export async function connect(address: Address, user: string): Promise<WireClient> {
  const client = await WireClient.connect(address);
  await client.send(saslHandshake, 1, { mechanism: "PLAIN" });
  const authBytes = new TextEncoder().encode(`\0${user}\0${user}`);
  const { errorCode, errorMessage } = await client.send(saslAuthenticate, 2, { authBytes });
  if (errorCode !== 0) throw new Error(`log in as ${user}: ${errorMessage}`);
  return client;
}

/** Asks every request as every user. The key of the result is the API's name, and what sets the case apart. */
export async function askAll(target: PermissionsTarget): Promise<Record<string, PermissionsAnswers[]>> {
  const ids = await prepare(target);
  await commitOffset(target);
  await createTransactionalId(target);
  const answers = new Map<PermissionsCase, Map<number, Map<string, string[]>>>();
  await Promise.all(users.map((user) =>
    askAs(user.name, target, (one, version, answer) => {
      const byVersion = entryOf(answers, one, () => new Map<number, Map<string, string[]>>());
      const byAnswer = entryOf(byVersion, version, () => new Map<string, string[]>());
      entryOf(byAnswer, answer, () => []).push(user.name);
    }, ids)
  ));
  return Object.fromEntries(
    permissionsCases.filter((one) => answers.has(one)).map((
      one,
    ) => [caseName(one), merged(answers.get(one)!)]),
  );
}

/** Whoever fetches all offsets of the group finds one, whether or not another user has committed already. */
export async function commitOffset(target: PermissionsTarget): Promise<void> {
  using admin = await connect(target.broker, "admin");
  const { topics: [committed] } = await admin.send(offsetCommit, 9, {
    groupId: "readers",
    memberId: "",
    topics: [{
      name: "orders",
      partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }],
    }],
  });
  check("commit an offset", committed!.partitions[0]!.errorCode);
}

/** ListTransactions must find this id, whether or not another user has initialized it already. */
async function createTransactionalId(target: PermissionsTarget): Promise<void> {
  using admin = await connect(target.broker, "admin");
  const request = {
    transactionalId: "payments",
    transactionTimeoutMs: 1000,
    producerId: -1,
    producerEpoch: -1,
  };
  await becomes(async () => {
    await admin.send(findCoordinator, 3, { key: request.transactionalId, keyType: 1 });
    return (await admin.send(initProducerId, 4, request)).errorCode;
  }, 0);
  // All partitions of the coordinator must be loaded.
  const filters = { stateFilters: [], producerIdFilters: [] };
  await becomes(async () => (await admin.send(listTransactions, 0, filters)).errorCode, 0);
}

/** Finds the versions that the listeners of a node offer to a client with this software name. */
export async function targetOf(
  broker: Address,
  controller: Address,
  clientSoftwareName = "wire-test",
): Promise<PermissionsTarget> {
  const places = [broker, controller];
  const served = await Promise.all(places.map(async (address) => {
    using client = await WireClient.connect(address);
    const { apiKeys } = await client.send(apiVersions, 3, {
      clientSoftwareName,
      clientSoftwareVersion: "1",
    });
    return new Map(apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]));
  }));
  const maxVersion = (key: number, onController: boolean) => served[Number(onController)]!.get(key) ?? null;
  return { broker, controller, maxVersion };
}

/** What each user is answered at each version. */
export function perUser(ranges: readonly PermissionsAnswers[]): Map<string, string> {
  const found = new Map<string, string>();
  for (const { versions, answers } of ranges) {
    const [from, to = from] = versions.split("-").map(Number);
    for (let version = from!; version <= to!; version++) {
      const named = new Map(
        Object.entries(answers).flatMap(([answer, who]) => who.map((one) => [one, answer])),
      );
      for (const { name } of users) {
        found.set(`v${version} ${name}`, named.get(name) ?? named.get("others")!);
      }
    }
  }
  return found;
}

export function caseName({ api, name, onController }: PermissionsCase): string {
  const where = onController === true ? " to a controller" : "";
  return `${apiByKey(api)!.name}${where}${name === undefined ? "" : `, ${name}`}`;
}

/** Makes the topics and the rules of all users. Resolves with the ids of topics by their names. */
export async function prepare(
  { broker }: Pick<PermissionsTarget, "broker">,
): Promise<ReadonlyMap<string, string>> {
  using admin = await connect(broker, "admin");
  const ids = new Map([["orders", await createTopic(admin, "orders")]]);
  const victims = users.flatMap(({ name }) => [victim(login(name), "name"), victim(login(name), "id")]);
  const shape = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const made = await admin.send(createTopics, 7, {
    topics: victims.map((name) => ({ name, ...shape })),
    timeoutMs: 30_000,
    validateOnly: false,
  });
  for (const { name, topicId } of made.topics) ids.set(name, topicId);
  await admin.send(createDelegationToken, 3, { renewers: [], maxLifetimeMs: -1 });
  const offsets = { name: "__consumer_offsets", ...shape };
  await admin.send(createTopics, 7, { topics: [offsets], timeoutMs: 5000, validateOnly: false });
  const creations = users.flatMap(({ name, acls }) =>
    acls.map((acl) => ({
      resourceName: acl.resourceType === ResourceType.CLUSTER ? CLUSTER_NAME : "*",
      resourcePatternType: PatternType.LITERAL,
      host: "*",
      ...acl,
      principal: `User:${login(name)}`,
    }))
  );
  const { results } = await admin.send(createAcls, 3, { creations });
  const failed = results.find(({ errorCode }) => errorCode !== 0);
  if (failed !== undefined) throw new Error(`create ACLs: ${failed.errorMessage}`);
  await untilKnown(broker);
  await becomes(async () => {
    const groups = [{ groupId: "any", topics: null }];
    return (await admin.send(offsetFetch, 8, { groups, requireStable: false })).groups![0]!.errorCode;
  }, 0);
  return ids;
}

/** A broker learns of permissions a while after the controller, the last one last. */
async function untilKnown(broker: Address): Promise<void> {
  using client = await connect(broker, login(users.at(-1)!.name));
  const request = { topics: [{ name: "orders" }], allowAutoTopicCreation: false };
  await becomes(async () => (await client.send(metadata, 9, request)).topics[0]?.errorCode, 0);
}

type Answered = (one: PermissionsCase, version: number, answer: string) => void;

export async function askAs(
  user: string,
  target: PermissionsTarget,
  onAnswer: Answered,
  ids: ReadonlyMap<string, string>,
): Promise<void> {
  for (const onController of [false, true]) {
    const address = onController ? target.controller : target.broker;
    let client = await connect(address, login(user));
    try {
      for (const one of permissionsCases.filter((other) => (other.onController ?? false) === onController)) {
        const api = apiByKey(one.api)!;
        const { min, max } = api.request.versions;
        const last = Math.min(one.versions?.[1] ?? max, target.maxVersion(api.key, onController) ?? -1);
        for (let version = one.versions?.[0] ?? min; version <= last; version++) {
          // Versions of Produce below this are only claimed.
          if (api.key === 0 && version < 3) continue;
          await probe(async () => {
            const answer = await ask(client, { api, version, one }, bodyOf(one, login(user), ids));
            if (answer === null) {
              client.close();
              client = await connect(address, login(user));
            }
            onAnswer(one, version, withoutName(answer ?? "closes the connection", login(user)));
          });
        }
      }
    } finally {
      client.close();
    }
  }
}

/** Null when the connection was closed instead. */
async function ask(
  client: WireClient,
  { api, version, one }: { readonly api: Api; readonly version: number; readonly one: PermissionsCase },
  body: object,
): Promise<string | null> {
  try {
    const response = await client.send(api, version, body as never);
    return JSON.stringify(summaryOf(response, { isUncertain: false, ...one }) ?? {});
  } catch (error) {
    if (error instanceof Error && error.message === "the broker closed the connection") return null;
    throw error;
  }
}

function bodyOf({ body }: PermissionsCase, login: string, ids: ReadonlyMap<string, string>): object {
  const made = typeof body === "function" ? body(login) : body;
  return withIds(made, ids) as object;
}

/** The same with the ids of topics in the place of what {@link idOf} stands for. */
function withIds(value: unknown, ids: ReadonlyMap<string, string>): unknown {
  if (typeof value === "string" && value.startsWith(ID_OF)) return ids.get(value.slice(ID_OF.length));
  if (Array.isArray(value)) return value.map((one) => withIds(one, ids));
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withIds(one, ids)]));
}

/** What is told of the one who asks is the same for everybody. */
function withoutName(answer: string, login: string): string {
  return answer.replaceAll(`victim-${login}-`, "victim-")
    .replaceAll(`"principalName":"${login}"`, '"principalName":"who asks"');
}

/** Kafka's own topics come into being with their first use, and those to be deleted go at any time. */
function isTransient(
  value: { readonly name?: unknown; readonly topic?: unknown } | null,
  api: number,
): boolean {
  const name = value?.name ?? value?.topic;
  if (typeof name !== "string") return false;
  return name.startsWith("__") || (api !== deleteTopics.key && name.startsWith("victim-"));
}

const TOLD =
  /^(errorCode|name|topic|topicName|groupId|resourceName|transactionalId|principalName)$|(ErrorCode|uthorizedOperations)$/;

/** The errors of clients that lack a right on a topic, group, the cluster, a transactional id or a token. */
const REFUSALS: readonly unknown[] = [29, 30, 31, 53, 65];

/** What permissions decide about; undefined when there is nothing of it. */
function summaryOf(
  value: unknown,
  one: Pick<PermissionsCase, "api"> & { readonly isUncertain: boolean },
): unknown {
  if (Array.isArray(value)) {
    const items = value.filter((item) => !isTransient(item, one.api)).map((item) => summaryOf(item, one))
      .filter((item) => item !== undefined).map((item) => JSON.stringify(item));
    return items.length === 0 ? undefined : items.sort().map((item) => JSON.parse(item));
  }
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return undefined;
  const kept = Object.entries(value)
    .map(([key, field]) => {
      // Which configs there are is compared elsewhere.
      if (key === "configs") {
        return [key, field?.length > 0 && !one.isUncertain ? "told" : undefined] as const;
      }
      if (!TOLD.test(key)) return [key, summaryOf(field, one)] as const;
      const isLeftOut = one.isUncertain && /errorCode$/i.test(key) && !REFUSALS.includes(field);
      return [key, isLeftOut ? undefined : field] as const;
    })
    .filter(([, field]) => field !== undefined && field !== 0 && field !== "");
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}

/** Puts neighbouring versions with the same answers for everybody together. */
function merged(
  byVersion: ReadonlyMap<number, ReadonlyMap<string, readonly string[]>>,
): PermissionsAnswers[] {
  const result: { from: number; to: number; answers: Record<string, readonly string[]> }[] = [];
  for (const [version, byAnswer] of [...byVersion].sort(([a], [b]) => a - b)) {
    const sorted = [...byAnswer].map(([answer, who]) => [answer, [...who].sort()] as const)
      .sort(([a], [b]) => a < b ? -1 : 1);
    const most = Math.max(...sorted.map(([, who]) => who.length));
    const usual = sorted.find(([, who]) => who.length === most)![0];
    const answers = Object.fromEntries(
      sorted.map(([answer, who]) => [answer, answer === usual ? ["others"] : who]),
    );
    const last = result.at(-1);
    if (last !== undefined && JSON.stringify(last.answers) === JSON.stringify(answers)) last.to = version;
    else result.push({ from: version, to: version, answers });
  }
  return result.map(({ from, to, answers }) => ({
    versions: from === to ? `${from}` : `${from}-${to}`,
    answers,
  }));
}

function entryOf<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = make());
  return value;
}
