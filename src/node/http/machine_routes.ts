/**
 * Makes the HTTP port of a machine's first broker speak for all its brokers. `/metrics` and the health endpoints cover
 * the whole machine. With `?node=N`, these paths cover only that broker.
 */

import { Problem } from "../../tools/admin/problem.ts";
import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { messageOf } from "../../common/core/errors.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import type { PlainSteps } from "../../common/core/work/steps.ts";
import type { HealthCheck } from "../../tools/http/health/source.ts";
import { jsonResponse } from "../../tools/http/json.ts";
import { pathOf } from "../../tools/http/origin/url.ts";
import { problemResponse } from "../../tools/http/problem_response.ts";
import type { SentHandler, SentInfo } from "../../tools/http/sender.ts";
import { machineMetrics } from "../../common/metrics/catalog.ts";
import { formatFor, labelsText, type MetricsFormat, MetricsText } from "../../common/metrics/text.ts";
import type { Http } from "../../common/platform/http.ts";
import {
  asGetRequest,
  fetchResponseOf,
  type HttpRequest,
  type HttpResponse,
  withoutBody,
} from "../../common/platform/http_messages.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { type MemberStatus, statusText } from "../cores/member_status.ts";
import { forward, type Neighbours } from "./neighbours.ts";

interface NodeChecks {
  readonly nodeId: number;
  readonly checks: readonly HealthCheck[];
}

/** The paths whose response differs between nodes. */
const PER_NODE_PATHS = /^\/(metrics|live|health(\/.*)?)$/;
/** How long a health request waits for the other brokers. */
const HEALTH_WAIT_MS = 3_000;
/** The default `scrape_timeout` of Prometheus, which states the actual value in a header. */
const SCRAPE_TIMEOUT_MS = 10_000;
/** A scrape waits only for this share of its timeout, so that one hung broker does not cost the metrics of all. */
const SCRAPE_WAIT_SHARE = 0.6;
/** How long a request with `?node=N` waits for that broker. */
const MAX_WAIT_MS = 60_000;

interface MachineParts extends Pick<Platform, "clock" | "timers"> {
  readonly ownId: number;
  readonly neighbours: Neighbours;
  readonly http: Pick<Http, "fetchDirect">;
}

interface Call {
  readonly request: HttpRequest;
  readonly info: SentInfo;
}

export class MachineRoutes {
  /** Responds for the first broker alone. */
  readonly #handler: SentHandler;
  readonly #parts: MachineParts;

  constructor(handler: SentHandler, parts: MachineParts) {
    this.#handler = handler;
    this.#parts = parts;
  }

  readonly handle: SentHandler = (request, info) => {
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (!isRead || !PER_NODE_PATHS.test(pathOf(request.url))) return this.#handler(request, info);
    const nodeId = new URL(request.url).searchParams.get("node");
    if (nodeId !== null) return this.#ofNode(nodeId, { request, info });
    if (this.#others.length === 0) return this.#handler(request, info);
    const response = this.#ofMachine({ request: asGetRequest(request), info });
    return request.method === "GET" ? response : response.then(withoutBody);
  };

  get #others(): readonly MemberStatus[] {
    return this.#parts.neighbours.others ?? [];
  }

  async #ofNode(nodeId: string, call: Call): Promise<HttpResponse> {
    const { ownId } = this.#parts;
    if (nodeId === String(ownId)) return await this.#handler(call.request, call.info);
    const refuse = (status: 404 | 503, detail: string) =>
      problemResponse(new Problem(status, detail), pathOf(call.request.url));
    const member = this.#others.find((one) => one.nodeId === Number(nodeId));
    if (member === undefined) {
      const ids = [ownId, ...this.#others.flatMap((one) => one.nodeId ?? [])].join(", ");
      return refuse(404, `node "${nodeId}" is not on this machine; the nodes on this machine are ${ids}`);
    }
    const response = await this.#query(member, call, MAX_WAIT_MS);
    return typeof response === "string" ? refuse(503, response) : response;
  }

  async #ofMachine(call: Call): Promise<HttpResponse> {
    const path = pathOf(call.request.url);
    if (path === "/metrics") return await this.#metrics(call);
    if (path === "/health" || path === "/health/ready") {
      return await this.#health(call, path === "/health/ready");
    }
    // A restart of the machine cures only a hung broker. The supervisor already restarts one that exits.
    const hung = this.#others.filter(({ state }) => state === "hung");
    if (path === "/health/live" && hung.length > 0) {
      return jsonResponse({ status: "down", checks: [brokersCheck(hung.map(statusText))] }, 503);
    }
    return await this.#handler(call.request, call.info);
  }

  async #health(call: Call, isReadiness: boolean): Promise<HttpResponse> {
    const others = Promise.all(this.#others.map(async (member) => {
      const response = await this.#query(member, call, HEALTH_WAIT_MS);
      if (typeof response === "string") return response;
      const { checks, detail } = await response.json();
      return checks === undefined ? `Node ${member.nodeId}: ${detail}` : { nodeId: member.nodeId!, checks };
    }));
    const [own, results] = await Promise.all([this.#ownResponse(call), others]);
    const body = await own.clone().json();
    if (body.checks === undefined) return own;
    const checks = machineChecks([{ nodeId: this.#parts.ownId, checks: body.checks }, ...results]);
    const failed = checks.filter(({ status }) => status === "down");
    const isUp = failed.length === 0;
    return jsonResponse(
      { ...body, status: isUp ? "up" : "down", checks: isReadiness ? failed : checks },
      isUp ? 200 : 503,
    );
  }

  async #metrics(call: Call): Promise<HttpResponse> {
    const { headers } = call.request;
    const statedMs = 1_000 * Number(headers.get("x-prometheus-scrape-timeout-seconds"));
    const waitMs = Math.min(SCRAPE_WAIT_SHARE * (statedMs > 0 ? statedMs : SCRAPE_TIMEOUT_MS), MAX_WAIT_MS);
    const others = Promise.all(this.#others.map(async (member) => {
      const response = await this.#query(member, call, waitMs);
      return { ...member, text: typeof response !== "string" && response.ok ? await response.text() : null };
    }));
    const [own, pages] = await Promise.all([this.#ownResponse(call), others]);
    if (!own.ok) return own;
    const first = { core: 1, nodeId: this.#parts.ownId, text: await own.text() };
    const steps = machinePage([first, ...pages], formatFor(headers.get("accept")));
    const pieces = await runSteps(steps, { loop: this.#parts, what: "GET /metrics" });
    return new Response(new Blob(pieces), { headers: own.headers });
  }

  async #ownResponse({ request, info }: Call): Promise<Response> {
    return fetchResponseOf(await this.#handler(request, info));
  }

  /** Returns the complete response of another broker, or a sentence that says why there is none. */
  async #query(member: MemberStatus, call: Call, waitMs: number): Promise<Response | string> {
    if (member.state !== "ready" || member.http === null) return statusText(member);
    const { neighbours: { key }, http, timers } = this.#parts;
    const timeout = new AbortController();
    const timer = timers.after(waitMs, () => timeout.abort());
    try {
      return await forward(member.http, { ...call, key, http, signal: timeout.signal });
    } catch (error) {
      const reason = timeout.signal.aborted ? `no response within ${waitMs} ms` : messageOf(error);
      return `Node ${member.nodeId} cannot be queried: ${reason}.`;
    } finally {
      timer.cancel();
    }
  }
}

/** The check that all brokers of the machine run. `problems` has a sentence for each broker that does not. */
function brokersCheck(problems: readonly string[]): HealthCheck {
  const isUp = problems.length === 0;
  const detail = isUp ? "All brokers of this machine are running." : problems.join(" ");
  return { name: "brokers", status: isUp ? "up" : "down", detail, isNeededForReady: true };
}

/**
 * Returns one check for each name, which is down if it is down on any broker. A string in `results` says why a broker
 * has no checks.
 */
function machineChecks(results: readonly (NodeChecks | string)[]): HealthCheck[] {
  const all = results.filter((one) => typeof one !== "string")
    .flatMap(({ nodeId, checks }) => checks.map((check) => ({ nodeId, check })));
  const combined = [...Map.groupBy(all, ({ check }) => check.name)].map(([name, same]): HealthCheck => {
    const failed = same.filter(({ check }) => check.status === "down");
    if (failed.length === 0) return same[0]!.check;
    return {
      name,
      status: "down",
      detail: failed.map(({ nodeId, check }) => `Node ${nodeId}: ${check.detail}`).join(" "),
      isNeededForReady: failed.some(({ check }) => check.isNeededForReady),
    };
  });
  return [...combined, brokersCheck(results.filter((one) => typeof one === "string"))];
}

// Combines the metrics pages of all brokers of a machine into one page, in which each series has a `node_id` label.

interface BrokerPage {
  readonly core: number;
  readonly nodeId: number | null;
  /** Null if the broker did not deliver its metrics. */
  readonly text: string | null;
}

/** The start of a series, up to its labels or its value. Label values cannot contain an unescaped line feed. */
const SERIES_START = /\n(\w+)(?:\{(?!node_id=)|( ))/g;

/** Returns the page as UTF-8 chunks. Both formats require that all series of a metric follow its HELP and TYPE lines. */
function* machinePage(
  pages: readonly BrokerPage[],
  format: MetricsFormat,
): PlainSteps<Uint8Array<ArrayBuffer>[]> {
  const seriesByHead = new Map<string, Uint8Array<ArrayBuffer>[]>();
  for (const { nodeId, text } of pages) {
    for (const { head, series } of metricsOf(text ?? "")) {
      const labelled = series.replace(
        SERIES_START,
        (_, name, space) => `\n${name}{node_id="${nodeId}"${space ? "} " : ","}`,
      );
      addTo(seriesByHead, head, encodeUtf8(labelled.slice(1)));
      yield;
    }
  }
  const last = new MetricsText(format);
  for (const metric of machineMetrics) {
    last.begin(metric);
    for (const { core, nodeId, text } of pages) {
      last.tell(labelsText(metric.labels, [nodeId ?? "", core]), metric.read({ isUp: text !== null }));
    }
  }
  last.end();
  return [
    ...[...seriesByHead].flatMap(([head, series]) => [encodeUtf8(head), ...series]),
    encodeUtf8(last.take()),
  ];
}

/** Splits a page into its metrics. `head` has the HELP and TYPE lines, and `series` begins with their last line feed. */
function* metricsOf(text: string): Generator<{ readonly head: string; readonly series: string }> {
  for (let start = 0; text.startsWith("# HELP ", start);) {
    const headEnd = text.indexOf("\n", text.indexOf("\n", start) + 1);
    const nextComment = text.indexOf("\n#", headEnd);
    const end = nextComment < 0 ? text.length : nextComment + 1;
    yield { head: text.slice(start, headEnd + 1), series: text.slice(headEnd, end) };
    start = end;
  }
}
