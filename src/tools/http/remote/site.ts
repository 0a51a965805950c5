/**
 * Serves the dashboard and the REST API in `sluice dashboard`, for one cluster and one set of credentials: those of a
 * logged-in user, or those that all users share. Schema registry requests are forwarded to the cluster's registry.
 */

import { isHidden } from "../../admin/topics/partitions.ts";
import { Cluster, type ClusterOptions } from "../../../client/cluster.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { isFields } from "../../../common/core/text/exact_json.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import { codeOfStatus } from "../../registry/errors.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";
import type { RemoteContext } from "../context.ts";
import { HistoryRecorder } from "../dashboard/history/recorder.ts";
import { openDashboard } from "../dashboard/index.ts";
import { Sampler } from "../dashboard/sampling/sampler.ts";
import type { Session } from "../dashboard/snapshot.ts";
import { jsonResponse } from "../json.ts";
import type { HttpLoad } from "../load.ts";
import { pathOf } from "../origin/url.ts";
import { isRegistryPath } from "../registry/paths.ts";
import { BodyReader, contentTypeOf, parseJson } from "../rest/body/body.ts";
import { openRest } from "../rest/index.ts";
import { Problem, problemOf } from "../../admin/problem.ts";
import { notFound } from "../rest/serve.ts";
import { routerOf } from "../router.ts";
import type { Sender, SentHandler, SentInfo } from "../sender.ts";
import { guardedRegistry, guardedSchemas, isRegistryChange } from "./guarded_registry.ts";
import { BrokerError } from "../../../client/errors.ts";
import { asksForPlan, handlePlanned } from "../registry/plans.ts";
import type { HttpRequest, HttpResponse } from "../../../common/platform/http_messages.ts";

/** The schema registry of a remote cluster. */
export interface RemoteRegistry {
  /** Returns whether the cluster has a schema registry that this user can reach. */
  exists(): Promise<boolean>;
  /**
   * Sends a request of Confluent's Schema Registry API. For an error response, throws an error with a numeric `code`.
   */
  ask(method: string, path: string, body?: unknown): Promise<unknown>;
}

/** The client settings and schema services for using a cluster as one user. */
export interface RemoteAccess {
  readonly options: ClusterOptions;
  readonly registry: RemoteRegistry;
  openSchemas(cluster: Cluster): SchemaFinder;
}

export interface SiteOptions {
  readonly config: BrokerConfig;
  readonly load: HttpLoad;
  /** Whether to record the chart history of the last hour even while no page is open. */
  readonly keepsHistory: boolean;
  /** Whether the Kafka client has the credentials of a logged-in user, whose ACLs then also decide about schemas. */
  readonly isVisitor: boolean;
}

type RemoteSession = Omit<NonNullable<Session["remote"]>, "hasRegistry"> & { readonly user: string | null };

export class Site {
  readonly #router: SentHandler;
  readonly #cluster: Cluster;
  readonly #stopping = new AbortController();
  readonly #finalWork: Promise<void>[] = [];
  readonly #registry: RemoteRegistry;

  constructor(
    { options, registry, openSchemas }: RemoteAccess,
    { config, load, keepsHistory, isVisitor }: SiteOptions,
  ) {
    const cluster = new Cluster(options);
    const { clock, timers, random, logger } = options;
    const context: RemoteContext = {
      config,
      load,
      clock,
      timers,
      random,
      logger,
      cluster: () => cluster,
      clientOptions: () => options,
      stopping: this.#stopping.signal,
      delayStop: (work) => void this.#finalWork.push(work),
      schemas: isVisitor ? guardedSchemas(openSchemas(cluster), cluster) : openSchemas(cluster),
      past: () => recorder.past,
      sampler: lazily(() => new Sampler(context)),
    };
    const recorder = new HistoryRecorder(context, () => context.sampler().sample());
    if (keepsHistory) recorder.start();
    const bodies = new BodyReader(context);
    context.stopping.addEventListener(
      "abort",
      () => [context.schemas, bodies, cluster].forEach((one) => one.close()),
    );
    this.#registry = isVisitor ? guardedRegistry(registry, cluster) : registry;
    this.#cluster = cluster;
    const endpoints = [...openRest(context), ...openDashboard(context, { demo: false })];
    const bodyOf = async (request: HttpRequest) => {
      if (request.method !== "POST" && request.method !== "PUT") return undefined;
      // Requires a JSON content type, to block cross-site requests. A page of another origin cannot send JSON without a
      // CORS preflight request.
      if (!contentTypeOf(request).endsWith("json")) {
        throw new Problem(415, "unsupported content type; expected JSON");
      }
      return parseJson(await bodies.read(request, config.get("http.max.body.bytes")));
    };
    this.#router = routerOf(endpoints, async (request, sender) => {
      if (!isRegistryPath(pathOf(request.url))) return notFound(request);
      return await bodyOf(request).then((body) => this.#forward(request, body, sender)).catch(
        registryRefusal,
      );
    });
  }

  async handle(
    request: HttpRequest,
    info: SentInfo,
    { user, ...session }: RemoteSession,
  ): Promise<HttpResponse> {
    const path = pathOf(request.url);
    if (path.startsWith("/cluster/hanging-transactions")) await this.#demandAllTopics();
    if (path !== "/dashboard/session") return await this.#router(request, info);
    const remote = { ...session, hasRegistry: await this.#registry.exists() };
    return jsonResponse({ demo: false, user: user ?? undefined, remote } satisfies Session);
  }

  /** Resolves when the running REST writes have ended. */
  async close(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#finalWork);
  }

  /**
   * Rejects the search for hanging transactions if the user cannot see all topics. The search skips hidden topics, so
   * it would wrongly report that no transaction hangs. Only `__consumer_offsets` is tested, as a stand-in for all
   * topics.
   */
  async #demandAllTopics(): Promise<void> {
    // If the check itself fails, the request continues. Its handler will report that the cluster is unreachable.
    if (await isHidden(this.#cluster, "__consumer_offsets").catch(() => false)) {
      throw new Problem(
        403,
        "not authorized to search for hanging transactions: this requires READ permission on all topics",
      );
    }
  }

  async #forward(
    { method, url: address }: HttpRequest,
    body: unknown,
    sender: Sender,
  ): Promise<HttpResponse> {
    const url = new URL(address);
    const result = asksForPlan(url.searchParams)
      ? await handlePlanned(this.#registry, { method, url, body })
      : await this.#registry.ask(method, url.pathname + url.search, body);
    if (!url.searchParams.has("plan") && isRegistryChange(method, url.pathname)) sender.onChange?.();
    return jsonResponse(result);
  }
}

/** Responds with a refusal in Confluent's format, as a node does. Throws a failure that is not the registry's. */
function registryRefusal(error: unknown): HttpResponse {
  const code = isFields(error) && !(error instanceof BrokerError) ? error["code"] : undefined;
  if (typeof code === "number") {
    // Confluent's error codes begin with the HTTP status: 40401 has the status 404.
    const status = Number(String(code).slice(0, 3));
    return jsonResponse(
      { error_code: code, message: messageOf(error) },
      status >= 400 && status < 600 ? status : 502,
    );
  }
  const { status, message } = problemOf(error);
  if (status >= 500) throw error;
  return jsonResponse({ error_code: codeOfStatus(status), message }, status);
}
