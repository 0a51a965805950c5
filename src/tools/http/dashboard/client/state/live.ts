/**
 * The cluster's state as signals, updated by an event stream. A `layout` event has the brokers and topics, and a
 * `pulse` event, once a second, the values that change often. The stream closes when the page has been hidden for a
 * while. With many open tabs, it also closes between pulses to free a browser connection.
 */

import { batch, signal } from "@preact/signals";
import { here } from "../api.ts";
import type {
  GroupSnapshot,
  Layout,
  Past,
  Pulse,
  Session,
  StorageSnapshot,
  TransactionSnapshot,
} from "../../snapshot.ts";
import { mustShareConnection, ownStreams, startCountingTabs } from "./tabs.ts";
import { History } from "../../history/history.ts";

export type Connection = "connecting" | "live" | "lost";

export const connection = signal<Connection>("connecting");
/** The error message while `sluice dashboard` cannot reach its cluster; otherwise null. */
export const problem = signal<string | null>(null);
/** Whether the server wants a new login. The connection is then lost, although the cluster may be healthy. */
export const isLoggedOut = signal(false);
export const session = signal<Session>({ demo: false });
/** Whether the cluster has a schema registry that this page can use; false until the session is loaded. */
export const hasRegistry = signal(false);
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

let source: EventSource | null = null;
/** The number of consecutive failures of the event stream. */
let failures = 0;
let hiding: ReturnType<typeof setTimeout> | undefined;

function open(): void {
  source?.close();
  ownStreams.isLive = true;
  const stream = source = new EventSource(here("/dashboard/events"));
  stream.addEventListener("layout", (event) => {
    layout.value = JSON.parse((event as MessageEvent<string>).data) as Layout;
  });
  const closeAndRetry = () => {
    clearTimeout(silence);
    stream.close();
    if (source !== stream) return;
    source = null;
    // The page does not show "lost connection" after the first failure. A quick retry may succeed, because another node
    // may be taking over the same address.
    const isFirst = failures++ === 0;
    if (!isFirst) connection.value = "lost";
    void checkLogin();
    const waitMs = isFirst ? FIRST_RETRY_MS : RETRY_MS;
    setTimeout(() => source === null && document.visibilityState === "visible" && open(), waitMs);
  };
  let silence = setTimeout(closeAndRetry, SILENCE_MS);
  stream.addEventListener("pulse", (event) => {
    clearTimeout(silence);
    silence = setTimeout(closeAndRetry, SILENCE_MS);
    applyPulse(JSON.parse((event as MessageEvent<string>).data) as Pulse);
    if (!mustShareConnection()) return;
    clearTimeout(silence);
    stream.close();
    setTimeout(() => source === stream && open(), PAUSE_MS);
  });
  stream.addEventListener("problem", (event) => {
    clearTimeout(silence);
    problem.value = (JSON.parse((event as MessageEvent<string>).data) as { detail: string }).detail;
    connection.value = "lost";
  });
  // Reconnects manually, because browsers stop retrying after a status other than 200, such as an error from a proxy.
  stream.onerror = closeAndRetry;
}

/** The URL of the login page, which leads back to the current page. */
export function loginHref(): string {
  return here("/login") + location.hash;
}

/**
 * Opens the login page if the session has ended, unless the user has unsaved input. This needs its own request, because
 * `EventSource` does not expose the HTTP status.
 */
async function checkLogin(): Promise<void> {
  // Without a response the server is down, which the page already shows.
  const response = await fetch(here("/dashboard/session"), { signal: AbortSignal.timeout(SILENCE_MS) }).catch(
    () => null,
  );
  isLoggedOut.value = response?.status === 401;
  // Leaving the page would discard what the user has typed.
  const hasInput = document.querySelector("dialog[open]") !== null ||
    [...document.querySelectorAll("textarea")].some(({ value }) => value !== "");
  if (isLoggedOut.value && !hasInput) location.assign(loginHref());
}

function close(): void {
  source?.close();
  source = null;
  ownStreams.isLive = false;
}

function applyPulse(next: Pulse): void {
  failures = 0;
  batch(() => {
    connection.value = "live";
    problem.value = null;
    isLoggedOut.value = false;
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

/** Receives live updates from the server while the page is visible. */
export function startLive(): void {
  startCountingTabs();
  open();
  void loadPast();
  document.addEventListener("visibilitychange", () => {
    clearTimeout(hiding);
    if (document.visibilityState === "visible") {
      if (source === null) {
        open();
        void loadPast();
      }
      return;
    }
    hiding = setTimeout(close, HIDDEN_MS);
  });
  // A page that is kept for the back button runs no timers, and would hold one of the browser's six connections.
  addEventListener("pagehide", close);
}

/** Loads the server's recorded history, to fill the charts for the time when the page was closed or hidden. */
async function loadPast(): Promise<void> {
  try {
    const response = await fetch(here("/dashboard/history"));
    if (!response.ok) return;
    history.fill(await response.json() as Past);
    beat.value++;
  } catch {
    // Without the history, the charts start from now, as they do on a new node.
  }
}

/** Loads the session, which says which features this page may show. */
export async function loadSession(): Promise<void> {
  try {
    const response = await fetch(here("/dashboard/session"));
    if (!response.ok) return;
    session.value = await response.json() as Session;
    hasRegistry.value = session.value.remote?.hasRegistry ?? true;
  } catch {
    // The error can be ignored, because the event stream already reports an unreachable server. Without the session,
    // the page still works, but hides its optional features.
  }
}
