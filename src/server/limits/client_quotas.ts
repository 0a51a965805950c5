/**
 * Enforces the quotas of clients for produce, fetch and request time. The response is sent immediately and contains the
 * throttle time. During that time, the server starts no further request of the connection. So the quota also works if
 * the client ignores the throttle time (KIP-219). Follower fetches, WriteTxnMarkers, Impersonate and the internal
 * principal NODE are exempt.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import type { Logger } from "../../core/logger.ts";
import { isSteps, type Steps } from "../../core/work/steps.ts";
import type { Clock } from "../../platform/platform.ts";
import { fetch, type FetchRequest, type FetchResponse } from "../../protocol/messages/01_fetch.ts";
import { produce, type ProduceRequest } from "../../protocol/messages/00_produce.ts";
import { writeTxnMarkers } from "../../protocol/messages/27_write_txn_markers.ts";
import { shareFetch } from "../../protocol/messages/78_share_fetch.ts";
import { impersonate } from "../../protocol/own/impersonate.ts";
import type { Api } from "../../protocol/schema.ts";
import { NODE } from "../../security/principal.ts";
import type { QuotaEntity } from "../../security/quota/limits.ts";
import { HostAddresses, type HostSource } from "../../security/quota/host_addresses.ts";
import { type MeasuredClient, RateMeters } from "../../security/quota/meters.ts";
import type { QuotaWindows } from "../../security/quota/sampled_rate.ts";
import { ConnectionQuota } from "./connection_quota.ts";
import { type Handler, NO_RESPONSE, type RequestContext } from "../handlers.ts";
import { EventLog } from "../../core/event_log.ts";
import { clientFields } from "../request_log/fields.ts";

/** An immutable map whose values are the quota entities with their limits. The keys of the map are not needed here. */
export type QuotaMap = { readonly size: number; values(): Iterable<QuotaEntity> };

/** A finished request. */
interface FinishedRequest {
  readonly api: Api;
  readonly context: RequestContext;
  /** Bytes of records that the client has sent. */
  readonly sentBytes: number;
  /** How long the handler took, in milliseconds. */
  readonly busyMs: number;
}

const EMPTY: QuotaMap = new Map();

export class ClientQuotas {
  readonly produced: RateMeters;
  readonly consumed: RateMeters;
  /** Meters for the request time quota, in percent of one CPU. */
  readonly requestTime: RateMeters;
  readonly connections: ConnectionQuota;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #windows: QuotaWindows;
  readonly #events: EventLog;
  #quotas = EMPTY;

  constructor(config: BrokerConfig, platform: HostSource, logger: Logger) {
    this.#clock = platform.clock;
    this.#events = new EventLog({ clock: platform.clock, logger }, { linesPerSubject: 1 });
    this.#windows = quotaWindows(config);
    this.produced = new RateMeters("producer_byte_rate", this.#windows);
    this.consumed = new RateMeters("consumer_byte_rate", this.#windows);
    this.requestTime = new RateMeters("request_percentage", this.#windows);
    this.connections = new ConnectionQuota(this.#windows, { hosts: new HostAddresses(platform), logger });
  }

  /** Applies the quotas of a metadata image. */
  useQuotas(quotas: QuotaMap): void {
    if (quotas === this.#quotas) return;
    this.#quotas = quotas;
    this.connections.useQuotas(quotas);
    const entities = [...quotas.values()];
    for (const meters of [this.produced, this.consumed, this.requestTime]) meters.useQuotas(entities);
  }

  /** Returns the maximum bytes of records that the client's fetch quota allows in one response. */
  maxFetchBytes(context: RequestContext): number {
    return this.consumed.isActive ? Math.max(1, this.consumed.most(clientOf(context))) : Infinity;
  }

  /**
   * Wraps a handler so that its requests count against client quotas. If no quota is configured, the overhead is one
   * comparison.
   */
  measured(handler: Handler): Handler {
    const { api, handle } = handler;
    if (api.key === writeTxnMarkers.key || api.key === impersonate.key) return handler;
    return {
      ...handler,
      handle: (request, context: RequestContext) => {
        if (this.#quotas.size === 0 || context.connection.principal === NODE || isReplica(api, request)) {
          return handle(request, context);
        }
        return this.#measure(handler, request, context);
      },
    };
  }

  /** Calls the handler and measures the client's usage. */
  *#measure({ api, handle }: Handler, request: unknown, context: RequestContext): Steps<unknown> {
    // Counts the produced bytes before calling the handler, because the receive buffer that holds the records may be
    // reused afterwards.
    const sentBytes = api.key === produce.key ? producedBytes(request as ProduceRequest) : 0;
    let busyMs = 0;
    const steps = function* (): Steps<unknown> {
      const work = handle(request, context);
      return isSteps(work) ? yield* work : work;
    };
    const result = yield* timed(steps(), this.#clock, (tookMs) => void (busyMs += tookMs));
    const settle = (body: unknown) => this.#recordAndThrottle({ api, context, sentBytes, busyMs }, body);
    return result instanceof Promise ? result.then(settle) : settle(result);
  }

  /** Counts a request and its response against the quotas, and mutes the connection if one is exceeded. */
  #recordAndThrottle({ api, context, sentBytes, busyMs }: FinishedRequest, body: unknown): unknown {
    const nowMs = this.#clock.monotonicMs();
    const client = clientOf(context);
    // The request quota is a percentage of one CPU. Dividing `busyMs` by 10 converts it to percent of a second.
    // The resulting throttle time is capped at the length of one quota window.
    const waitForTimeMs = Math.min(
      this.requestTime.record(client, busyMs / 10, nowMs),
      this.#windows.sizeMs,
    );
    const waitForBytesMs = api.key === produce.key
      ? this.produced.record(client, sentBytes, nowMs)
      : api.key === fetch.key || api.key === shareFetch.key
      ? this.consumed.record(client, consumedBytes(body as FetchResponse), nowMs)
      : 0;
    // The response may already contain a throttle time, for example from the controller mutation quota. The longest
    // time wins.
    const { throttleTimeMs: existingThrottleMs = 0 } = body === NO_RESPONSE
      ? {}
      : body as { throttleTimeMs?: number };
    const waitMs = Math.max(waitForTimeMs, waitForBytesMs, existingThrottleMs);
    if (waitMs === 0) return body;
    context.connection.mute(waitMs);
    const byteQuota = api.key === produce.key ? "producer_byte_rate" : "consumer_byte_rate";
    const otherQuota = waitMs === waitForTimeMs ? "request_percentage" : "controller_mutation_rate";
    const quota = waitMs === waitForBytesMs ? byteQuota : otherQuota;
    this.#events.info("a quota throttles a client", { quota, ...clientFields(context), delayMs: waitMs }, {
      subject: `${quota} ${client.user} ${client.clientId}`,
    });
    return body === NO_RESPONSE ? body : { ...body as object, throttleTimeMs: Math.min(waitMs, 0x7fffffff) };
  }
}

/** Wraps `steps`, and reports the duration of each step to `onStep`. */
function* timed<R>(
  steps: Steps<R>,
  clock: Pick<Clock, "monotonicMs">,
  onStep: (tookMs: number) => void,
): Steps<R> {
  let next = () => steps.next();
  while (true) {
    const startMs = clock.monotonicMs();
    const step = next();
    onStep(clock.monotonicMs() - startMs);
    if (step.done === true) return step.value;
    next = () => steps.next();
    try {
      yield step.value;
    } catch (error) {
      next = () => steps.throw(error);
    }
  }
}

/**
 * Returns the user and the client id that determine which quota applies to a request. As in Kafka, the user is the
 * principal's name without its type.
 */
export function clientOf({ clientId, connection }: RequestContext): MeasuredClient {
  return { user: connection.principal.name, clientId: clientId ?? "" };
}

/**
 * Whether a request is a follower's fetch. Such requests are exempt from client quotas, because replication has its own
 * quotas.
 */
function isReplica(api: Api, request: FetchRequest): boolean {
  return api.key === fetch.key && (request.replicaId >= 0 || request.replicaState.replicaId >= 0);
}

function producedBytes({ topicData }: ProduceRequest): number {
  let bytes = 0;
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) bytes += records?.length ?? 0;
  }
  return bytes;
}

function consumedBytes({ responses }: FetchResponse): number {
  let bytes = 0;
  for (const { partitions } of responses) {
    for (const { records } of partitions) {
      bytes += (records as { readonly byteLength: number } | null)?.byteLength ?? 0;
    }
  }
  return bytes;
}

/** Reads the number and length of the quota windows from the config. */
export function quotaWindows(config: BrokerConfig): QuotaWindows {
  return { count: config.get("quota.window.num"), sizeMs: config.get("quota.window.size.seconds") * 1000 };
}
