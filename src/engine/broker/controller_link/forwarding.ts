/**
 * Forwards requests of clients to the controller, with the client's principal and address (KIP-590). The cluster's own
 * requests are sent unchanged, so that the controller charges them to no user.
 */

import type { ClientConnection } from "../../../client/connection/connection.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { collisionKey } from "../../../common/core/topic_names.ts";
import { codecOf, isFlexible } from "../../../common/protocol/codec.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { requestHeader } from "../../../common/protocol/header.ts";
import {
  createTopics,
  type CreateTopicsRequest,
} from "../../../common/protocol/messages/19_create_topics.ts";
import {
  deleteTopics,
  type DeleteTopicsRequest,
} from "../../../common/protocol/messages/20_delete_topics.ts";
import {
  createPartitions,
  type CreatePartitionsRequest,
} from "../../../common/protocol/messages/37_create_partitions.ts";
import { envelope } from "../../../common/protocol/messages/58_envelope.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import type { Access } from "../../server/access/access.ts";
import { describeClient } from "../../server/access/forwarded_client.ts";
import type { ApiCatalog } from "../../server/declaration.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { isClusterWork } from "../../server/limits/cluster_work.ts";
import type { ControllerChannel } from "./controller_channel.ts";

export interface ForwardingParts {
  readonly apis: ApiCatalog;
  readonly access: Access;
  readonly config: BrokerConfig;
  readonly channel: ControllerChannel;
}

/** A request gives up after this share of its time if no controller is active, so that its sender learns the reason. */
const LEADERLESS_SHARE = 0.9;

/** A client request to forward, with the context that identifies its sender. */
export interface Forwarded<A extends Api> {
  readonly request: Decoded<A["request"]>;
  readonly context: RequestContext;
}

/**
 * Forwards a request to the active controller and resolves with the response. Rejects with `NetworkError` on timeout.
 */
export function forwardToController<A extends Api>(
  { apis, channel, config }: ForwardingParts,
  api: A,
  { request, context }: Forwarded<A>,
): Promise<Decoded<A["response"]>> {
  // A decoded message is always encodable, but the compiler cannot prove that for a generic A.
  const body = request as Encodable<A["request"]>;
  const version = context.apiVersion;
  const times = timesOf(request as object, config.get("request.timeout.ms"));
  if (isClusterWork(context.connection)) return channel.send(api, body, { version, ...times });
  return channel.ask(
    api.name,
    (connection, timeoutMs) => sendEnvelope(connection, api, { apis, body, context, timeoutMs }),
    times,
  );
}

/**
 * Returns the timeouts of a forwarded request. Retries end shortly before the request's own timeout, or before
 * `defaultMs` if it has none. An attempt in flight may take the longer of the two.
 */
function timesOf({ timeoutMs = 0 }: { readonly timeoutMs?: number }, defaultMs: number) {
  const allowedMs = timeoutMs > 0 ? timeoutMs : defaultMs;
  return { timeoutMs: Math.max(allowedMs, defaultMs), leaderTimeoutMs: LEADERLESS_SHARE * allowedMs };
}

async function sendEnvelope<A extends Api>(
  connection: ClientConnection,
  api: A,
  { apis, body, context, timeoutMs }: {
    readonly apis: ApiCatalog;
    readonly body: Encodable<A["request"]>;
    readonly context: RequestContext;
    readonly timeoutMs: number;
  },
): Promise<Decoded<A["response"]>> {
  const { apiVersion, correlationId, clientId } = context;
  const writer = new ByteWriter(512);
  codecOf(requestHeader, isFlexible(api.request, apiVersion) ? 2 : 1).encode(writer, {
    requestApiKey: api.key,
    requestApiVersion: apiVersion,
    correlationId,
    clientId,
  });
  codecOf(api.request, apiVersion).encode(writer, body as never);
  const { errorCode, responseData } = await connection.send(
    envelope,
    { requestData: writer.written, ...describeClient(context.connection) },
    { timeoutMs },
  );
  // Passes NOT_CONTROLLER on as if it were the response. The caller then retries with another controller.
  if (errorCode === ErrorCode.NOT_CONTROLLER) return { errorCode } as unknown as Decoded<A["response"]>;
  if (responseData === null) {
    const reason = `The controller rejects forwarded requests from this broker: ${
      errorInfo(errorCode).name
    }.`;
    const error = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: reason };
    return apis.refusalOf(api, body as Decoded<A["request"]>, error) as Decoded<A["response"]>;
  }
  const reader = new ByteReader(responseData);
  reader.readInt32();
  if (isFlexible(api.response, apiVersion)) reader.skipTaggedFields();
  return codecOf(api.response, apiVersion).decode(reader) as Decoded<A["response"]>;
}

// Splits a large CreateTopics, CreatePartitions or DeleteTopics request to the controller into smaller requests, and
// merges their responses. Related items stay in the same request.
//
// Each request becomes one batch in the metadata log, and nodes apply a batch without pausing. So without splitting, a
// large request would block the event loop of every node.

/** A large request is split into smaller requests with this many topics each. */
const TOPICS_PER_PART = 64;
/**
 * The maximum number of partitions that the controller creates in one request. A request above this limit must be
 * rejected, so it is forwarded without being split.
 */
const MAX_PARTITIONS = 10_000;

/** The cluster data that is needed to split a request. */
export interface Cutting {
  /** The partition count for a topic whose request does not specify one. */
  readonly defaultPartitions: number;
  /** Returns the name of the topic with this id. */
  readonly nameOf: (topicId: string) => string | undefined;
}

/**
 * Splits a CreateTopics request that has more topics than the controller allows in one request. `within` has the topics
 * up to the limit. `beyond` has the rest, or is null.
 *
 * The caller need not send `beyond`. The controller would reject all its topics, and would delay other requests while
 * doing so.
 */
export function withinReach<R>(api: Api, request: R): readonly [within: R, beyond: R | null] {
  if (api.key !== createTopics.key) return [request, null];
  const { topics } = request as CreateTopicsRequest;
  if (topics.length <= MAX_PARTITIONS) return [request, null];
  const names = new Set<string>();
  for (const { name } of topics) if (names.size < MAX_PARTITIONS) names.add(name);
  const [within, beyond] = [true, false].map((isWithin) => ({
    ...request,
    topics: topics.filter(({ name }) => names.has(name) === isWithin),
  }));
  return [within!, beyond!.topics.length === 0 ? null : beyond!];
}

/** Splits a large request into smaller ones. A request that needs no splitting is returned as the only element. */
export function partsOf<A extends Api>(
  api: A,
  request: Decoded<A["request"]>,
  cutting: Cutting,
): readonly Decoded<A["request"]>[] {
  return cut(api, request, cutting) as readonly Decoded<A["request"]>[] | null ?? [request];
}

function cut(api: Api, request: unknown, { defaultPartitions, nameOf }: Cutting): readonly unknown[] | null {
  switch (api.key) {
    case createTopics.key: {
      const whole = request as CreateTopicsRequest;
      if (whole.topics.length <= TOPICS_PER_PART) return null;
      let partitions = 0;
      for (const { numPartitions, assignments } of whole.topics) {
        partitions += assignments.length || (numPartitions < 0 ? defaultPartitions : numPartitions);
      }
      if (partitions > MAX_PARTITIONS) return null;
      return groups(whole.topics, ({ name }) => collisionKey(name)).map((topics) => ({ ...whole, topics }));
    }
    case createPartitions.key: {
      const whole = request as CreatePartitionsRequest;
      if (whole.topics.length <= TOPICS_PER_PART) return null;
      return groups(whole.topics, ({ name }) => name).map((topics) => ({ ...whole, topics }));
    }
    case deleteTopics.key: {
      const whole = request as DeleteTopicsRequest;
      if (whole.topics.length + whole.topicNames.length <= TOPICS_PER_PART) return null;
      const byName = groups(whole.topicNames, (name) => name);
      const both = groups(whole.topics, ({ name, topicId }) => name ?? nameOf(topicId) ?? topicId);
      return [
        ...byName.map((topicNames) => ({ ...whole, topicNames, topics: [] })),
        ...both.map((topics) => ({ ...whole, topicNames: [], topics })),
      ];
    }
    default:
      return null;
  }
}

/**
 * Splits items into groups of limited size. Items with the same key stay together, because their results depend on each
 * other.
 */
function groups<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  const all: T[][] = [];
  for (const same of Map.groupBy(items, keyOf).values()) {
    const last = all.at(-1);
    if (last === undefined || last.length >= TOPICS_PER_PART) all.push(same);
    else last.push(...same);
  }
  return all;
}

/**
 * Merges the responses to a split request into one response. Lists are concatenated, and a numeric field gets the
 * maximum value.
 */
export function joined<T extends object>(responses: readonly T[]): T {
  if (responses.length === 1) return responses[0]!;
  const whole: Record<string, unknown> = {};
  for (const response of responses) {
    for (const [name, value] of Object.entries(response)) {
      const before = whole[name];
      if (before === undefined) whole[name] = Array.isArray(value) ? [...value] : value;
      else if (Array.isArray(before)) { for (const one of value) before.push(one); }
      else if (typeof before === "number") whole[name] = Math.max(before, value);
    }
  }
  return whole as T;
}
