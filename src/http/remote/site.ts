/** The dashboard and REST of `sluice dashboard` for one cluster and one login. */

import { Hono } from "hono";
import { isHidden } from "../../admin/topics/partitions.ts";
import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import type { BrokerConfig } from "../../config/broker_config.ts";
import { isFields } from "../../core/text/exact_json.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";
import type { App, HttpEnv } from "../app.ts";
import type { RemoteContext } from "../context.ts";
import { HistoryRecorder } from "../dashboard/history/recorder.ts";
import { registerDashboard } from "../dashboard/index.ts";
import type { Session } from "../dashboard/picture.ts";
import { jsonAnswer } from "../json.ts";
import type { HttpLoad } from "../load.ts";
import { pathOf } from "../origin/url.ts";
import { isRegistryPath } from "../registry/paths.ts";
import { BodyReader, contentTypeOf, parseJson } from "../rest/body/body.ts";
import { registerRest } from "../rest/index.ts";
import { leaveToGate, Problem } from "../rest/problem.ts";
import { notFound } from "../rest/serve.ts";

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
  /** Whether to record the last hour while no page is open. */
  readonly keepsHistory: boolean;
}

type RemoteSession = Omit<NonNullable<Session["remote"]>, "hasRegistry">;

export class Site {
  readonly #app: App = new Hono<HttpEnv>();
  readonly #stopping = new AbortController();
  readonly #registry: RemoteRegistry;

  constructor({ options, registry, openSchemas }: RemoteAccess, { config, load, keepsHistory }: SiteOptions) {
    const cluster = new Cluster(options);
    const { clock, timers, random, logger } = options;
    const context: RemoteContext = {
      ...{ config, load, clock, timers, random, logger },
      cluster: () => cluster,
      stopping: this.#stopping.signal,
      schemas: openSchemas(cluster),
      past: () => recorder.past,
    };
    const recorder = HistoryRecorder.of(context);
    if (keepsHistory) recorder.start();
    const bodies = new BodyReader(context);
    context.stopping.addEventListener(
      "abort",
      () => [context.schemas, bodies, cluster].forEach((one) => one.close()),
    );
    this.#registry = registry;
    const app = this.#app;
    // Rejects the search for hanging transactions if the user cannot see all topics. The search skips hidden topics, so
    // it would wrongly report that no transaction hangs.
    app.use("/cluster/hanging-transactions/*", async (_, next) => {
      // Ignores a failure of this check, because the route itself reports an unreachable cluster.
      if (await isHidden(cluster, "__consumer_offsets").catch(() => false)) {
        throw new Problem(403, "the search for hanging transactions needs READ on all topics");
      }
      await next();
    });
    registerRest(app, context);
    registerDashboard(app, context, { demo: false });
    app.all("*", async ({ req: { raw }, env }) => {
      if (!isRegistryPath(pathOf(raw.url))) return notFound(raw);
      const hasBody = raw.method === "POST" || raw.method === "PUT";
      // Requires JSON, because a page of another origin cannot send JSON without a preflight request (CORS).
      if (hasBody && !contentTypeOf(raw).endsWith("json")) {
        throw new Problem(415, "unsupported content type; expected JSON");
      }
      const response = await this.#forward(
        raw,
        hasBody ? parseJson(await bodies.read(raw, config.get("http.max.body.bytes"))) : undefined,
      );
      if (response.ok && isRegistryChange(raw)) env.sender?.noteChange();
      return response;
    });
    app.onError(leaveToGate);
  }

  async answer(request: Request, env: HttpEnv["Bindings"], session: RemoteSession): Promise<Response> {
    if (pathOf(request.url) !== "/dashboard/session") return await this.#app.fetch(request, env);
    const remote = { ...session, hasRegistry: await this.#registry.exists() };
    return jsonAnswer({ demo: false, remote } satisfies Session);
  }

  close(): void {
    this.#stopping.abort();
  }

  async #forward({ method, url }: Request, body: unknown): Promise<Response> {
    const { pathname, search } = new URL(url);
    try {
      return jsonAnswer(await this.#registry.ask(method, pathname + search, body));
    } catch (error) {
      const code = isFields(error) ? error["code"] : undefined;
      if (typeof code !== "number") throw error;
      // Confluent's error codes begin with the HTTP status: 40401 has the status 404.
      const status = Number(String(code).slice(0, 3));
      return jsonAnswer(
        { error_code: code, message: (error as Error).message },
        status >= 400 && status < 600 ? status : 502,
      );
    }
  }
}

/** A compatibility check and the look-up of a schema in a subject use POST, but change nothing. */
function isRegistryChange({ method, url }: Pick<Request, "method" | "url">): boolean {
  return method !== "GET" &&
    !(method === "POST" && /^\/(compatibility\/.*|subjects\/[^/]+)$/.test(pathOf(url)));
}
