/** The HTTP handler of `sluice dashboard`: the first cluster at `/`, and each cluster at `/clusters/NAME/`. */

import { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { type HttpHandler, type HttpRequestInfo, streamedWhile } from "../../../common/platform/http.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { HttpRequest, HttpResponse } from "../../../common/platform/http_messages.ts";
import { gateOf, HttpCounters } from "../gate.ts";
import { jsonResponse } from "../json.ts";
import { HttpLoad, limitsOf } from "../load.ts";
import { Authenticator } from "../login/authenticator.ts";
import { OriginCheck } from "../origin/origin_check.ts";
import { pathOf, withUrl } from "../origin/url.ts";
import { Problem } from "../../admin/problem.ts";
import { matchRoute } from "../rest/routes.ts";
import { anybody, type Sender } from "../sender.ts";
import { isRegistryChange } from "./guarded_registry.ts";
import { isRegistryPath } from "../registry/paths.ts";
import { type AccessFor, Logins } from "./logins.ts";
import { type RemoteAccess, Site, type SiteOptions } from "./site.ts";
import { type ChangeResult } from "../../admin/change.ts";

/**
 * A cluster that `sluice dashboard` serves. Either all users share one set of credentials, or each user logs in with
 * their own.
 */
export interface RemoteCluster {
  readonly name: string;
  readonly access: RemoteAccess | AccessFor;
}

/** Describes an HTTP request that modified a cluster. */
export interface Change {
  readonly cluster: string;
  /** The user who made the change; null if the dashboard has no login. */
  readonly user: string | null;
  readonly method: string;
  readonly path: string;
  /** The changes of the plan that were made, or may have been. */
  readonly changes?: readonly ChangeResult[] | undefined;
}

export interface RemoteOptions {
  readonly platform: Pick<Platform, "clock" | "timers" | "random">;
  readonly logger: Logger;
  readonly isReadOnly: boolean;
  /** Additional host names that the Host header may contain. `localhost` and IP addresses are always accepted. */
  readonly hostNames: readonly string[];
  onChange(change: Change): void;
}

/**
 * Authenticates the requests for one cluster. `enter` returns:
 * - for an authenticated user, the `Site` that handles this user's requests,
 * - otherwise the response to send, such as the login page or an error.
 */
interface SiteProvider {
  enter(
    request: HttpRequest,
    info: HttpRequestInfo,
  ): Promise<Response | UserSite>;
  close(): Promise<void>;
}

interface UserSite {
  readonly site: Site;
  readonly user: string | null;
  /** Responds for as long as the user stays logged in. Omitted if all users share one set of credentials. */
  whileLoggedIn?(respond: () => Promise<HttpResponse>): Promise<HttpResponse>;
}

export class RemoteServer {
  readonly handler: HttpHandler;
  readonly #options: RemoteOptions;
  readonly #siteProviders: ReadonlyMap<string, SiteProvider>;

  constructor(clusters: readonly RemoteCluster[], options: RemoteOptions) {
    const { platform, logger, hostNames } = options;
    const config = new BrokerConfig(new Map());
    const limits = limitsOf(config);
    const load = new HttpLoad(limits, platform.clock);
    this.#options = options;
    this.#siteProviders = new Map(clusters.map(({ name, access }) => [
      name,
      typeof access === "function"
        ? this.#withLogin(name, access, { config, load, keepsHistory: false, isVisitor: true })
        : sharedSiteProvider(access, { config, load, keepsHistory: true, isVisitor: false }),
    ]));
    const app = () => Promise.resolve(this.#handle.bind(this));
    const gate = gateOf({ probes: app, all: app }, { limits, logger, load, counters: new HttpCounters() });
    this.handler = new OriginCheck({ names: () => hostNames, origins: [], hostFlag: "--allow-host" }).before(
      gate,
    );
  }

  async close(): Promise<void> {
    await Promise.all([...this.#siteProviders.values()].map((provider) => provider.close()));
  }

  async #handle(sent: HttpRequest, info: HttpRequestInfo): Promise<HttpResponse> {
    const names = [...this.#siteProviders.keys()];
    const [prefix = "", name = names[0]!] = /^\/clusters\/([^/]+)/.exec(pathOf(sent.url)) ?? [];
    const path = pathOf(sent.url).slice(prefix.length);
    const provider = this.#siteProviders.get(name);
    if (provider === undefined) throw new Problem(404, `unknown cluster "${name}"`);
    if (path === "") return new Response(null, { status: 308, headers: { location: `./${name}/` } });
    if (path === "/health" || path === "/health/live") return jsonResponse({ status: "up" });
    const url = new URL(sent.url);
    const request = prefix === "" ? sent : withUrl(url.origin + path + url.search, sent);
    const entered = await provider.enter(request, info);
    if (entered instanceof Response) return entered;
    const { isReadOnly } = this.#options;
    const sender = this.#senderOf({ cluster: name, user: entered.user, method: request.method, path });
    if (alwaysChanges(request.method, path, url.searchParams)) sender.demandChange();
    const clusters = names.map((name) => ({ name, href: `${prefix === "" ? "clusters" : ".."}/${name}/` }));
    const session = { isReadOnly, cluster: name, clusters, user: entered.user };
    const respond = () => entered.site.handle(request, { ...info, sender }, session);
    return await (entered.whileLoggedIn?.(respond) ?? respond());
  }

  /**
   * Creates the `Sender`, the object that decides what a request may do. Here it only enforces --read-only and reports
   * changes through `onChange`. Permissions need no check in this process, because the remote cluster enforces its own
   * ACLs.
   */
  #senderOf(change: Change): Sender & Required<Pick<Sender, "demandChange">> {
    const { isReadOnly, onChange } = this.#options;
    let isReported = false;
    return {
      ...anybody,
      demandChange() {
        if (isReadOnly) {
          throw new Problem(403, "changes are not allowed, because this dashboard runs with --read-only");
        }
      },
      onChange(changes) {
        if (!isReported) onChange({ ...change, changes });
        isReported = true;
      },
    };
  }

  #withLogin(name: string, accessFor: AccessFor, siteOptions: SiteOptions): SiteProvider {
    const { platform, logger } = this.#options;
    const logins = new Logins(accessFor, siteOptions, platform);
    const authenticator = new Authenticator({
      ...platform,
      logger,
      cookieName: `sluice_session_${name.replaceAll(":", "_")}`,
      refusalDelayMs: () => siteOptions.config.get("connection.failed.authentication.delay.ms"),
      checkPassword: (user, password) => logins.check(user, password),
      digestOf: (user, password) => logins.digestOf(user, password),
      checkToken: null,
    });
    return {
      async enter(request, info) {
        const principal = await authenticator.identify(request, info);
        if (principal instanceof Response) return principal;
        const site = await logins.siteOf(principal.name);
        if (site === null) {
          throw new Problem(401, "the cluster no longer accepts these credentials; log in again");
        }
        return {
          site,
          user: principal.name,
          whileLoggedIn: (respond) =>
            authenticator.withinSession(
              request,
              async () =>
                streamedWhile(await respond(), async () => await logins.siteOf(principal.name) === site),
            ),
        };
      },
      close: () => logins.close(),
    };
  }
}

/**
 * Serves a cluster that needs no login. All users share one `Site` object. That object is created on the first request,
 * so an unused cluster costs nothing.
 */
function sharedSiteProvider(access: RemoteAccess, siteOptions: SiteOptions): SiteProvider {
  let site: Site | undefined;
  return {
    enter: () => Promise.resolve({ site: site ??= new Site(access, siteOptions), user: null }),
    close: async () => await site?.close(),
  };
}

/**
 * Returns true if a request with this method and path counts as a change, which --read-only refuses. The schema
 * registry has its own rule. Elsewhere every method but GET counts, with two special cases:
 * - The result is true for a query of a state store. The query is a GET request, but it writes a record.
 * - The result is false for a plan, and for a route that supports a dry run. Such a request is checked later, when its
 *   body has been read.
 */
function alwaysChanges(method: string, path: string, query: URLSearchParams): boolean {
  if (isRegistryPath(path)) return isRegistryChange(method, path);
  const route = matchRoute(method, path)?.entry;
  if (route?.hasPlan && query.get("plan") === "true") return false;
  return method === "GET" ? route?.operationId === "queryStore" : route?.isDryRun === undefined;
}
