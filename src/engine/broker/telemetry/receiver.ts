/**
 * Tells clients which metrics to push, and keeps their last pushes (KIP-714). A client may choose another broker for
 * each push, so each broker has a part of its counters. A broker keeps that part until the connection closes, and the
 * gauges until the client has missed three pushes.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { METADATA_TOPIC_ID, uuidFromRandom, ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { ClientSample } from "../../../common/metrics/samples.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { GetTelemetrySubscriptionsResponse } from "../../../common/protocol/messages/71_get_telemetry_subscriptions.ts";
import type { PushTelemetryRequest } from "../../../common/protocol/messages/72_push_telemetry.ts";
import {
  compressionId,
  compressionName,
  decompress,
  DecompressError,
  isTooLarge,
} from "../../../common/records/compression/codec.ts";
import type { ConnectionInfo, RequestContext } from "../../server/handlers.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { readDataPoints } from "./otlp.ts";
import { countersOf, nextReport, NO_REPORT, type Report } from "./series.ts";
import { type Subscription, SubscriptionMatcher, type Traits, type Wanted } from "./subscriptions.ts";

export interface ReceiverParts extends Pick<Platform, "clock" | "random"> {
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly logger: Logger;
}

interface Instance {
  readonly id: Uuid;
  readonly user: string;
  readonly clientId: string;
  readonly connection: ConnectionInfo;
  /** Cancels the removal at the end of the connection. */
  unwatch: () => void;
  wanted: Wanted;
  askedAtMs: number;
  pushedAtMs: number;
  /** True if the client has to ask for its subscription again, and so need not wait for the interval. */
  mayAskAgain: boolean;
  isTerminated: boolean;
  report: Report;
}

/** In the order of preference. */
const CODECS = (["zstd", "lz4", "gzip", "snappy"] as const).map(compressionId);
/** A client has one instance id, so the limit only matters for a proxy, or for a client that invents ids. */
const MAX_INSTANCES_OF_CONNECTION = 16;
const MISSED_PUSHES = 3;
const MIN_EXPIRY_MS = 60_000;
const MAX_CLIENT_ID_LENGTH = 255;

export class TelemetryReceiver {
  readonly #parts: ReceiverParts;
  readonly #subscriptions: () => readonly Subscription[];
  readonly #matcher: SubscriptionMatcher;
  readonly #instances = new Map<Uuid, Instance>();
  /** The instances of each connection, oldest first. */
  readonly #ofConnection = new WeakMap<ConnectionInfo, Set<Instance>>();
  readonly #series: FairSlots;

  constructor(parts: ReceiverParts, subscriptions: () => readonly Subscription[]) {
    this.#parts = parts;
    this.#series = new FairSlots(() => parts.config.get("metrics.max.client.series"));
    this.#subscriptions = subscriptions;
    this.#matcher = new SubscriptionMatcher(parts.logger);
  }

  /** Handles GetTelemetrySubscriptions. A client without an instance id gets one. */
  async subscribe(askedId: Uuid, context: RequestContext): Promise<GetTelemetrySubscriptionsResponse> {
    const { clock, random, config } = this.#parts;
    const id = askedId === ZERO_UUID ? uuidFromRandom((length) => random.bytes(length)) : askedId;
    const instance = await this.#instanceOf(id, context);
    const { subscriptionId, requested, intervalMs } = instance.wanted;
    const nowMs = clock.monotonicMs();
    if (nowMs < Math.max(instance.askedAtMs, instance.pushedAtMs) + intervalMs && !instance.mayAskAgain) {
      return {
        errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED,
        clientInstanceId: ZERO_UUID,
        subscriptionId: 0,
        acceptedCompressionTypes: [],
        pushIntervalMs: 0,
        telemetryMaxBytes: 0,
        deltaTemporality: false,
        requestedMetrics: [],
      };
    }
    instance.askedAtMs = nowMs;
    instance.mayAskAgain = false;
    return {
      errorCode: ErrorCode.NONE,
      clientInstanceId: id,
      subscriptionId,
      acceptedCompressionTypes: CODECS,
      pushIntervalMs: intervalMs,
      telemetryMaxBytes: config.get("telemetry.max.bytes"),
      deltaTemporality: true,
      requestedMetrics: [...requested],
    };
  }

  /** Takes a PushTelemetry request, and returns its error code. */
  *push(request: PushTelemetryRequest, context: RequestContext): Steps<number> {
    const { clientInstanceId: id, terminating, metrics } = request;
    // Kafka reserves these two ids.
    if (id === ZERO_UUID || id === METADATA_TOPIC_ID) return ErrorCode.INVALID_REQUEST;
    const instance = yield* waitFor(this.#instanceOf(id, context));
    if (instance.isTerminated) return ErrorCode.INVALID_REQUEST;
    instance.isTerminated = terminating;
    const { askedAtMs, pushedAtMs, wanted } = instance;
    const nowMs = this.#parts.clock.monotonicMs();
    // The first push after a subscription comes at a random time, so that clients do not push together.
    const isDue = askedAtMs > pushedAtMs || nowMs >= pushedAtMs + wanted.intervalMs;
    if (!isDue && !terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    instance.pushedAtMs = nowMs;
    const isStale = request.subscriptionId !== wanted.subscriptionId;
    const codec = compressionName(request.compressionType);
    instance.mayAskAgain = isStale || codec === undefined;
    if (isStale) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    if (codec === undefined) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    const maxBytes = this.#parts.config.get("telemetry.max.bytes");
    if (metrics === null || metrics.length === 0) return ErrorCode.NONE;
    if (metrics.length > maxBytes) return ErrorCode.TELEMETRY_TOO_LARGE;
    try {
      const points = yield* readDataPoints(decompress(codec, metrics, maxBytes));
      const room = Math.floor(this.#series.roomFor(instance.user)) + instance.report.series.size;
      // The connection may have closed in the meantime.
      if (this.#instances.get(id) === instance) {
        this.#setReport(instance, nextReport(instance.report, points, { prefixes: wanted.metrics, room }));
      }
      return ErrorCode.NONE;
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof DecompressError)) throw error;
      return isTooLarge(error) ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.INVALID_RECORD;
    }
  }

  /** Returns the metrics of each client. Also expires the gauges of silent clients, and removes unused instances. */
  clients(): ClientSample[] {
    const nowMs = this.#parts.clock.monotonicMs();
    const isWanted = this.#subscriptions().length > 0;
    const samples: ClientSample[] = [];
    for (const instance of this.#instances.values()) {
      const { id, clientId, connection, wanted, askedAtMs, pushedAtMs } = instance;
      const silentMs = nowMs - Math.max(askedAtMs, pushedAtMs);
      const isSilent = silentMs > Math.max(MIN_EXPIRY_MS, MISSED_PUSHES * wanted.intervalMs);
      if (isSilent) this.#setReport(instance, countersOf(instance.report));
      const { report } = instance;
      if (!isWanted || (isSilent && report.series.size === 0)) this.#forget(instance);
      else if (report !== NO_REPORT) {
        const series = [...report.series.values()];
        const ageMs = Math.round(nowMs - pushedAtMs);
        samples.push({ ...report, instanceId: id, clientId, connectionId: connection.id, ageMs, series });
      }
    }
    return samples;
  }

  /** Finds or creates the instance, with the subscriptions as they are now. */
  async #instanceOf(id: Uuid, context: RequestContext): Promise<Instance> {
    const wanted = await this.#matcher.wantedOf(traitsOf(id, context), this.#subscriptions());
    const { connection } = context;
    const known = this.#instances.get(id);
    const isSame = known?.wanted.subscriptionId === wanted.subscriptionId;
    if (isSame && known.connection === connection) return known;
    if (known !== undefined) this.#forget(known);
    const instance: Instance = {
      askedAtMs: -Infinity,
      pushedAtMs: -Infinity,
      mayAskAgain: false,
      isTerminated: false,
      ...isSame && known,
      id,
      user: connection.principal.name,
      connection,
      wanted,
      report: NO_REPORT,
      unwatch: () => {},
      clientId: (context.clientId ?? "").slice(0, MAX_CLIENT_ID_LENGTH).toWellFormed(),
    };
    const others = this.#ofConnection.get(connection) ?? new Set();
    if (others.size === MAX_INSTANCES_OF_CONNECTION) this.#forget(others.values().next().value!);
    this.#ofConnection.set(connection, others.add(instance));
    this.#instances.set(id, instance);
    instance.unwatch = connection.onClose(() => this.#forget(instance));
    return instance;
  }

  #forget(instance: Instance): void {
    this.#setReport(instance, NO_REPORT);
    this.#instances.delete(instance.id);
    this.#ofConnection.get(instance.connection)?.delete(instance);
    instance.unwatch();
  }

  #setReport(instance: Instance, report: Report): void {
    this.#series.take(instance.user, report.series.size - instance.report.series.size);
    instance.report = report;
  }
}

function traitsOf(id: Uuid, { clientId, connection: { activity, remote } }: RequestContext): Traits {
  const [name = "unknown", version = "unknown"] = activity?.software?.split(" ") ?? [];
  return {
    client_instance_id: id,
    client_id: clientId ?? "",
    client_software_name: name,
    client_software_version: version,
    client_source_address: remote.host,
    client_source_port: String(remote.port),
  };
}
