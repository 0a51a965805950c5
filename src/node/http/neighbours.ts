/**
 * The HTTP requests between the brokers of one machine. The first broker has the machine's HTTP port, and forwards
 * requests to the others with a secret key that only these brokers know. The others reject requests without that key.
 */

import { pathOf } from "../../tools/http/origin/url.ts";
import { Problem } from "../../tools/admin/problem.ts";
import { problemResponse } from "../../tools/http/problem_response.ts";
import type { SentInfo } from "../../tools/http/sender.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { Http, HttpHandler } from "../../common/platform/http.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { HttpHeaders, HttpRequest } from "../../common/platform/http_messages.ts";
import { type Principal } from "../../common/security/principal.ts";
import type { MemberStatus } from "../cores/member_status.ts";

export interface Neighbours {
  readonly key: string;
  /** The current status of the other brokers. Only the first broker has this list; on the others it is null. */
  others: readonly MemberStatus[] | null;
}

const KEY_HEADER = "x-sluice-neighbour";
/** The user who has logged in at the first broker, which alone knows the sessions of the login page. */
const USER_HEADER = "x-sluice-user";
/** The address of that user, for ACLs that apply only to some hosts. */
const HOST_HEADER = "x-sluice-host";
/** The request headers that are forwarded to another broker of this machine. */
const PASSED_HEADERS = ["accept"] as const;
/** The response headers of another broker that are passed back to the client. */
const KEPT_HEADERS = ["content-type", "cache-control", "retry-after", "www-authenticate"] as const;

/** Wraps `handler` so that it accepts only requests forwarded by the machine's first broker. */
export function onlyFromNeighbours(handler: HttpHandler, { key }: Neighbours): HttpHandler {
  return (request, info) => {
    if (request.headers.get(KEY_HEADER) === key) {
      const host = request.headers.get(HOST_HEADER) ?? info.remote.host;
      return handler(request, { ...info, remote: { ...info.remote, host } });
    }
    const problem = new Problem(
      403,
      "this port is only for internal use by the brokers of this machine; send HTTP requests to the " +
        "first broker of the machine",
    );
    return problemResponse(problem, pathOf(request.url));
  };
}

/** The user for whom the machine's first broker has forwarded a request; null for any other request. */
export function forwardedUser(
  { headers }: HttpRequest,
  neighbours: Neighbours | undefined,
): Principal | null {
  const name = headers.get(USER_HEADER);
  const isForwarded = neighbours?.others === null && headers.get(KEY_HEADER) === neighbours.key;
  return isForwarded && name !== null ? { type: "User", name: decodeURIComponent(name) } : null;
}

/** A request that the first broker passes on. */
export interface Forwarding {
  readonly request: HttpRequest;
  readonly info: SentInfo;
  readonly key: string;
  readonly http: Pick<Http, "fetchDirect">;
  readonly signal: AbortSignal;
}

/** Sends a request to another broker of this machine, with the identity of its sender but without credentials. */
export async function forward(
  address: Address,
  { request, info, key, http, signal }: Forwarding,
): Promise<Response> {
  const headers = new Headers({
    [KEY_HEADER]: key,
    [HOST_HEADER]: info.remote.host,
    "accept-encoding": "identity",
  });
  copyHeaders(PASSED_HEADERS, request.headers, headers);
  const user = info.sender?.client?.principal.name;
  if (user !== undefined) headers.set(USER_HEADER, encodeURIComponent(user));
  const url = `http://${formatAddress(address)}${pathOf(request.url)}`;
  const response = await http.fetchDirect(new Request(url, { method: request.method, headers, signal }));
  const kept = new Headers();
  copyHeaders(KEPT_HEADERS, response.headers, kept);
  return new Response(response.body && await response.arrayBuffer(), {
    status: response.status,
    headers: kept,
  });
}

function copyHeaders(names: readonly Lowercase<string>[], from: HttpHeaders, to: Headers): void {
  for (const name of names) {
    const value = from.get(name);
    if (value !== null) to.set(name, value);
  }
}
