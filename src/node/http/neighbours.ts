/**
 * Lets several brokers on one machine share one HTTP port. The first broker listens on that port, and forwards a
 * metrics, live statistics or health request with `?node=N` to broker N. Forwarded requests carry a secret key that
 * only these brokers know. The other brokers reject HTTP requests without that key.
 */

import { pathOf } from "../../http/origin/url.ts";
import { Problem, problemOf } from "../../admin/problem.ts";
import { problemResponse } from "../../http/problem_response.ts";
import type { SentHandler } from "../../http/sender.ts";
import { formatAddress } from "../../platform/network/address.ts";
import type { Http, HttpHandler } from "../../platform/http.ts";
import type { Address } from "../../platform/network/network.ts";
import { type Principal } from "../../security/principal.ts";

export interface Neighbours {
  readonly key: string;
  /**
   * The HTTP addresses of the other brokers, by node id. Only the first broker has this map; on the other brokers it is
   * null.
   */
  readonly addresses: ReadonlyMap<number, Address> | null;
}

const KEY_HEADER = "x-sluice-neighbour";
/** The user who has logged in at the first broker, which alone knows the sessions of the login page. */
const USER_HEADER = "x-sluice-user";
/** The paths whose response differs between nodes. Only requests for these paths are forwarded. */
const PER_NODE_PATHS = /^\/(metrics|live|health(\/.*)?)$/;
/** The request headers that are forwarded to another broker of this machine. */
const PASSED_HEADERS = ["accept"];
/** The response headers of another broker that are passed back to the client. */
const KEPT_HEADERS = ["content-type", "cache-control", "retry-after", "www-authenticate"];

/** Wraps `handler` so that it accepts only requests forwarded by the machine's first broker. */
export function onlyFromNeighbours(handler: HttpHandler, { key }: Neighbours): HttpHandler {
  return (request, info) => {
    if (request.headers.get(KEY_HEADER) === key) return handler(request, info);
    const problem = new Problem(
      403,
      "this port is only for internal use by the brokers of this machine; send HTTP requests to the " +
        "first broker of the machine",
    );
    return problemResponse(problem, pathOf(request.url));
  };
}

/** The user for whom the machine's first broker has forwarded a request; null for any other request. */
export function forwardedUser({ headers }: Request, neighbours: Neighbours | undefined): Principal | null {
  const name = headers.get(USER_HEADER);
  const isForwarded = neighbours?.addresses === null && headers.get(KEY_HEADER) === neighbours.key;
  return isForwarded && name !== null ? { type: "User", name: decodeURIComponent(name) } : null;
}

/** Wraps `handler` so that requests with `?node=N` are forwarded to that broker of this machine. */
export function withNeighbours(
  handler: SentHandler,
  { key, addresses }: Neighbours,
  { ownId, http }: { readonly ownId: number; readonly http: Pick<Http, "fetchDirect"> },
): SentHandler {
  return async (request, info) => {
    const requestedId = nodeIn(request.url);
    if (requestedId === null || requestedId === String(ownId) || addresses === null) {
      return await handler(request, info);
    }
    const path = pathOf(request.url);
    const address = addresses.get(Number(requestedId));
    if (address === undefined) {
      const ids = [ownId, ...addresses.keys()].join(", ");
      return problemResponse(
        new Problem(
          404,
          `node "${requestedId}" is not on this machine; the nodes on this machine are ${ids}`,
        ),
        path,
      );
    }
    const headers = new Headers({ [KEY_HEADER]: key, "accept-encoding": "identity" });
    copyHeaders(PASSED_HEADERS, request.headers, headers);
    const user = info.sender?.client?.principal.name;
    if (user !== undefined) headers.set(USER_HEADER, encodeURIComponent(user));
    try {
      const url = `http://${formatAddress(address)}${path}`;
      const { body, status, headers: responseHeaders } = await http.fetchDirect(
        new Request(url, { method: request.method, headers }),
      );
      const kept = new Headers();
      copyHeaders(KEPT_HEADERS, responseHeaders, kept);
      return new Response(body, { status, headers: kept });
    } catch (error) {
      return problemResponse(problemOf(error), path);
    }
  };
}

/**
 * Returns the `node` parameter of a URL. Returns null if the parameter is missing, or if every node gives the same
 * response for this path.
 */
function nodeIn(url: string): string | null {
  const from = url.indexOf("?");
  return from < 0 || !PER_NODE_PATHS.test(pathOf(url))
    ? null
    : new URLSearchParams(url.slice(from)).get("node");
}

function copyHeaders(names: readonly string[], from: Headers, to: Headers): void {
  for (const name of names) {
    const value = from.get(name);
    if (value !== null) to.set(name, value);
  }
}
