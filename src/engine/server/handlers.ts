/**
 * The handler table: one entry for each API that a listener serves, with its versions and its handler. ApiVersions is
 * built from these entries, so it advertises only what is served. This file also defines the contract of a handler, and
 * the request context that it receives.
 */

import { assert } from "../../common/core/assert.ts";
import type { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import type { Pending, SoonTask } from "../../common/core/work/later.ts";
import type { Steps } from "../../common/core/work/steps.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { codecOf, isFlexible } from "../../common/protocol/codec.ts";
import type { RequestError } from "../../common/protocol/error_codes.ts";
import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import { inRange, type VersionRange } from "../../common/protocol/versions.ts";
import type { Principal } from "../../common/security/principal.ts";
import type { LoginGate } from "./access/login_gate.ts";
import type { ConnectionActivity } from "./connection/connection_activity.ts";
import type { Reserving, ResponseRoom } from "./limits/unsent_responses.ts";
import { refusalOf, type Refusing } from "./refusals.ts";

/** Sends unsolicited responses (server push). Only Sluice's own APIs have them. */
export interface Pushes {
  /**
   * Runs `task` when the code that runs now has ended and all earlier responses are written; never if the connection
   * closes first. A connection keeps one such task at a time.
   */
  whenWritten(task: SoonTask): void;
  /** Encodes and writes a response at once. Call it only from a task of {@link whenWritten}. */
  push(api: Api, version: number, body: unknown): void;
}

/** The connection on which a request arrived. */
export interface ConnectionInfo {
  /** The connection id, unique within its server. */
  readonly id: number;
  /** The listener's name, such as "PLAINTEXT" or "CONTROLLER". */
  readonly listener: string;
  /** The server address that the client connected to. */
  readonly local: Address;
  readonly remote: Address;
  /** The authenticated identity of the client. */
  readonly principal: Principal;
  /**
   * Whether a node of this cluster has opened the connection, for its own work or for a user whom it impersonates. Only
   * socket connections have it.
   */
  readonly isInternal?: boolean;
  /** Whether the client has presented the secret of a registered node. Only socket connections have it. */
  readonly hasNodeSecret?: boolean;
  /** The SASL state of the connection; null on a listener without SASL. */
  readonly gate: LoginGate | null;
  /** Whether a response may reference file ranges instead of holding their bytes. Some runtimes still copy them. */
  readonly sendsFiles: boolean;
  /** The memory budget for responses that clients have not read yet; absent if there is no limit. */
  readonly unsent?: ResponseRoom | undefined;
  /**
   * The client's name and traffic counters, for the list of open connections. Undefined for a request that another
   * broker forwarded.
   */
  readonly activity?: ConnectionActivity;
  /** Only socket connections have it. */
  readonly pushes?: Pushes;
  readonly closed: boolean;
  /** Whether the connection is closed, or the client has closed its sending side. Only socket connections have it. */
  readonly hasEnded?: boolean;
  close(): void;
  /** Closes the connection after responding to the requests in progress. Only socket connections have this method. */
  drain?(): void;
  /** Logs that a handler failed. Returns false if the connection must close; the caller then rethrows the error. */
  survives(error: unknown, api: Api): boolean;
  /**
   * Keeps the current request's bytes in the receive buffer until the returned function is called. Only socket
   * connections have this method.
   * - The connection starts no other request in the meantime.
   * - Closing the connection frees the bytes early, so check {@link closed} before reading them.
   */
  keepRequest?(): () => void;
  /**
   * Lets the pipelined requests of one API that have arrived together share a `task`. Returns false, and does nothing,
   * if the current request has arrived alone or its handler has yielded. Only socket connections have this method.
   *
   * The task runs once, synchronously after the last of these handlers has returned or yielded. Until then the bytes of
   * the requests stay valid, and their responses are not encoded, so the task can still change them.
   */
  deferToLastPipelined?(task: () => void): boolean;
  /** Replaces the principal and the remote host. Only socket connections have this method. */
  impersonate?(principal: Principal, host: string): void;
  /** Stops reading requests for `durationMs`, to throttle the client. Responses are still sent. */
  mute(durationMs: number): void;
  /**
   * Calls `task` once when the connection closes or the client closes its sending side, or immediately if that has
   * happened. In the second case {@link closed} is still false, and responses are still sent. Returns a function that
   * cancels the task. Call that function when the request is done. Otherwise the task keeps the request in memory until
   * the connection closes.
   */
  onClose(task: () => void): () => void;
}

/** Whether the requests of a connection are a node's own work, and not that of a user. */
export function isFromNode({ isInternal = false, principal }: ConnectionInfo): boolean {
  return isInternal && principal.via === undefined;
}

/** The context of a request. */
export interface RequestContext extends Reserving {
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  readonly connection: ConnectionInfo;
  /** The time at which the last byte of the request was read, in monotonic milliseconds. */
  readonly receivedMs: number;
  /** The size of the request with its header; absent for a request that a broker makes up itself. */
  readonly requestBytes?: number;
  /** The previous request of the connection; absent if it had its response when this one began. */
  readonly earlier?: { answered(): Promise<void> } | undefined;
  /** Set by a handler that waits only for the client's sake. It is told when {@link ConnectionInfo.hasEnded} is set. */
  wait?: { onClientEnded(): void } | undefined;
  /** A handler that returns {@link NO_RESPONSE} despite an error leaves the error response here, for the log. */
  unsentResponse?: unknown;
  /** Set if an interceptor makes the request, or a part of it, fail. The interceptor logs that itself. */
  isIntercepted?: true;
  /** Set by an interceptor for a Produce request that is checked, but not appended. */
  readonly validateOnly?: true;
  /** Returns the error code with which an interceptor refuses a partition of this request, or NONE. */
  interceptPartition?: (topic: string, partition: number) => number;
  /** The valid offsets of the first partition that a Fetch refuses with OFFSET_OUT_OF_RANGE, for the log. */
  validOffsets?: { readonly startOffset: number; readonly endOffset: number };
}

/** Returned by a handler when the client expects no response (Produce with acks=0). */
export const NO_RESPONSE = Symbol("no response");

/** The final result of a handler. */
type HandlerResult<A extends Api> = Encodable<A["response"]> | typeof NO_RESPONSE;

/**
 * Handles one request. Returns the response, or a `Later` or a promise of it. A handler may also be a generator with
 * such a result; other requests run whenever it yields.
 *
 * The fields of the request stay valid, except for the record batches of a Produce request. These point into a reused
 * receive buffer, and become invalid:
 * - normally, when the handler returns or first awaits;
 * - in a generator whose {@link Overlap} is "same", when the generator ends or the connection closes.
 */
export type Handle<A extends Api> = (
  request: Decoded<A["request"]>,
  context: RequestContext,
) => HandlerResult<A> | Pending<HandlerResult<A>> | Steps<HandlerResult<A> | Pending<HandlerResult<A>>>;

/**
 * Says which requests may start while an earlier request of this API is still running on the same connection.
 * - "none": No request may start. As in Kafka, each request sees the effects of all earlier requests.
 * - "same": Requests of the same API may start, which speeds up clients that pipeline them. The handler must make all
 *   its changes before it returns or its generator ends. After that it may only wait, for example for replicas. A
 *   handler that reads state must first wait for {@link RequestContext.earlier}.
 *
 * So a later response never shows an older state. On a listener that only the cluster's nodes use, all requests may
 * overlap.
 */
export type Overlap = "none" | "same";

/** An entry of the handler table. */
export interface Handler {
  readonly api: Api;
  /** The API versions that this handler serves: a subrange of the versions that the API declares. */
  readonly versions: VersionRange;
  /**
   * The lowest version that ApiVersions advertises. It is usually the lowest served version, but it is lower for
   * Produce (KAFKA-18659).
   */
  readonly advertisedMin: number;
  readonly overlap: Overlap;
  /**
   * True for an API that Kafka does not serve on this listener. ApiVersions advertises such an API only to Sluice's own
   * clients.
   */
  readonly isOwn: boolean;
  /** Whether ApiVersions advertises the API now. It is served either way, for clients that have seen it earlier. */
  readonly isOffered?: (() => boolean) | undefined;
  readonly refusal?: Refusing["refusal"];
  // deno-lint-ignore no-explicit-any -- each entry's own types are checked where it is made, in handler()
  readonly handle: (request: any, context: RequestContext) => any;
}

/** An authorization check for a whole API. Returns the error if the client is denied, otherwise null. */
export type Guard = (context: RequestContext) => RequestError | null;

export interface HandlerOptions<A extends Api> extends Refusing<A> {
  /** All declared versions of the API by default. */
  readonly versions?: VersionRange;
  readonly advertisedMin?: number;
  readonly overlap?: Overlap;
  readonly isOwn?: boolean;
  readonly isOffered?: (() => boolean) | undefined;
  readonly needs?: Guard | undefined;
}

/** Creates an entry of the handler table. */
export function handler<A extends Api>(api: A, handle: Handle<A>, options: HandlerOptions<A> = {}): Handler {
  const versions = options.versions ?? api.request.versions;
  assert(
    versions.min >= api.request.versions.min && versions.max <= api.request.versions.max,
    `${api.name} is declared for versions ${api.request.versions.min}-${api.request.versions.max}`,
  );
  const { advertisedMin = versions.min, overlap = "none", isOwn = false, isOffered, needs } = options;
  const guardedHandle = needs === undefined ? handle : guarded(options, needs, handle);
  const refusal = options.refusal as Handler["refusal"];
  return { api, versions, advertisedMin, overlap, isOwn, isOffered, refusal, handle: guardedHandle };
}

function guarded<A extends Api>(declared: Refusing<A>, needs: Guard, handle: Handle<A>): Handle<A> {
  return (request, context) => {
    const refusal = needs(context);
    return refusal === null ? handle(request, context) : refusalOf(declared, request, refusal);
  };
}

/** One version of a handler's API, with everything that is the same for all its requests. */
export interface Route {
  readonly handler: Handler;
  readonly version: number;
  /** Whether the headers end in tagged fields. */
  readonly hasRequestTags: boolean;
  readonly hasResponseTags: boolean;
  /** After SaslHandshake v0 (KIP-43), clients send tokens without a header, and the response is a raw token too. */
  readonly isRaw: boolean;
  readonly decode: (reader: ByteReader) => unknown;
  readonly encode: (writer: ByteWriter, response: unknown) => void;
}

function routeOf(handler: Handler, version: number): Route {
  const { key, request, response } = handler.api;
  return {
    handler,
    version,
    hasRequestTags: isFlexible(request, version),
    // ApiVersions keeps header v0, so that any client can read it.
    hasResponseTags: isFlexible(response, version) && key !== apiVersions.key,
    isRaw: false,
    decode: codecOf(request, version).decode,
    encode: codecOf(response, version).encode as Route["encode"],
  };
}

/** The APIs that one listener serves, by key. */
export class HandlerTable {
  readonly #byKey: (Handler | undefined)[] = [];
  /** The routes that have been used, by API key and version. */
  readonly #routes = new Map<number, Route>();

  constructor(handlers: Iterable<Handler>) {
    for (const one of handlers) {
      assert(this.#byKey[one.api.key] === undefined, `API ${one.api.key} must be registered once`);
      this.#byKey[one.api.key] = one;
    }
  }

  get(apiKey: number): Handler | undefined {
    return this.#byKey[apiKey];
  }

  /** Returns undefined for an API or a version that is not served. */
  route(apiKey: number, version: number): Route | undefined {
    const id = apiKey << 16 | version & 0xffff;
    let route = this.#routes.get(id);
    if (route !== undefined) return route;
    const handler = this.get(apiKey);
    if (handler === undefined || !inRange(version, handler.versions)) return undefined;
    this.#routes.set(id, route = routeOf(handler, version));
    return route;
  }

  /** All entries in the order of their keys. */
  get handlers(): Handler[] {
    return this.#byKey.filter((one) => one !== undefined);
  }
}
