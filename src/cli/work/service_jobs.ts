/**
 * Sends each record of `sluice work --post` to an HTTP service, with its value as the body and its other fields as
 * headers. A 2xx status accepts the record, and the reject status rejects it. A busy or unreachable service defers it,
 * which pauses the worker. Any other failure releases it for a retry.
 */

import type { Delivery, Outcome } from "../../client/share/deliveries.ts";
import { type Deferral, MAX_PAUSE_MS } from "../../client/share/job_slots.ts";
import { concatenate } from "../../common/core/bytes/byte_writer.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { encodeUtf8, textOf } from "../../common/core/bytes/utf8.ts";
import { inWords } from "../../common/core/text/durations.ts";
import { isLoopback } from "../../common/platform/network/address.ts";
import { NetworkError, type NetworkErrorCode } from "../../common/platform/network/network.ts";
import { NotSentError } from "../../common/platform/http.ts";
import { checkEnd } from "../../common/platform/http_body.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { type CliContext, sayLine } from "../context.ts";
import type { WorkOptions } from "./command.ts";
import { ACCEPTED, failure, fieldsOf, type Jobs } from "./jobs.ts";

/**
 * The default HTTP status with which the service rejects a record: Unprocessable Content (RFC 9110). Other 4xx statuses
 * do not count as a rejection, because a wrong URL or login can also cause them.
 */
const REJECT_STATUS = 422;
/** The statuses with which a service says that it is busy or down, whatever the job. */
const BUSY_STATUSES: ReadonlySet<number> = new Set([429, 503]);
/** The longest Retry-After that is respected. */
const MAX_RETRY_AFTER_MS = 3_600_000;
/** How much of a response body is kept. */
const MAX_RESPONSE_BYTES = 65_536;
const DETAIL_LENGTH = 500;
/** The failures of a connection that mean that the service is down. */
const DOWN: readonly NetworkErrorCode[] = ["refused", "unresolved", "unreachable"];
const PROXY_VARIABLE = /^(https?|all)_proxy$/i;
const PROBE_TIMEOUT_MS = 2_000;

export function serviceJobs(given: URL, options: WorkOptions, context: CliContext): Jobs {
  const { rejectCode = REJECT_STATUS } = options;
  const jobTimeoutMs = options.jobTimeoutMs;
  const { platform } = context;
  const { http, timers } = platform;
  if (http === undefined) throw new CommandError("HTTP is not supported on this platform");
  if (rejectCode < 300) {
    throw new UsageError(`invalid --reject-code ${rejectCode}; expected an HTTP status of 300 or higher`);
  }
  const { url, login } = splitCredentials(given);
  const host = url.hostname.replaceAll(/[[\]]/g, "");
  const isLocal = url.protocol === "http:" && isLoopback(host);
  let isStopping = false;
  let isDown = false;
  let reportedPauseMs = MAX_PAUSE_MS;
  const reportOutage = (error: unknown) =>
    sayLine(context, `cannot reach ${url.origin}, retrying: ${messageOf(error)}`);

  /**
   * Reports the beginning of an outage, and each pause that is longer than the reported one. The job uses up no
   * delivery, because it is not at fault.
   */
  async function defer(report: () => Promise<void>, pauseMs = 0): Promise<Deferral> {
    const shouldReport = !isDown || pauseMs > reportedPauseMs;
    isDown = true;
    if (shouldReport) {
      reportedPauseMs = Math.max(pauseMs, MAX_PAUSE_MS);
      await report().catch(() => {});
    }
    return { type: "defer", pauseMs };
  }

  async function run(delivery: Delivery, signal: AbortSignal): Promise<Outcome | Deferral> {
    const abort = new AbortController();
    const timeout = () => abort.abort(new Error(`timeout after ${jobTimeoutMs} ms`));
    const timer = jobTimeoutMs === undefined ? null : timers.after(jobTimeoutMs, timeout);
    signal.addEventListener("abort", () => abort.abort(signal.reason));
    try {
      const request = new Request(url, {
        method: "POST",
        headers: [...login, ...headersOf(delivery)],
        body: delivery.value?.slice() ?? null,
        signal: abort.signal,
      });
      const response = await (isLocal ? http!.fetchDirect(request) : http!.fetch(request));
      // A service may send 200 before it works, so only a whole response is a success.
      const body = await startOfBody(response).catch((error) => {
        if (response.ok) throw new Error(`the response broke off: ${messageOf(error)}`);
        return new Uint8Array(0);
      });
      // A body without a length seems whole when the request is aborted.
      if (response.ok) abort.signal.throwIfAborted();
      const { status } = response;
      const retryAfterMs = retryAfterMsOf(response, platform.clock.wallMs());
      if (BUSY_STATUSES.has(status) && status !== rejectCode) {
        return await defer(
          () =>
            sayLine(
              context,
              `${url.origin} responds with status ${status}, pausing for ${pauseInWords(retryAfterMs)}`,
            ),
          retryAfterMs,
        );
      }
      isDown = false;
      if (response.ok) return ACCEPTED;
      const detail = (textOf(body) ?? "").replaceAll(/\s+/g, " ").slice(0, DETAIL_LENGTH);
      return { ...failure(`status ${status}`, { isRejected: status === rejectCode, detail }), retryAfterMs };
    } catch (error) {
      if (error instanceof NotSentError && !abort.signal.aborted) {
        return await defer(() => reportOutage(error));
      }
      return { type: "release", reason: messageOf(abort.signal.aborted ? abort.signal.reason : error) };
    } finally {
      timer?.cancel();
    }
  }

  /**
   * Waits until the service accepts connections, unless a proxy may be in between. The worker fetches no records before
   * that, because each fetch uses up one of a record's delivery attempts.
   */
  async function ready(): Promise<void> {
    const hasProxy = Object.keys(context.process.environment()).some((name) => PROXY_VARIABLE.test(name));
    if (hasProxy && !isLocal) return;
    const address = { host, port: Number(url.port || (url.protocol === "https:" ? 443 : 80)) };
    const retries = new Retries(platform);
    while (!isStopping) {
      try {
        return (await platform.network.connect(address, { timeoutMs: PROBE_TIMEOUT_MS })).close();
      } catch (error) {
        // Stops waiting on any other error. The first job will hit that error and report it.
        if (!(error instanceof NetworkError && DOWN.includes(error.code))) return;
        if (!isDown) await reportOutage(error).catch(() => {});
        isDown = true;
      }
      await retries.next();
    }
  }

  return { ready, run, stop: () => void (isStopping = true), kill() {} };
}

/** The worker's own back-off lengthens a short Retry-After. */
function pauseInWords(retryAfterMs = 0): string {
  return retryAfterMs >= MAX_PAUSE_MS
    ? inWords(retryAfterMs)
    : `up to about ${inWords(MAX_PAUSE_MS)} at a time`;
}

/** Reads a body to its end, and returns its first bytes. */
async function startOfBody({ body, headers }: Response): Promise<Uint8Array> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    if (bytes < MAX_RESPONSE_BYTES) kept.push(chunk);
    bytes += chunk.length;
  }
  if (body !== null) checkEnd(headers, bytes);
  return concatenate(kept);
}

/** Reads the header Retry-After, which has seconds or a date (RFC 9110). A date counts from the service's clock. */
function retryAfterMsOf({ headers }: Response, wallMs: number): number | undefined {
  const text = headers.get("retry-after") ?? "";
  // `Date.parse` would take a negative number for a year.
  if (text.startsWith("-")) return undefined;
  const ms = /^\d+(\.\d+)?$/.test(text)
    ? Number(text) * 1000
    : Date.parse(text) - (Date.parse(headers.get("date") ?? "") || wallMs);
  return Number.isNaN(ms) ? undefined : Math.ceil(Math.min(Math.max(0, ms), MAX_RETRY_AFTER_MS));
}

/** Moves the credentials in a URL into an Authorization header, because `fetch` rejects URLs that contain them. */
function splitCredentials(given: URL): { readonly url: URL; readonly login: [string, string][] } {
  const url = Object.assign(new URL(given), { username: "", password: "" });
  if (url.href === given.href) return { url, login: [] };
  try {
    const login = encodeUtf8(decodeURIComponent(`${given.username}:${given.password}`));
    return { url, login: [["authorization", `Basic ${login.toBase64()}`]] };
  } catch {
    throw new UsageError(
      "--post: invalid percent-encoding in the user name or password of the URL; write a percent sign as %25",
    );
  }
}

/**
 * Returns the HTTP headers that describe a record. In their values, characters other than visible ASCII are
 * percent-encoded.
 */
function headersOf(delivery: Delivery): [string, string][] {
  const fields = [...fieldsOf(delivery)].map(([name, value]): [string, string] => [
    `sluice-${name.replaceAll("_", "-").toLowerCase()}`,
    value.replaceAll(/[^!-$&-~]+/g, encodeURIComponent),
  ]);
  return [
    ["content-type", isJson(delivery.value) ? "application/json" : "application/octet-stream"],
    ...fields,
  ];
}

function isJson(value: Uint8Array | null): boolean {
  try {
    return typeof JSON.parse((value && textOf(value)) ?? "") === "object";
  } catch {
    return false;
  }
}
