/**
 * The HTTP server of a node. It serves health checks, metrics, REST, the schema registry and the dashboard, and samples
 * metrics every second. Its routes are loaded on the first request.
 *
 * The server starts before the rest of the node, for two reasons:
 * - An "address in use" error appears at once.
 * - Health probes get responses during log recovery.
 */

import type { Cluster } from "../../client/cluster.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import { VERSION } from "../../common/core/version.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { TurnGate } from "../../common/core/work/turn_gate.ts";
import type { HttpContext } from "../../tools/http/context.ts";
import { gateOf, HttpCounters } from "../../tools/http/gate.ts";
import { jsonResponse } from "../../tools/http/json.ts";
import { httpAddress, listenHttp, logKafkaClients } from "../../tools/http/listen.ts";
import { HttpLoad, limitsOf } from "../../tools/http/load.ts";
import { loadApp } from "../../tools/http/load_app.ts";
import { hostNames } from "../../tools/http/origin/host_names.ts";
import { OriginCheck } from "../../tools/http/origin/origin_check.ts";
import { pathOf } from "../../tools/http/origin/url.ts";
import { registryOnly } from "../../tools/http/registry/listeners.ts";
import type { Disk } from "../../common/platform/disk.ts";
import type { HttpHandler, HttpRequestInfo, HttpServer } from "../../common/platform/http.ts";
import type { HttpRequest, HttpResponse } from "../../common/platform/http_messages.ts";
import { formatAddress, isLoopback } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { ClientQuotas } from "../../engine/server/limits/client_quotas.ts";
import { RequestTimeMeter } from "../../engine/server/limits/request_time_meter.ts";
import type { NodeContext } from "../node_context.ts";
import { isCrowded } from "../open_files.ts";
import { Trends } from "./findings/trends.ts";
import { NodeHealth } from "./health.ts";
import { HttpUsers, REST_CLIENT_ID, withAccessControl } from "./http_access.ts";
import { MachineRoutes } from "./machine_routes.ts";
import { LoopDelay, NodeMetrics } from "./metrics_source.ts";
import { onlyFromNeighbours } from "./neighbours.ts";
import { NextTimestamps, RemoteEnds } from "./next_timestamps.ts";
import type { ShownNode } from "./parts.ts";

const SAMPLE_INTERVAL_MS = 1_000;
/**
 * The maximum number of HTTP requests that start in one iteration of the event loop. This many take 1 to 2 ms.
 *
 * Without a limit, fast HTTP clients could starve all other work. They reconnect immediately, so the runtime would
 * always have another connection to accept and would never end the iteration. A higher limit saves little CPU time,
 * and makes Kafka clients wait longer.
 */
const REQUESTS_PER_TURN = 32;
/** How long a stopping node waits for unfinished HTTP responses, in milliseconds. */
const STOP_GRACE_MS = 1_000;
/**
 * The delay before the dashboard's history is loaded, in milliseconds. It keeps the loading from slowing down startup.
 */
const HISTORY_AFTER_MS = 2_000;

/** The handler that is used during startup. It reports the node as alive, but not ready. */
function starting(url: string, reason: string | null): HttpResponse {
  const isProbe = pathOf(url) === "/health/live";
  const status = isProbe ? "up" : "down";
  const response = jsonResponse(
    { status, detail: "The node is starting.", ...(reason !== null && { reason }) },
    isProbe ? 200 : 503,
  );
  response.headers.set("retry-after", "1");
  return response;
}

/** The parts that exist once the node has started. */
interface Serving {
  readonly health: NodeHealth;
  readonly metrics: NodeMetrics;
  readonly trends: Trends;
  readonly loopDelay: LoopDelay;
  readonly stopping: AbortController;
  readonly remoteEnds: RemoteEnds;
  readonly timestamps: NextTimestamps;
  cluster: Cluster | null;
}

export class NodeHttp {
  readonly #context: NodeContext;
  /** The main HTTP server; null if `http.listen` is off. */
  #server: HttpServer | null = null;
  /** Says what the starting node is waiting for, if that takes long. */
  waitReason: () => string | null = () => null;
  /** The handler of each port, in the order of their plans. It is empty while the node starts. */
  #handlers: readonly HttpHandler[] = [];
  readonly #starting: HttpHandler = ({ url }) => starting(url, this.waitReason());
  /** The listeners of the schema registry. */
  readonly #registries: HttpServer[] = [];
  readonly #users: HttpUsers;
  readonly #room: ConnectionRoom;
  /** The work that must end before the broker stops. */
  readonly #finalWork: Promise<void>[] = [];
  #serving: Serving | null = null;
  #timer: Timer | undefined;
  #historyTimer: Timer | undefined;

  private constructor(context: NodeContext) {
    this.#context = context;
    this.#users = new HttpUsers(context);
    this.#room = new ConnectionRoom(context.platform.disk, (firstRequestMs) => {
      const servers = [this.#server, ...this.#registries];
      return servers.map((one) => one?.closeIdle(firstRequestMs)).includes(true);
    });
  }

  /**
   * Binds the addresses in `http.listen` and `schema.registry.listeners`. Returns null if no address is configured, or
   * if the platform does not support HTTP. Throws `UsageError` and `NetworkError`.
   */
  static async bind(context: NodeContext): Promise<NodeHttp | null> {
    const { platform, logger, options: { config } } = context;
    const plans = context.plans.now.http;
    if (platform.http === undefined || plans.length === 0) return null;
    const http = new NodeHttp(context);
    context.onFailure(() => http.stop());
    const isChosen = (config.statics.get("http.listen")?.origin ?? "node") !== "node";
    const gate = new TurnGate(REQUESTS_PER_TURN, () => platform.timers.yield());
    const throttled = (handlerNow: () => HttpHandler): HttpHandler => {
      const handle: HttpHandler = (request, info) => http.#room.handle(handlerNow(), request, info);
      return (request, info) => {
        // The user is not known yet, so credentials take turns. Varying them gains no more than the order of arrival.
        const { headers } = request;
        const turn = gate.pass(headers.get("authorization") ?? headers.get("cookie") ?? info.remote.host);
        return turn === null ? handle(request, info) : turn.then(() => handle(request, info));
      };
    };
    for (const [index, { role, address, tls, login }] of plans.entries()) {
      const at = {
        address,
        isChosen: isChosen || role === "registry",
        tls: tls === null ? undefined : context.tls.http,
      };
      const server = await listenHttp(
        platform.http,
        at,
        throttled(() => http.#handlers[index] ?? http.#starting),
        logger,
      );
      logKafkaClients(server, { clock: platform.clock, logger });
      if (role === "http") http.#server = server;
      else http.#registries.push(server);
      if (role === "registry" && login === null && !isLoopback(address.host)) {
        logger.warn("the schema registry is reachable from other machines without authentication", {
          address: formatAddress(address),
          instead: "http.login=true",
        });
      }
    }
    return http;
  }

  /** The address of the main HTTP server; null if `http.listen` is off. */
  get address(): Address | null {
    return this.#server?.address ?? null;
  }

  /**
   * True if this broker is not the first on its machine. Its HTTP port then accepts only requests that the first broker
   * forwards.
   */
  get #isInternalOnly(): boolean {
    return this.#context.options.neighbours?.others === null;
  }

  /**
   * If the operating system chose the HTTP port, returns a copy of `config` with that port in `http.listen`. Tools read
   * `http.listen` to find the schema registry.
   */
  settled(config: BrokerConfig): BrokerConfig {
    const wanted = httpAddress(config);
    const port = this.address?.port ?? wanted?.port;
    if (wanted === null || port === undefined || port === wanted.port || this.#isInternalOnly) return config;
    const text = formatAddress({ host: wanted.host, port });
    return new BrokerConfig(new Map(config.statics).set("http.listen", { text, origin: "node" }));
  }

  /** The addresses of the listeners that serve only the schema registry. */
  get registryAddresses(): Address[] {
    return this.#registries.map(({ address }) => address);
  }

  /** Replaces the startup handler with the real routes, behind origin checks and authentication. */
  async serve(node: ShownNode): Promise<void> {
    const { platform: { clock, timers }, logger } = this.#context;
    const loopDelay = new LoopDelay({ clock, timers });
    const counters = new HttpCounters();
    const limits = limitsOf(node.config);
    const load = new HttpLoad(limits, clock);
    const health = new NodeHealth(node, clock);
    const stopping = new AbortController();
    const timestamps = new NextTimestamps({ clock, logger, cluster: () => context.cluster() });
    const remoteEnds = new RemoteEnds({ clock, logger, cluster: () => context.cluster() });
    const readMissingLags = (sinceMs: number) => {
      const reads = [remoteEnds.readMissing(), timestamps.readMissing(sinceMs)];
      return reads.some((one) => one !== null) ? Promise.all(reads) : null;
    };
    const metrics = new NodeMetrics(node, { clock, loopDelay, http: counters, readMissingLags });
    const trends = new Trends(() => metrics.eventCounts(), clock.monotonicMs());
    if (node.serving !== null) {
      const { broker } = node.serving;
      broker.findingSources.unshift(async () => {
        const { nodeFindings } = await import("./findings/node_findings.ts");
        return await nodeFindings({ context, broker, trends, others: neighbours?.others ?? [] });
      });
      broker.metrics.remoteEnd = (topic, partition) => remoteEnds.find(topic, partition);
      broker.metrics.nextTimestamp = (place) =>
        timestamps.find(place, context.image().topics.byName.get(place.topic)?.id);
    }
    this.#serving = { health, metrics, trends, loopDelay, stopping, remoteEnds, timestamps, cluster: null };
    const context = this.#contextOf(node, this.#serving, load);
    const whole = lazily(() => withHistory(context));
    const apps = {
      probes: async () => (await import("../../tools/http/probes.ts")).createProbes(await whole()),
      all: async () => loadApp(await whole()),
    };
    const handler = gateOf(apps, { limits, logger, counters, load });
    const originCheck = new OriginCheck({
      names: () => hostNames(context, this.#context.hostName),
      origins: node.config.get("http.allowed.origins"),
    });
    const { options: { neighbours }, platform: { http } } = this.#context;
    const handle = neighbours === undefined || http === undefined || this.#isInternalOnly
      ? handler
      : new MachineRoutes(handler, { ownId: node.id, neighbours, http, clock, timers }).handle;
    const access = { context: this.#context, users: this.#users };
    this.#handlers = await Promise.all(this.#context.plans.now.http.map(async ({ role }, index) => {
      const guarded = await withAccessControl(handle, index, access);
      if (role === "registry") return originCheck.before(registryOnly(guarded));
      const checked = originCheck.before(guarded);
      return neighbours !== undefined && this.#isInternalOnly
        ? onlyFromNeighbours(checked, neighbours)
        : checked;
    }));
    this.#sample();
    this.#timer = every(this.#context.platform, SAMPLE_INTERVAL_MS, () => this.#sample());
    if (this.#server === null) return;
    this.#startHistoryLater(whole);
  }

  /** Retries if the modules cannot be loaded, as when no file descriptor is left. */
  #startHistoryLater(start: () => Promise<unknown>): void {
    const { platform, logger } = this.#context;
    this.#historyTimer = platform.timers.after(HISTORY_AFTER_MS, () =>
      void start().catch((error) => {
        logger.warn("could not start to record the dashboard's history; retrying", {
          reason: messageOf(error),
        });
        if (!this.#serving!.stopping.signal.aborted) this.#startHistoryLater(start);
      }));
  }

  /**
   * Marks the node as stopping. Health checks then report "not ready", and streaming HTTP responses end. Resolves when
   * the running REST writes have ended.
   */
  async retire(): Promise<void> {
    if (this.#serving === null) return;
    this.#serving.health.isStopping = true;
    this.#serving.stopping.abort();
    await Promise.all(this.#finalWork);
  }

  async stop(): Promise<void> {
    await this.retire();
    this.#timer?.cancel();
    this.#historyTimer?.cancel();
    this.#serving?.loopDelay.stop();
    this.#room.close();
    await Promise.all([this.#server, ...this.#registries].map((one) => one?.stop(STOP_GRACE_MS)));
    this.#serving?.cluster?.close();
  }

  #sample(): void {
    this.#room.look();
    this.#serving?.metrics.look();
    this.#serving?.trends.sample(this.#context.platform.clock.monotonicMs());
    this.#serving?.remoteEnds.look();
    this.#serving?.timestamps.look();
  }

  /** HTTP shares the quotas of the node's broker. A node without a broker measures its HTTP clients alone. */
  #quotasOf({ serving, config, quorum }: ShownNode): () => ClientQuotas {
    if (serving !== null) return () => serving.broker.quotas;
    const quotas = new ClientQuotas(config, this.#context.platform, this.#context.logger);
    return () => {
      quotas.useQuotas(quorum.image.clientQuotas);
      return quotas;
    };
  }

  #contextOf(node: ShownNode, serving: Serving, load: HttpLoad): NodePart {
    const { platform: { clock, timers, random }, logger, clients, schemas } = this.#context;
    const roles = node.roles.filter((role) => role === "broker" || role === "controller");
    const { users } = (node.serving?.server ?? node.peerServer).stats;
    const onPaused = (user: string, delayMs: number) => void (users.of(user).counters.throttleMs += delayMs);
    const meterParts = { clock, timers, quotas: this.#quotasOf(node), onPaused };
    return {
      node: {
        id: node.id,
        clusterId: node.clusterId,
        version: VERSION,
        roles,
        startedMs: clock.wallMs(),
      },
      config: node.config,
      clock,
      timers,
      random,
      logger,
      image: () => node.serving?.broker.image ?? node.quorum.image,
      cluster: () => serving.cluster ??= clients.open("sluice-http"),
      clientOptions: (client) => this.#users.clientOptions(client),
      meterOf: ({ principal }) =>
        new RequestTimeMeter({ user: principal.name, clientId: REST_CLIENT_ID }, meterParts),
      hasHostAcls: () => this.#users.access.hasHostAcls,
      registry: () => schemas.open(),
      stopping: serving.stopping.signal,
      delayStop: (work) => void this.#finalWork.push(work),
      metrics: serving.metrics,
      health: serving.health,
      takeMaxLoopDelayMs: () => serving.loopDelay.takeMaxMs(),
      load,
      demo: node.demo,
    };
  }
}

/** The HTTP context before the dashboard's sampler and history are added. */
type NodePart = Omit<HttpContext, "sampler" | "past">;

async function withHistory(context: NodePart): Promise<HttpContext> {
  const { Sampler } = await import("../../tools/http/dashboard/sampling/sampler.ts");
  const { HistoryRecorder } = await import("../../tools/http/dashboard/history/recorder.ts");
  const recorder = new HistoryRecorder(context, () => whole.sampler().sample());
  const whole: HttpContext = {
    ...context,
    sampler: lazily(() => new Sampler(whole)),
    past: () => recorder.past,
  };
  recorder.start();
  return whole;
}

// Prevents HTTP connections from using up the file descriptors that logs and Kafka clients need. When most descriptors
// are in use, idle connections are closed at once. Other connections are closed after their next response.

/**
 * The number of HTTP requests between two counts of the open files, as a fraction of the open-file limit. The interval
 * is measured in requests because each request may have opened a connection.
 */
const CHECK_INTERVAL_FRACTION = 1 / 16;
/** How long a new connection may wait for its first request, unless the descriptors have run out. */
const FIRST_REQUEST_MS = 1_000;

class ConnectionRoom {
  readonly #disk: Disk;
  readonly #closeIdle: HttpServer["closeIdle"];
  readonly #unsubscribe: (() => void) | undefined;
  #isCrowded = false;
  readonly #requestsPerCheck: number;
  #requests = 0;

  constructor(disk: Disk, closeIdle: HttpServer["closeIdle"]) {
    this.#disk = disk;
    this.#closeIdle = closeIdle;
    this.#requestsPerCheck = Math.ceil((disk.openFilesLimit || Infinity) * CHECK_INTERVAL_FRACTION);
    this.#unsubscribe = disk.onScarceFiles?.(() => closeIdle());
  }

  /** Counts the open files, and closes idle connections if descriptors are scarce. Call it about every second. */
  look(): void {
    this.#requests = 0;
    this.#isCrowded = isCrowded(this.#disk);
    if (this.#isCrowded) this.#closeIdle(FIRST_REQUEST_MS);
  }

  /** Passes a request to `handler`. If file descriptors are scarce, closes the connection after the response. */
  handle(
    handler: HttpHandler,
    request: HttpRequest,
    info: HttpRequestInfo,
  ): HttpResponse | Promise<HttpResponse> {
    if (++this.#requests >= this.#requestsPerCheck) this.look();
    return this.#isCrowded ? respondAndClose(handler, request, info) : handler(request, info);
  }

  close(): void {
    this.#unsubscribe?.();
  }
}

/** Responds to a request and then closes its connection. */
async function respondAndClose(
  handler: HttpHandler,
  request: HttpRequest,
  info: HttpRequestInfo,
): Promise<HttpResponse> {
  const response = await handler(request, info);
  response.headers.set("connection", "close");
  return response;
}
