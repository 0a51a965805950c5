/**
 * The query layer, through which pages load data. It refreshes the data while the page is visible, reloads it after
 * every change, and reports data that it could not refresh.
 */

import { signal, useSignal } from "@preact/signals";
import { QueryClient, QueryObserver } from "@tanstack/query-core";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { ApiError, request, writes } from "../api.ts";

const REFRESH_MS = 5_000;
/**
 * The delays of the reloads after a change. The first lets a page of a deleted object close. The second lets the brokers
 * learn of a change that the controller has acknowledged.
 */
const RELOAD_DELAYS_MS = [100, 800];

const client = new QueryClient({
  // Nothing is kept for a page that has closed, because it would be shown as current when the page opens again.
  defaultOptions: { queries: { gcTime: 0, retry: false, networkMode: "always", structuralSharing: false } },
});

/** The time of the oldest shown data that could not be refreshed, in Unix milliseconds; null if there is none. */
export const outdatedSince = signal<number | null>(null);

const hasStatus = (error: Error | null, status: number) =>
  error instanceof ApiError && error.status === status;
/** The data of an object that is gone or forbidden is not shown any longer. */
const voidsData = (error: Error | null) => hasStatus(error, 403) || hasStatus(error, 404);

export function startQueries(): void {
  client.mount();
  const cache = client.getQueryCache();
  cache.subscribe(() => {
    const times = cache.findAll({ type: "active" }).flatMap(({ state: { data, dataUpdatedAt, error } }) =>
      data === undefined || error === null || voidsData(error) ? [] : dataUpdatedAt
    );
    outdatedSince.value = times.length === 0 ? null : Math.min(...times);
  });
  writes.subscribe((count) => {
    const reload = () => count === writes.peek() && void client.invalidateQueries();
    if (count > 0) RELOAD_DELAYS_MS.forEach((ms) => setTimeout(reload, ms));
  });
}

interface QueryOptions {
  /** The pause before the request is repeated; Infinity to load the data only once, as a dialog does. */
  readonly everyMs?: number;
  /** Whether the data is kept after its page has closed, because it is large and never changes. */
  readonly isKept?: boolean;
  /** Repeats the request whenever this value changes. */
  readonly after?: unknown;
}

export interface ResponseState<T> {
  /** The last successful response for this address, which a failed refresh keeps; null before the first one. */
  readonly response: T | null;
  /** The error message for the user; null when the request succeeded. */
  readonly problem: string | null;
  /** The HTTP status of that error. */
  readonly status?: number | undefined;
}

/** Loads JSON from the URL `address`, and keeps it up to date. A null address loads nothing. */
export function useResponse<T>(
  address: string | null,
  { everyMs = REFRESH_MS, isKept, after }: QueryOptions = {},
): ResponseState<T> {
  const latest = useRef({ everyMs, after });
  latest.current.everyMs = everyMs;
  const observer = useMemo(() =>
    new QueryObserver<T>(client, {
      queryKey: [address],
      queryFn: ({ signal }) => request<T>("GET", address!, undefined, signal),
      enabled: address !== null,
      ...isKept && { gcTime: Infinity },
      ...everyMs === Infinity ? { staleTime: "static" } : {
        // Brokers log each denial.
        refetchInterval: ({ state }) => !hasStatus(state.error, 403) && latest.current.everyMs,
      },
    }), [address]);
  const updates = useSignal(0);
  useLayoutEffect(() => observer.subscribe(() => updates.value = updates.peek() + 1), [observer]);
  useLayoutEffect(() => {
    if (address !== null && after !== latest.current.after) void observer.refetch();
    latest.current.after = after;
  }, [after]);
  // Reading the signal renders the component again after each update.
  updates.value;
  const { data, error, isPending, errorUpdateCount } = observer.getCurrentResult();
  // The library clears the error of a query without data whenever it tries again.
  const lastError = useRef<Error | null>(null);
  if (!isPending || errorUpdateCount === 0) lastError.current = error;
  const { message = null, status } = lastError.current as ApiError | null ?? {};
  return { response: voidsData(error) ? null : data ?? null, problem: message, status };
}
