/**
 * Sends a broker's requests to the active controller over one connection. The connection is in memory if this node is
 * both broker and controller.
 *
 * A request is retried until its timeout after NOT_CONTROLLER or a failed connection. If only the response was lost,
 * the controller receives the request twice. A change of controller triggers an immediate retry.
 */

import type { ClientConnection, ClientConnectionOptions } from "../../../client/connection/connection.ts";
import { NodeLink } from "../../../client/connection/node_link.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isSameAddress } from "../../../common/platform/network/address.ts";
import { type Address, NetworkError } from "../../../common/platform/network/network.ts";
import type { Clock, Random, Timers } from "../../../common/platform/platform.ts";
import { retryWaitMs } from "../../../common/platform/time/backoff.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";

export interface ControllerChannelOptions extends ClientConnectionOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /**
   * Returns the address of the active controller, as far as this node knows it. Returns null while there is no active
   * controller.
   */
  readonly controllerAddress: () => Address | null;
  /**
   * Calls `listener` whenever the controller's address may have changed. If this option is omitted, the address is
   * polled.
   */
  readonly onControllerChange?: (listener: () => void) => void;
}

const FIRST_BACKOFF_MS = 5;
/** The timeout for connecting to a controller, including the ApiVersions request. */
const CONNECT_TIMEOUT_MS = 3_000;

export class ControllerChannel {
  readonly #options: ControllerChannelOptions;
  #link: NodeLink | undefined;
  /** Retired connections. They take no new requests, and stay open only to receive outstanding responses. */
  readonly #retired = new Set<NodeLink>();
  #closed = false;
  readonly #pauses = new Set<() => void>();
  readonly #listeners = new Set<() => void>();

  constructor(options: ControllerChannelOptions) {
    this.#options = options;
    options.onControllerChange?.(() => this.#onChange());
  }

  /** Whether this node knows an active controller. */
  get hasController(): boolean {
    return this.#options.controllerAddress() !== null;
  }

  /** Calls `listener` whenever the active controller may have changed; returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Sends `request` and resolves with the response of an active controller. Rejects with `NetworkError` when no
   * controller responds within `timeoutMs`.
   */
  send<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
    options: { readonly version?: number; readonly timeoutMs?: number; readonly leaderTimeoutMs?: number } =
      {},
  ): Promise<Decoded<A["response"]>> {
    const version = options.version === undefined ? {} : { version: options.version };
    return this.ask(
      api.name,
      (connection, timeoutMs) => connection.send(api, request, { ...version, timeoutMs }),
      options,
    );
  }

  /**
   * Like the method {@link send}, for a request that can be built only once the connection exists. The callback builds
   * and sends the request, and is called again for each retry.
   */
  async ask<Response>(
    name: string,
    send: (connection: ClientConnection, timeoutMs: number) => Promise<Response>,
    options: {
      readonly timeoutMs?: number;
      /** No failed attempt is retried after this time, but one in flight may use all of `timeoutMs`. */
      readonly leaderTimeoutMs?: number;
    } = {},
  ): Promise<Response> {
    const { clock, random, requestTimeoutMs, pausedMs } = this.#options;
    const nowMs = () => clock.monotonicMs() - (pausedMs?.() ?? 0);
    const leaderlessMs = nowMs() + (options.leaderTimeoutMs ?? Infinity);
    const deadlineMs = nowMs() + (options.timeoutMs ?? requestTimeoutMs);
    const leftMs = () => this.#closed ? 0 : Math.min(deadlineMs, leaderlessMs) - nowMs();
    for (let failures = 1;; failures++) {
      const link = this.#connect();
      let reason: unknown = "no controller is active; check that a majority of the controllers is running";
      if (link !== null) {
        try {
          const connection = await link.opening;
          const timeoutMs = Math.floor(deadlineMs - nowMs());
          if (timeoutMs > 0) {
            const response = await send(connection, timeoutMs);
            if (!isNotController(response)) return response;
            reason = "it is not the active controller";
          } else reason = "connection timeout";
        } catch (error) {
          reason = error;
          if (link.connection === null) this.#drop(link);
          else this.#retire(link, error);
        }
      }
      const pauseMs = Math.min(retryWaitMs(failures, FIRST_BACKOFF_MS, random), leftMs());
      // A new controller may need a moment to become active, so the back-off starts again.
      if (this.#hasControllerChanged(link) || pauseMs > 0 && await this.#pause(pauseMs)) failures = 0;
      if (leftMs() < FIRST_BACKOFF_MS) {
        throw new NetworkError("timeout", `${name} request to the controller failed: ${messageOf(reason)}`);
      }
      this.#options.logger.debug("retrying a request to the controller", {
        api: name,
        reason: messageOf(reason),
      });
    }
  }

  /** See {@link NodeLink.retireIfSilent}. */
  replaceIfSilent(sinceMs: number, graceMs: number): void {
    if (this.#link?.retireIfSilent(sinceMs, graceMs)) this.#retire(this.#link, null);
  }

  close(): void {
    this.#closed = true;
    for (const link of this.#links()) this.#drop(link);
    for (const wake of [...this.#pauses]) wake();
  }

  /**
   * Handles a change of the active controller: closes the connections to the old one, so that waiting requests are
   * retried with the new one.
   */
  #onChange(): void {
    if (this.#closed) return;
    const address = this.#options.controllerAddress();
    if (address !== null) {
      for (const link of this.#links()) if (!isSameAddress(address, link.address)) this.#drop(link);
      for (const wake of [...this.#pauses]) wake();
    }
    for (const listener of [...this.#listeners]) listener();
  }

  #links(): readonly NodeLink[] {
    return this.#link === undefined ? [...this.#retired] : [...this.#retired, this.#link];
  }

  /** Whether the active controller has changed since the request was sent. */
  #hasControllerChanged(link: NodeLink | null): boolean {
    const address = this.#options.controllerAddress();
    return address !== null && (link === null || !isSameAddress(address, link.address));
  }

  /** Sleeps for `durationMs`. Resolves early, with true, if the controller changes or the channel is closed. */
  async #pause(durationMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#pauses.add(resolve);
    const isWoken = await within(this.#options.timers, durationMs, promise) !== null;
    this.#pauses.delete(resolve);
    return isWoken;
  }

  #connect(): NodeLink | null {
    const address = this.#closed ? null : this.#options.controllerAddress();
    if (address === null) return null;
    if (this.#link !== undefined && !isSameAddress(address, this.#link.address)) this.#drop(this.#link);
    return this.#link ??= new NodeLink(address, {
      ...this.#options,
      requestTimeoutMs: Math.min(this.#options.requestTimeoutMs, CONNECT_TIMEOUT_MS),
      timesOutAlone: true,
    });
  }

  /**
   * Retires a connection, so that the next request opens a new one. Requests in progress are not retried, because the
   * controller may be executing them.
   */
  #retire(link: NodeLink, reason: unknown): void {
    if (this.#link === link) this.#link = undefined;
    link.connection?.retire(reason);
    this.#retired.add(link);
    for (const one of this.#retired) if (one.connection?.closed) this.#retired.delete(one);
  }

  #drop(link: NodeLink): void {
    if (this.#link === link) this.#link = undefined;
    this.#retired.delete(link);
    link.abort(new NetworkError("closed", "switching to another controller"));
  }
}

/** Returns whether a response reports NOT_CONTROLLER, either as its top-level error code or in all of its results. */
function isNotController(response: unknown): boolean {
  const fields = Object.values(response as Record<string, unknown>);
  if ((response as { errorCode?: number }).errorCode === ErrorCode.NOT_CONTROLLER) return true;
  return fields.some((field) =>
    Array.isArray(field) && field.length > 0 &&
    field.every((one: { errorCode?: number } | null) => one?.errorCode === ErrorCode.NOT_CONTROLLER)
  );
}
