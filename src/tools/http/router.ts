/**
 * The router of all HTTP servers: nodes, the schema registry, `sluice dashboard` and `sluice demo`.
 *
 * The permission check finds a request's route with this same code, so it always checks the route that will run.
 */

import { Problem } from "../admin/problem.ts";
import { BoundedMap } from "../../common/core/collections/bounded_map.ts";
import { getOrCreate } from "../../common/core/collections/maps.ts";
import type { Permission } from "../../common/security/acl/permissions.ts";
import { pathOf } from "./origin/url.ts";
import { anybody, type Sender, type SentHandler } from "./sender.ts";
import type { HttpRequestInfo } from "../../common/platform/http.ts";
import type { HttpRequest, HttpResponse } from "../../common/platform/http_messages.ts";

/** The routes of this many paths are cached, because clients repeat their paths. */
const RECENT_PATHS = 500;

/** A request that matched an endpoint. */
export interface Call {
  readonly request: HttpRequest;
  /** The decoded parameters of the endpoint's path. */
  readonly params: Readonly<Record<string, string>>;
  readonly sender: Sender;
  readonly onDisconnect?: HttpRequestInfo["onDisconnect"];
}

/** One method and path, with its permissions and its handler. `Context` holds the handler's dependencies. */
export interface Endpoint<Context = void> extends Routed {
  /** The permissions that a sender needs. The node checks them before it calls any endpoint but a REST route. */
  readonly needs: readonly Permission[];
  /**
   * If set, DESCRIBE on any one topic is accepted in place of the permissions in `needs`. The handler must then filter
   * its response by the user's permissions.
   */
  readonly orAnyTopic?: true;
  handle(call: Call, context: Context): HttpResponse | Promise<HttpResponse>;
}

/** Declares a GET endpoint. */
export function get<Context>(
  path: string,
  needs: readonly Permission[],
  handle: Endpoint<Context>["handle"],
): Endpoint<Context> {
  return { method: "GET", path, needs, handle };
}

/** Supplies endpoints with their context, so that a router can call them. */
export function withContext<Context>(endpoints: readonly Endpoint<Context>[], context: Context): Endpoint[] {
  return endpoints.map((endpoint) => ({ ...endpoint, handle: (call) => endpoint.handle(call, context) }));
}

/**
 * Returns a handler that passes each request to its endpoint, or to `otherwise` if no endpoint has its path. The
 * handler throws a {@link Problem} for an unsupported method.
 */
export function routerOf(
  endpoints: readonly Endpoint[],
  otherwise: (request: HttpRequest, sender: Sender) => HttpResponse | Promise<HttpResponse>,
): SentHandler {
  const match = matcherOf(endpoints);
  return (request, { sender = anybody, onDisconnect }) => {
    const found = match(request.method, pathOf(request.url));
    if (found === null) return otherwise(request, sender);
    const { entry, params, methods } = found;
    if (entry !== null) return entry.handle({ request, params, sender, onDisconnect });
    const detail = `the method ${request.method} is not supported here; expected ${methods.join(" or ")}`;
    throw new Problem(405, detail, { headers: { allow: methods.join(", ") } });
  };
}

/** The HTTP method and the path pattern of a route, such as `GET /topics/{topic}`. */
interface Routed {
  readonly method: string;
  readonly path: string;
}

interface Match<Entry> {
  /** The matching route; null if the path exists but does not support this method. */
  readonly entry: Entry | null;
  /** The decoded parameters of the entry's path. */
  readonly params: Readonly<Record<string, string>>;
  /** The methods that the path supports. */
  readonly methods: readonly string[];
}

/**
 * Returns a function that finds the route for a method and a path, or null for an unknown path. The percent-escapes in
 * the path must be valid.
 */
export function matcherOf<Entry extends Routed>(
  entries: readonly Entry[],
): (method: string, path: string) => Match<Entry> | null {
  const patterns = entries.map((entry) => ({ entry, segments: entry.path.split("/") }));
  const routesOf = (path: string) => {
    const given = path.split("/").map(decodeURIComponent);
    return patterns
      .filter(({ segments }) =>
        segments.length === given.length && segments.every((one, at) => fits(one, given[at]!))
      )
      .map(({ entry, segments }) => {
        const params = segments.flatMap((one, at) => one[0] === "{" ? [[one.slice(1, -1), given[at]!]] : []);
        return { entry, params: Object.fromEntries(params) };
      });
  };
  const recent = new BoundedMap<string, ReturnType<typeof routesOf>>(RECENT_PATHS);
  return (method, path) => {
    const routes = getOrCreate(recent, path, routesOf);
    if (routes.length === 0) return null;
    const wanted = method === "HEAD" ? "GET" : method;
    const { entry = null, params = {} } = routes.find((one) => one.entry.method === wanted) ?? {};
    return { entry, params, methods: routes.map((one) => one.entry.method) };
  };
}

/** Whether a segment of a path pattern, which is a literal or a parameter in braces, accepts `text`. */
function fits(segment: string, text: string): boolean {
  return segment[0] === "{" ? text !== "" : segment === text;
}
