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
import type { ClientSample, ClientSeries } from "../../../common/metrics/samples.ts";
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
import { type DataPoint, readDataPoints } from "./otlp.ts";
import { parseClientMatch } from "../../../common/config/changes/client_match.ts";
import { clientMetricsTable } from "../../../common/config/table.ts";
import { parseList } from "../../../common/config/values.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { STANDARD_PREFIX } from "../../../common/core/client_metric_names.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { type Matcher, matcherOf } from "../../../common/core/text/patterns.ts";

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

// Turns the data points of a client's pushes into a bounded number of series.

/** Keeps one client from using up the broker's limit on series. */
const MAX_SERIES_OF_CLIENT = 1_000;
/** A series with a longer name or longer attributes is left out, because cut ones could collide. */
const MAX_NAME_LENGTH = 255;
const MAX_ATTRIBUTES_LENGTH = 1_000;

/** A client's series after a push. */
interface Report {
  /** By name and attributes. */
  readonly series: ReadonlyMap<string, ClientSeries>;
  /** The number of data points that were dropped for exceeding a limit on count or length. */
  readonly leftOut: number;
  /** The group of a consumer; empty for other clients. */
  readonly groupId: string;
}

const NO_REPORT: Report = { series: new Map(), leftOut: 0, groupId: "" };

/**
 * A push replaces the series of the previous one, so those of a partition that the client has given up disappear. The
 * deltas of a sum are added up. `room` is the number of series that the broker can still take from this client.
 */
function nextReport(
  before: Report,
  points: readonly DataPoint[],
  { prefixes, room }: { readonly prefixes: readonly string[]; readonly room: number },
): Report {
  const series = new Map<string, ClientSeries>();
  const limit = Math.min(room, MAX_SERIES_OF_CLIENT);
  let leftOut = 0;
  // If there is no room for all, the client's totals come before its values for each topic and partition.
  for (const point of points.toSorted((one, other) => one.attributes.length - other.attributes.length)) {
    const { name, isCounter, isDelta } = point;
    // An average of no samples is NaN.
    if (!Number.isFinite(point.value) || !prefixes.some((one) => one === "*" || name.startsWith(one))) {
      continue;
    }
    if (series.size >= limit || name.length > MAX_NAME_LENGTH) {
      leftOut++;
      continue;
    }
    const attributes = point.attributes.map(([key, value]) => `${key}=${value}`).sort().join(",");
    const key = `${name.length} ${name}${attributes}`;
    const value = point.value + (isDelta ? (series.get(key) ?? before.series.get(key))?.value ?? 0 : 0);
    if (attributes.length > MAX_ATTRIBUTES_LENGTH) leftOut++;
    else if (Number.isFinite(value)) series.set(key, { name, attributes, value, isCounter });
  }
  const group = points.map(({ resource }) => resource.find(([key]) => key === "group_id")).find(Boolean);
  return { series, leftOut, groupId: group?.[1].slice(0, MAX_NAME_LENGTH).toWellFormed() ?? before.groupId };
}

/** Returns a report without its gauges. */
function countersOf(report: Report): Report {
  return { ...report, series: new Map([...report.series].filter(([, { isCounter }]) => isCounter)) };
}

/** The configs of one subscription. */
type Subscription = ReadonlyMap<string, string>;

/** The properties of a client that the config `match` can name, such as `client_id`. */
type Traits = Readonly<Record<string, string>> & { readonly client_instance_id: string };

/** The union of the subscriptions that match a client. */
interface Wanted {
  /** It depends only on the other fields and the client, so every broker computes the same one. */
  readonly subscriptionId: number;
  /** Prefixes of names, or only "*". */
  readonly metrics: readonly string[];
  /** The prefixes that the client is asked for. They may cover more than `metrics`, which filters its pushes. */
  readonly requested: readonly string[];
  readonly intervalMs: number;
}

const DEFAULT_INTERVAL_MS = clientMetricsTable["interval.ms"].fallback;

/** Finds out which metrics the subscriptions (KIP-714) want from one client. */
class SubscriptionMatcher {
  readonly #logger: Logger;
  readonly #compiled = new WeakMap<Subscription, Promise<(readonly [trait: string, Matcher])[]>>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  async wantedOf(traits: Traits, subscriptions: readonly Subscription[]): Promise<Wanted> {
    const prefixes = new Set<string>();
    const intervalsMs: number[] = [];
    for (const subscription of subscriptions) {
      if (!this.#compiled.has(subscription)) this.#compiled.set(subscription, this.#compile(subscription));
      const patterns = await this.#compiled.get(subscription)!;
      if (!patterns.every(([trait, matches]) => matches(traits[trait] ?? ""))) continue;
      for (const prefix of parseList(subscription.get("metrics") ?? "")) prefixes.add(prefix);
      intervalsMs.push(Number(subscription.get("interval.ms") ?? DEFAULT_INTERVAL_MS));
    }
    const metrics = prefixes.has("*") ? ["*"] : [...prefixes].sort();
    const intervalMs = intervalsMs.length === 0 ? DEFAULT_INTERVAL_MS : Math.min(...intervalsMs);
    const subscriptionId =
      crc32c(encodeUtf8(JSON.stringify([traits.client_instance_id, metrics, intervalMs]))) | 0;
    const requested = requestedFrom(traits["client_software_name"] ?? "", metrics);
    return { subscriptionId, metrics, requested, intervalMs };
  }

  #compile(subscription: Subscription) {
    return Promise.all(
      parseList(subscription.get("match") ?? "").map(async (entry) => {
        const { trait, pattern } = parseClientMatch(entry) ?? { trait: "", pattern: entry };
        const matcher = await matcherOf(pattern);
        if (typeof matcher === "function") return [trait, matcher] as const;
        this.#logger.warn(
          "a subscription to client metrics matches no client: its pattern is not valid in RE2 syntax",
          {
            match: entry,
            reason: matcher.problem,
          },
        );
        return [trait, () => false] as const;
      }),
    );
  }
}

/**
 * librdkafka 2.5 to 2.8 understands only the last prefix of a list. If that prefix matches none of its metrics, it
 * aborts the application or sends a malformed push. So its last prefix covers all its metrics, which are few.
 *
 * Its wrappers choose their own software names, so only the Java client gets the exact standard prefixes. That client
 * has thousands of metrics.
 */
function requestedFrom(software: string, prefixes: readonly string[]): readonly string[] {
  if (prefixes.length === 0 || software === "apache-kafka-java") return prefixes;
  if (/rdkafka|confluent-kafka/.test(software)) return [STANDARD_PREFIX];
  const others = prefixes.filter((one) => !one.startsWith(STANDARD_PREFIX));
  return others.length === prefixes.length ? prefixes : [...others, STANDARD_PREFIX];
}
