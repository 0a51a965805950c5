/**
 * Sends requests to the coordinator of a group or transactional id. Finds the coordinator, and finds it again after it
 * has moved.
 *
 * A group member opens its own connections to the coordinator. On a shared connection, a waiting JoinGroup or Fetch
 * would delay all later requests.
 */

import { messageOf } from "../../common/core/errors.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { findCoordinator } from "../../common/protocol/messages/10_find_coordinator.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import type { ClientConnection } from "../connection/connection.ts";
import { Connections } from "../connection/connections.ts";
import { BrokerError, isConnectionError, mustSucceed, UnreachableError } from "../errors.ts";
import { LONG_WAIT_MS } from "../leaders.ts";

/**
 * A client has two connections to the coordinator, called channels. Requests on one channel are handled in order, and
 * do not delay the other channel.
 */
export type Channel = "membership" | "offsets";

/** The options of a request to the coordinator. */
export interface AskOptions<R> {
  readonly channel?: Channel;
  /** Extracts the coordinator's error code from a response, or NONE. By default, {@link errorIn} is used. */
  readonly errorOf?: (response: R) => number;
  /** Additional error codes that count as temporary, so that the request is retried. */
  readonly passing?: ReadonlySet<number>;
  /** Called after an error in `passing`. It may reject, which ends the retries. */
  readonly onPassing?: (() => Promise<void>) | undefined;
  /** The timeout of one request, in milliseconds. Default: the cluster's request timeout. */
  readonly requestTimeoutMs?: number;
  /** How long to keep retrying, in milliseconds. 0 means one attempt. Default: the cluster's request timeout. */
  readonly timeoutMs?: number;
  /** An upper limit for the API version. By default, the highest version that both sides support is used. */
  readonly version?: number;
}

type Coordinator = Address & { readonly nodeId: number };

/** The key types of FindCoordinator. */
const KEY_TYPES = { group: 0, transaction: 1 } as const;

/** Errors that mean that this broker is not the coordinator, or not yet. */
const moved: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
]);

/**
 * Returns the top-level error code of a response, or else that of its first item. One item is enough, because a
 * coordinator-level error is repeated for every item.
 */
export function errorIn(response: unknown): number {
  if (typeof response !== "object" || response === null) return ErrorCode.NONE;
  if ("errorCode" in response) return response.errorCode as number;
  return errorIn(Object.values(response).find(Array.isArray)?.[0]);
}

export class CoordinatorClient {
  readonly #cluster: Cluster;
  readonly #key: string;
  readonly #kind: keyof typeof KEY_TYPES;
  readonly #isShared: boolean;
  /** The two connections to the coordinator: one for membership requests and one for offset requests. */
  readonly #connections: Connections;
  /** Counts the calls of `abandon` for each channel, so that a running request notices that it must not be retried. */
  readonly #abandoned = { membership: 0, offsets: 0 };
  #coordinator: Coordinator | null = null;
  #closed = false;

  /**
   * With the option `shared`, this client uses the cluster's connections instead of opening its own. That is suitable
   * for requests that the coordinator responds to at once.
   */
  constructor(
    cluster: Cluster,
    key: string,
    options: { readonly shared?: boolean; readonly kind?: keyof typeof KEY_TYPES } = {},
  ) {
    this.#cluster = cluster;
    this.#connections = new Connections(cluster.connectionOptions);
    this.#key = key;
    this.#kind = options.kind ?? "group";
    this.#isShared = options.shared ?? false;
  }

  /** The coordinator's node id; -1 if it is not known. */
  get nodeId(): number {
    return this.#coordinator?.nodeId ?? -1;
  }

  /**
   * Sends a request to the coordinator, and retries while the coordinator is moving or loading. Throws {@link
   * UnreachableError} if no response comes in time. Throws {@link BrokerError} if the coordinator cannot be found, or
   * if a retried error code lasts until the timeout. A response with any other error code is returned.
   */
  async ask<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
    options: AskOptions<Decoded<A["response"]>> = {},
  ): Promise<Decoded<A["response"]>> {
    const { channel = "membership", errorOf = errorIn, timeoutMs = this.#cluster.options.requestTimeoutMs } =
      options;
    const retries = new Retries(this.#cluster.options, { timeoutMs });
    const abandoned = this.#abandoned[channel];
    let hasReplacedConnection = false;
    while (true) {
      let problem: Error;
      try {
        const response = await this.#askOnce(api, request, { ...options, channel });
        const code = errorOf(response);
        const passes = code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || options.passing?.has(code);
        if (!moved.has(code) && !passes) return response;
        if (moved.has(code)) this.forget();
        problem = new BrokerError(
          `cannot send a request to the coordinator of ${this.#kind} "${this.#key}"`,
          code,
        );
        if (errorIn(response) === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
          this.#cluster.options.onLoading?.(problem, !retries.isWithin(LONG_WAIT_MS));
        }
      } catch (error) {
        const isTransient = isConnectionError(error) || (error instanceof BrokerError && error.retriable);
        if (!isTransient || this.#closed || abandoned !== this.#abandoned[channel]) throw error;
        const brokerId = this.nodeId < 0 ? null : this.nodeId;
        if (brokerId !== null) this.#cluster.lostResponses++;
        problem = error instanceof BrokerError ? error : new UnreachableError(messageOf(error), brokerId);
        this.forget();
        if (!hasReplacedConnection && this.#cluster.mayReplaceConnection(error, timeoutMs)) {
          hasReplacedConnection = true;
          continue;
        }
      }
      if (problem instanceof BrokerError && options.passing?.has(problem.code)) await options.onPassing?.();
      if (!await retries.next() || abandoned !== this.#abandoned[channel]) throw problem;
    }
  }

  /** Makes the next request look for the coordinator again. */
  forget(): void {
    this.#coordinator = null;
    this.#connections.closeAll();
  }

  /** Closes the connection `channel` and rejects its pending request. The next request opens a new connection. */
  abandon(channel: Channel): void {
    this.#abandoned[channel]++;
    this.#connections.close(channel);
  }

  close(): void {
    this.#closed = true;
    this.#connections.closeAll();
  }

  async #askOnce<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
    { channel, version, requestTimeoutMs }: AskOptions<never> & { readonly channel: Channel },
  ): Promise<Decoded<A["response"]>> {
    if (this.#closed) throw new NetworkError("closed", `${this.#kind} "${this.#key}": the client was closed`);
    const coordinator = this.#coordinator ??= await this.#find();
    const connection = await this.#connect(coordinator, channel);
    return await connection.send(api, request, {
      ...(version === undefined ? {} : { version }),
      ...(requestTimeoutMs === undefined ? {} : { timeoutMs: requestTimeoutMs }),
    });
  }

  async #connect(coordinator: Coordinator, channel: Channel): Promise<ClientConnection> {
    if (!this.#isShared) return await this.#connections.to(coordinator, channel);
    if (!this.#cluster.brokers.has(coordinator.nodeId)) await this.#cluster.refresh([]);
    return await this.#cluster.connectionTo(coordinator.nodeId);
  }

  async #find(): Promise<Coordinator> {
    const response = await this.#cluster.sendToAny(findCoordinator, {
      key: this.#key,
      keyType: KEY_TYPES[this.#kind],
      coordinatorKeys: [this.#key],
    });
    // Up to version 3, a FindCoordinator response has a single result instead of a list.
    const found = response.coordinators?.[0] ?? response;
    const { errorCode = ErrorCode.NONE, errorMessage = null, nodeId = -1, host = "", port = -1 } = found;
    mustSucceed(`cannot find the coordinator of ${this.#kind} "${this.#key}"`, { errorCode, errorMessage });
    this.#cluster.connectionOptions.watch.add({ nodeId, host, port });
    return { nodeId, host, port };
  }
}
