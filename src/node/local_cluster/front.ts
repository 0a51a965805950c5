/**
 * The reverse proxy in front of a demo cluster's dashboard. The proxy itself serves the dashboard page and the API that
 * simulates failures. It forwards all other requests to a healthy node, so that the page keeps working when nodes are
 * killed.
 */

import { pageEndpoints } from "../../tools/http/dashboard/index.ts";
import { pathOf } from "../../tools/http/origin/url.ts";
import { type Endpoint, routerOf, withContext } from "../../tools/http/router.ts";
import { OriginCheck } from "../../tools/http/origin/origin_check.ts";
import { Problem } from "../../tools/admin/problem.ts";
import { problemResponse } from "../../tools/http/problem_response.ts";
import { messageOf } from "../../common/core/errors.ts";
import { type Http, type HttpHandler, isEventStream } from "../../common/platform/http.ts";
import type { HttpRequest } from "../../common/platform/http_messages.ts";
import type { SupervisedNode } from "./supervised_node.ts";

/** Headers that the proxy does not forward, because they apply to only one hop. */
const HOP_HEADERS = [
  "connection",
  "keep-alive",
  "transfer-encoding",
  "upgrade",
  "host",
  "origin",
  "content-length",
];

export class Front {
  readonly #http: Http;
  readonly #nodes: readonly SupervisedNode[];
  /** Functions that abort the open requests, by node. */
  readonly #openRequests = new Map<SupervisedNode, Set<() => void>>();

  constructor(http: Http, nodes: readonly SupervisedNode[]) {
    this.#http = http;
    this.#nodes = nodes;
  }

  /** Creates the HTTP handler for all requests to the demo's server. */
  handlerFor(controls: readonly Endpoint[]): HttpHandler {
    const router = routerOf(
      [...withContext(pageEndpoints, { demo: true }), ...controls],
      (request) => this.#forward(request),
    );
    return new OriginCheck({ names: () => [], origins: [] }).before(async (request, info) => {
      try {
        return await router(request, info);
      } catch (error) {
        const problem = error instanceof Problem
          ? error
          : new Problem(503, messageOf(error), { retryAfterS: 1 });
        return problemResponse(problem, pathOf(request.url));
      }
    });
  }

  /** Aborts the open requests at a node, so that their clients retry at another node. */
  abandon(node: SupervisedNode): void {
    for (const end of this.#openRequests.get(node) ?? []) end();
  }

  async #forward(request: HttpRequest): Promise<Response> {
    const body = request.body === null ? null : await request.arrayBuffer();
    let reason = "no node is healthy";
    for (const node of this.#nodes.filter(({ isHealthy }) => isHealthy)) {
      try {
        return await this.#forwardTo(node, request, body);
      } catch (error) {
        reason = messageOf(error);
      }
    }
    throw new Problem(503, `no node of the demo cluster responds: ${reason}`, { retryAfterS: 1 });
  }

  async #forwardTo(node: SupervisedNode, request: HttpRequest, sent: ArrayBuffer | null): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const headers = new Headers([...request.headers]);
    for (const name of HOP_HEADERS) headers.delete(name);
    headers.set("accept-encoding", "identity");
    const { signal, end, release } = this.#trackRequest(node);
    const abandoned = new Promise<never>((_, reject) => {
      signal.addEventListener("abort", () => reject(new Error(`the request to node ${node.id} was aborted`)));
    });
    abandoned.catch(() => {});
    try {
      const asked = this.#http.fetchDirect(
        new Request(`http://${node.http.host}:${node.http.port}${pathname}${search}`, {
          method: request.method,
          headers,
          body: sent,
          signal,
        }),
      );
      const response = await Promise.race([asked, abandoned]);
      const responseHeaders = new Headers(response.headers);
      for (const name of HOP_HEADERS) responseHeaders.delete(name);
      const isEvents = isEventStream(response);
      if (response.body === null) release();
      const body = response.body === null
        ? null
        : forwardedBody(response.body, { isEvents, signal, end, release });
      return new Response(body, { status: response.status, headers: responseHeaders });
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Tracks an open request to a node until the request is released or aborted. */
  #trackRequest(node: SupervisedNode): OpenRequest {
    const openRequests = this.#openRequests.get(node) ?? new Set();
    this.#openRequests.set(node, openRequests);
    const cut = new AbortController();
    const release = () => void openRequests.delete(end);
    const end = () => {
      release();
      cut.abort();
    };
    openRequests.add(end);
    return { signal: cut.signal, end, release };
  }
}

interface OpenRequest {
  readonly signal: AbortSignal;
  /** Aborts the request. */
  end(): void;
  /** Stops tracking the request after it has ended normally. */
  release(): void;
}

/**
 * Forwards a response body from a node to the browser.
 *
 * If the node is killed or disconnected, the result depends on the kind of body:
 *
 * - An event stream ends normally, and the dashboard page reconnects.
 * - Any other body fails with an error.
 *
 * Aborting a request does not always stop its response body, so this function also cancels the body on abort.
 */
function forwardedBody(
  from: ReadableStream<Uint8Array<ArrayBuffer>>,
  { isEvents, signal, end, release }: OpenRequest & { readonly isEvents: boolean },
): ReadableStream<Uint8Array<ArrayBuffer>> {
  const reader = from.getReader();
  const leave = () => void reader.cancel().catch(() => {});
  signal.addEventListener("abort", leave);
  return new ReadableStream({
    async pull(sink) {
      try {
        const { done, value } = await reader.read();
        if (!done) return sink.enqueue(value);
        if (signal.aborted && !isEvents) throw new Error("the request to the node was aborted");
        sink.close();
      } catch (error) {
        if (isEvents) sink.close();
        else sink.error(error);
      }
      release();
    },
    cancel: () => {
      end();
      leave();
    },
  });
}
