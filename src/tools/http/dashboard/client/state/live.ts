/**
 * The cluster's state as signals, updated by an event stream. A `layout` event has the brokers and topics, and a
 * `pulse` event, once a second, the values that change often. The stream closes when the page has been hidden for a
 * while. With many open tabs, it also closes between pulses to free a browser connection.
 */

import { batch, effect, signal } from "@preact/signals";
import { messageOf } from "../../../../../common/core/errors.ts";
import { ApiError, listen, request } from "../api.ts";
import type {
  GroupSnapshot,
  Layout,
  Past,
  Pulse,
  StorageSnapshot,
  TransactionSnapshot,
} from "../../snapshot.ts";
import { isLoggedOut } from "./session.ts";
import { mustShareConnection, ownStreams, startCountingTabs } from "./tabs.ts";
import { History } from "../../history/history.ts";

export type Connection = "connecting" | "live" | "lost";

export const connection = signal<Connection>("connecting");
/** The reason why the connection is lost; otherwise null. */
export const problem = signal<string | null>(null);
/** The server's refusal of the live updates, after the user has lost the permission to see the cluster. */
export const refusal = signal<string | null>(null);
export const layout = signal<Layout | null>(null);
export const pulse = signal<Pulse | null>(null);
export const groups = signal<readonly GroupSnapshot[] | null>(null);
/** Whether ACLs may hide whole groups from {@link groups}. */
export const mayHideGroups = signal(false);
export const storage = signal<StorageSnapshot | null>(null);
/** If two updates from the server are more than this many milliseconds apart, charts show a gap. */
const GAP_MS = 3_500;
/** The long-running open transactions, oldest first. */
export const transactions = signal<readonly TransactionSnapshot[]>([]);
/** Limits the memory of the charts. The newest rates are known for all series. */
const MAX_SERIES = 10_000;
/** The rates of the last hour. */
export const history = new History({ gapMs: GAP_MS, maxSeries: MAX_SERIES });
/** A counter that increases whenever {@link history} changes. */
export const beat = signal(0);

/** The newest rate of a series of {@link history}; null if it is unknown. */
export function latestRate(series: string): number | null {
  // Reading the signal renders the caller again after each live update.
  beat.value;
  return connection.value === "lost" ? null : history.latest(series);
}

/** The event stream is closed once the page has been hidden for this many milliseconds. */
const HIDDEN_MS = 20_000;
/** The event stream counts as broken after this many milliseconds without an event. */
const SILENCE_MS = 5_000;
/** The delay before reconnecting after the stream broke, in milliseconds. */
const RETRY_MS = 1_000;
const FIRST_RETRY_MS = 50;
/** A tab that shares its connection opens its stream again after this many milliseconds, before the next update. */
const PAUSE_MS = 700;

/** Whether the page is visible, or has been hidden only briefly. */
const isInUse = signal(true);

function lose(reason: string): void {
  problem.value = reason;
  connection.value = "lost";
}

/** Receives the live updates until `stop` aborts, and reconnects after any failure. */
async function watch(stop: AbortSignal): Promise<void> {
  for (let failures = 0; !stop.aborted;) {
    const sharing = new AbortController();
    const error = await listen("/dashboard/events", {
      stop: AbortSignal.any([stop, sharing.signal]),
      silenceMs: SILENCE_MS,
      onEvent({ event, data }) {
        if (event === "layout") layout.value = JSON.parse(data);
        if (event === "problem") {
          const { detail, status } = JSON.parse(data);
          if (status === 403) refusal.value = detail;
          else lose(`No broker responds (${detail}).`);
        }
        if (event !== "pulse") return;
        failures = 0;
        applyPulse(JSON.parse(data));
        if (mustShareConnection()) sharing.abort();
      },
    }).catch((error) => error);
    if (stop.aborted) return;
    const status = error instanceof ApiError ? error.status : null;
    if (status === 401) isLoggedOut.value = true;
    if (status === 403) refusal.value = messageOf(error);
    // The first failure is not shown, because another node may be taking over the same address. A silence may be
    // that of a cluster whose problem is shown already.
    const isFirst = !sharing.signal.aborted && failures++ === 0;
    if (!sharing.signal.aborted && !isFirst) lose((status === 504 && problem.value) || messageOf(error));
    const waitMs = sharing.signal.aborted ? PAUSE_MS : isFirst ? FIRST_RETRY_MS : RETRY_MS;
    await new Promise((resolve) => setTimeout(resolve, waitMs));
  }
}

function applyPulse(next: Pulse): void {
  batch(() => {
    connection.value = "live";
    problem.value = null;
    refusal.value = null;
    if (next.groups !== null) {
      groups.value = next.groups;
      mayHideGroups.value = next.mayHideGroups ?? false;
    }
    if (next.storage !== null) storage.value = next.storage;
    transactions.value = next.transactions ?? transactions.value;
    pulse.value = next;
    if (layout.value !== null) history.add(layout.value, next);
    beat.value++;
  });
}

/** Receives live updates from the server while the page is in use and has its session. */
export function startLive(): void {
  startCountingTabs();
  effect(() => {
    ownStreams.isLive = isInUse.value && !isLoggedOut.value;
    if (isLoggedOut.value) connection.value = "connecting";
    if (!ownStreams.isLive) return undefined;
    const stop = new AbortController();
    void watch(stop.signal);
    void loadPast();
    return () => stop.abort();
  });
  let hiding: ReturnType<typeof setTimeout> | undefined;
  document.addEventListener("visibilitychange", () => {
    clearTimeout(hiding);
    if (document.visibilityState === "visible") isInUse.value = true;
    else hiding = setTimeout(() => isInUse.value = false, HIDDEN_MS);
  });
  // A page that is kept for the back button runs no timers, and would hold one of the browser's six connections.
  addEventListener("pagehide", () => isInUse.value = false);
}

/** Loads the server's recorded history, to fill the charts for the time when the page was closed or hidden. */
async function loadPast(): Promise<void> {
  // Without the history, the charts start from now, as they do on a new node.
  const past = await request<Past>("GET", "/dashboard/history").catch(() => null);
  if (past !== null) history.fill(past);
  beat.value++;
}
