/**
 * Sends requests that could be taken in more than one way: null, nothing, twice, too long, negative, not there. Each
 * goes out at every version. The answers of Apache Kafka are in tests/golden/odd_requests.json.
 */

import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { apiByKey } from "../all_apis.ts";
import type { Api, Field, Fields } from "../../../src/common/protocol/schema.ts";
import { inRange } from "../../../src/common/protocol/versions.ts";
import { createTopic, produceTo } from "../requests.ts";
import { batch } from "../batches.ts";
import { until } from "../eventually.ts";
import { GroupMember } from "../group_member.ts";
import { WireClient } from "../wire.ts";

/** What a case may need to make its request. */
export interface OddContext {
  readonly client: WireClient;
  readonly version: number;
  /** A name that nothing else has. */
  readonly fresh: string;
  /** The id of a topic that was there before. */
  readonly idOf: (topic: string) => string;
}

/** Fields that a version lacks are left out, those that are missing have their defaults. */
export type OddBody = object | ((context: OddContext) => object | Promise<object>);

/** For each API its requests by what is odd about them. */
export type OddCases = Readonly<Record<number, Readonly<Record<string, OddBody>>>>;

/** Answers by case and by versions: `{"ListOffsets, no such topic": {"1-3": ..., "4-11": ...}}`. */
export type OddAnswers = Record<string, Record<string, unknown>>;

/** What both brokers are configured with. */
export const oddConfigs: Readonly<Record<string, string>> = {
  "offsets.topic.num.partitions": "1",
  "offsets.topic.replication.factor": "1",
  "transaction.state.log.num.partitions": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "group.initial.rebalance.delay.ms": "0",
  "auto.create.topics.enable": "false",
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

/** An answer that takes longer is none. */
const TIMEOUT_MS = 20_000;

/** Asks everything of a broker that is new. */
export async function askOddities(address: Address, cases: OddCases): Promise<OddAnswers> {
  const ids = await prepare(address);
  const answers: OddAnswers = {};
  let client = await WireClient.connect(address);
  for (const [key, byName] of Object.entries(cases)) {
    const api = apiByKey(Number(key))!;
    const { min, max } = api.request.versions;
    for (const [name, body] of Object.entries(byName)) {
      const byVersion: [number, string][] = [];
      for (let version = min; version <= max; version++) {
        const fresh = `odd-${api.key}-${Object.keys(byName).indexOf(name)}-v${version}`;
        const context = { client, version, fresh, idOf: (topic: string) => ids.get(topic)! };
        const said = await ask(api, context, body);
        if (said === undefined) continue;
        byVersion.push([version, JSON.stringify(said).replaceAll(fresh, "fresh")]);
        if (typeof said !== "string") continue;
        client.close();
        client = await WireClient.connect(address);
      }
      answers[`${api.name}, ${name}`] = merged(byVersion);
    }
  }
  client.close();
  return answers;
}

/** Three topics, one of them with records, and a group with a member. */
async function prepare(address: Address): Promise<ReadonlyMap<string, string>> {
  using client = await WireClient.connect(address);
  const ids = new Map<string, string>();
  for (const [name, partitions] of [["one", 1], ["three", 3], ["compacted", 1]] as const) {
    // The records are old.
    const kept = name === "compacted" ? { "cleanup.policy": "compact" } : { "retention.ms": "-1" };
    ids.set(name, await createTopic(client, name, { partitions, configs: kept }));
  }
  for (let index = 0; index < 5; index++) {
    const record = { key: "k", value: `${index}`, timestamp: 1_700_000_000_000 + index };
    await produceTo(client, { topic: "one" }, batch([record]));
  }
  await new GroupMember(client, "nobody").untilCoordinated();
  for (const transactionalId of ["nobody", null]) {
    await until(async () => {
      // Which creates the topic of transactions.
      await client.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: ["nobody"] });
      const { errorCode } = await client.send(initProducerId, 5, {
        transactionalId,
        transactionTimeoutMs: 1_000,
      });
      return errorCode === 0;
    }, "a producer id");
  }
  return ids;
}

/** A text when there was no answer; undefined when the version cannot say this. */
async function ask(api: Api, context: OddContext, body: OddBody): Promise<unknown> {
  const made = typeof body === "function" ? await body(context) : body;
  const request = filled(api.request.fields, made, context.version);
  if (request === undefined) return undefined;
  let timer;
  const late = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve("is silent"), TIMEOUT_MS);
  });
  const answer = context.client.send(api, context.version, request as never)
    .then((response) => told(response, ""), (error: unknown) => {
      if (error instanceof Error && error.message.includes("closed the connection")) {
        return "closes the connection";
      }
      throw error;
    });
  answer.catch(() => {});
  try {
    return await Promise.race([answer, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** The structure with defaults for what is missing; undefined when it has a null that the version does not allow. */
function filled(fields: Fields, given: unknown, version: number): Record<string, unknown> | undefined {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    if (!inRange(version, field.versions)) continue;
    const value = (given as Record<string, unknown>)[name];
    if (value === undefined && field.tag !== undefined) continue;
    const whole = value === undefined ? absent(field, version) : completed(field, value, version);
    if (whole === undefined) return undefined;
    result[name] = whole;
  }
  return result;
}

function completed(field: Field, value: unknown, version: number): unknown {
  if (value === null) return inRange(version, field.nullable) ? null : undefined;
  if (field.type === "struct") return filled(field.fields!, value, version);
  if (field.type !== "array") return value;
  const items = (value as unknown[]).map((one) => completed(field.element!, one, version));
  return items.includes(undefined) ? undefined : items;
}

function absent(field: Field, version: number): unknown {
  if (field.default !== undefined) return field.default;
  if (field.type === "array") return [];
  if (field.type === "struct") return filled(field.fields!, {}, version);
  if (field.type === "string") return "";
  if (field.type === "uuid") return ZERO_UUID;
  if (field.type === "bool") return false;
  return field.type === "bytes" || field.type === "records" ? new Uint8Array(0) : 0;
}

/** Depends on the machine, or is for people. */
const untold =
  /^(errorMessage|throttleTimeMs|host|port|rack|clusterId|logDir|documentation|clientHost|batchIndexErrorMessage|usableBytes|totalBytes)$/;

/** Our own tagged fields of a Fetch response. With these values they are not sent. */
const REPAIR_DEFAULTS: Readonly<Record<string, unknown>> = {
  logEndOffset: -1,
  missingTo: -1,
  epochs: null,
  acceptedLosses: null,
};

/** What is told of an answer: no texts for people, nothing that another run would have otherwise. */
function told(value: unknown, key: string): unknown {
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (Array.isArray(value)) {
    // What is there by then is not what was asked about.
    if (value.length > 4) return "many";
    const items = value.map((one) => told(one, key)).map((one) => JSON.stringify(one));
    return items.sort().map((one) => JSON.parse(one));
  }
  if (typeof value === "object" && value !== null) {
    const isUnset = (name: string, one: unknown) =>
      ["strays", "unopened", "build", "findings", "visibleTopics"].includes(name)
        ? (one as unknown[] | string).length === 0
        : ["compaction", "uses"].includes(name) && one === null ||
          "missingTo" in value && REPAIR_DEFAULTS[name] === one;
    const kept = Object.entries(value).filter(([name, one]) => !untold.test(name) && !isUnset(name, one))
      .map(([name, one]) => [name, told(one, name)] as const)
      .filter(([, one]) => one !== 0 && one !== false && one !== "NONE");
    return Object.fromEntries(kept);
  }
  if (typeof value === "number") return toldNumber(value, key);
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "string") return value;
  if (/Id$/.test(key) && /^[\w-]{22}$/.test(value)) return /^A+$/.test(value) ? "no id" : "an id";
  return value.replace(/[0-9a-f]{8}-[0-9a-f-]{27}/, "*");
}

function toldNumber(value: number, key: string): unknown {
  if (/errorCode$/i.test(key)) return errorInfo(value).name;
  // Times of now.
  if (value > 1_750_000_000_000) return "now";
  return /^(producerId|sessionId|baseOffset)$/.test(key) && value >= 0 ? "some" : value;
}

/** Puts neighbouring versions with the same answer together. */
function merged(byVersion: readonly (readonly [number, string])[]): Record<string, unknown> {
  const ranges: { from: number; to: number; answer: string }[] = [];
  for (const [version, answer] of byVersion) {
    const last = ranges.at(-1);
    if (last?.answer === answer) last.to = version;
    else ranges.push({ from: version, to: version, answer });
  }
  return Object.fromEntries(
    ranges.map(({ from, to, answer }) => [from === to ? `${from}` : `${from}-${to}`, JSON.parse(answer)]),
  );
}
