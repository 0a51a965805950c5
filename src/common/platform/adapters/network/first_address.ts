/**
 * Connects to a host name that may have several addresses (RFC 8305). The runtimes' own fallback abandons an attempt
 * when it starts the next one, which fails on a link with a long round trip.
 */

import { addressesOf } from "./system_lookup.ts";

/** How long an attempt runs alone before the next one starts beside it. */
const ATTEMPT_DELAY_MS = 250;
/** Tells addresses from names without loading node:net, which would slow the start of every command. */
const IP_ADDRESS = /^[\d.]+$|:/;

export interface Connector<T> {
  /** Connects to an IP address. The signal is never aborted for the connection that is returned to the caller. */
  open(ip: string, signal: AbortSignal): Promise<T>;
  close(connection: T): void;
}

/** Resolves with the first connection that opens. Rejects when all addresses have failed, or `signal` is aborted. */
export function connectToFirst<T>(
  host: string,
  connector: Connector<T>,
  { signal }: { readonly signal: AbortSignal },
): Promise<T> {
  const result = Promise.withResolvers<T>();
  const attempts = new Set<AbortController>();
  const errors: unknown[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isSettled = false;
  const settle = () => {
    isSettled = true;
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
    for (const attempt of attempts) attempt.abort();
  };
  const fail = (error: unknown) => {
    settle();
    result.reject(error);
  };
  const onAbort = () => fail(signal.reason);
  const tryNext = (untried: string[]): void => {
    clearTimeout(timer);
    if (isSettled) return;
    const ip = untried.shift();
    if (ip === undefined) return attempts.size === 0 ? fail(errors.find(isRefusal) ?? errors[0]) : undefined;
    if (untried.length > 0) timer = setTimeout(() => tryNext(untried), ATTEMPT_DELAY_MS);
    const attempt = new AbortController();
    attempts.add(attempt);
    connector.open(ip, attempt.signal).then((connection) => {
      attempts.delete(attempt);
      if (isSettled) return connector.close(connection);
      settle();
      result.resolve(connection);
    }, (error) => {
      attempts.delete(attempt);
      errors.push(error);
      tryNext(untried);
    });
  };
  signal.addEventListener("abort", onAbort);
  if (signal.aborted) onAbort();
  else if (IP_ADDRESS.test(host)) tryNext([host]);
  else if (host === "" || host === "localhost") tryNext(["127.0.0.1", "::1"]);
  else addressesOf(host).then(tryNext, fail);
  return result.promise;
}

/** A refusal comes from the host, so it says more than an address family that this machine cannot route. */
function isRefusal(error: unknown): boolean {
  return (error as { code?: unknown }).code === "ECONNREFUSED";
}
