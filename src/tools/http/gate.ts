/**
 * The checks that requests must pass before routing. They limit the headers, the body, and the number of concurrent
 * requests. The routes are loaded when the first request passes these checks.
 *
 * Health and metrics requests skip the concurrency limit, and requests that still wait for their body do not count
 * toward it. The handler also serves HEAD as GET, converts errors to responses, and counts the responses.
 */

import { FairMap } from "../../common/core/collections/fair_map.ts";
import type { Logger } from "../../common/core/logger.ts";
import { FairSlots } from "../../common/core/work/fair_slots.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { REQUEST_ID_HEADER } from "./dashboard/snapshot.ts";
import { pathOf, probeOf } from "./origin/url.ts";
import type { HttpLoad } from "./load.ts";
import { Problem } from "../admin/problem.ts";
import { loggedProblem, problemResponse } from "./problem_response.ts";
import { type SentHandler, userOf } from "./sender.ts";
import {
  asGetRequest,
  type HttpHeaders,
  type HttpRequest,
  type HttpResponse,
  withoutBody,
} from "../../common/platform/http_messages.ts";

/** The loaders of the routes. Each loader is called when its routes are first needed. */
export interface Apps {
  /** Loads only the health and metrics routes. */
  readonly probes: () => Promise<SentHandler>;
  readonly all: () => Promise<SentHandler>;
}

export interface GateLimits {
  readonly maxBodyBytes: number;
  readonly maxHeaderBytes: number;
  readonly maxRequests: number;
}

const MAX_REQUEST_IDS = 10_000;
const MAX_REQUEST_ID_LENGTH = 64;

/** Returns the size of the headers in bytes, in HTTP/1.1 format. */
function headerBytes(headers: HttpHeaders): number {
  let total = 0;
  for (const [name, value] of headers) total += name.length + value.length + 4;
  return total;
}

/** The request and response counters of the HTTP server. */
export class HttpCounters {
  /** Requests whose handler is running. A response that is still streaming no longer counts. */
  active = 0;
  /** The number of responses per status class, indexed by the first digit of the status code. */
  readonly responses = new Float64Array(6);
}

/** The dependencies of the checks that run before routing. */
export interface GateParts {
  readonly limits: GateLimits;
  readonly logger: Logger;
  readonly counters: HttpCounters;
  readonly load: Pick<HttpLoad, "awaitedBodies">;
}

/** Creates a handler that loads its routes on first use. */
export function gateOf(apps: Apps, { limits, logger, counters, load }: GateParts): SentHandler {
  const slots = new FairSlots(() => limits.maxRequests);
  const requestIds = new FairMap<string, true>(MAX_REQUEST_IDS);
  const probes = lazily(apps.probes);
  const all = lazily(apps.all);
  let loaded: SentHandler | undefined;
  return async (request, info) => {
    let response: HttpResponse;
    const user = userOf(info.sender);
    const isFull = !slots.admits(user, load.awaitedBodies.taken);
    // Health and metrics requests bypass the concurrency limit. An overloaded node is still healthy, and an
    // orchestrator must not restart it.
    if (isFull && !probeOf(request.url)) response = refuse(tooBusy(limits), request);
    else {
      counters.active++;
      slots.take(user);
      try {
        checkSize(request, limits);
        checkFirstArrival(request, requestIds, user);
        const app = loaded ?? (probeOf(request.url) ? await probes() : loaded = await all());
        response = request.method === "HEAD"
          ? await withoutBody(await app(asGetRequest(request), info))
          : await app(request, info);
      } catch (error) {
        response = refuse(loggedProblem(error, request, logger), request);
      } finally {
        counters.active--;
        slots.release(user);
      }
    }
    counters.responses[Math.floor(response.status / 100)]!++;
    return response;
  };
}

function refuse(problem: Problem, { url }: HttpRequest): HttpResponse {
  return problemResponse(problem, pathOf(url));
}

function tooBusy({ maxRequests }: GateLimits): Problem {
  return new Problem(
    503,
    `too many requests: ${maxRequests} are in progress, which is the limit (http.max.requests)`,
  );
}

/** Throws a {@link Problem} for a request whose id has arrived before. The first one may have run. */
function checkFirstArrival({ headers }: HttpRequest, known: FairMap<string, true>, user: string): void {
  const id = headers.get(REQUEST_ID_HEADER)?.slice(0, MAX_REQUEST_ID_LENGTH);
  if (id === undefined) return;
  if (known.get(id)) throw new Problem(503, "the connection was lost before the response arrived");
  known.set(id, true, user);
}

/** Throws a {@link Problem} for a request that is too large. */
function checkSize({ headers }: HttpRequest, { maxBodyBytes, maxHeaderBytes }: GateLimits): void {
  const length = Number(headers.get("content-length") ?? 0);
  if (length > maxBodyBytes) {
    throw new Problem(
      413,
      `the request body is too large: it has ${length} bytes, and http.max.body.bytes is ${maxBodyBytes}`,
    );
  }
  const bytes = headerBytes(headers);
  if (bytes > maxHeaderBytes) {
    throw new Problem(
      431,
      `the request headers are too large: they have ${bytes} bytes, and http.max.header.bytes is ` +
        `${maxHeaderBytes}`,
    );
  }
}
