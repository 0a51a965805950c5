/**
 * Counts the event streams of the dashboard's other tabs. Over HTTP/1.1, a browser opens at most six connections to one
 * server for all its tabs, and each stream holds one. Without a free one, every request waits.
 */

import { signal } from "@preact/signals";

/** Once this many streams are open, further tabs hold a connection only for a moment at a time. */
const MAX_HELD = 3;
/** From this many followed topics on, so few connections are left that the page warns. */
export const MANY_FOLLOWERS = 4;
const POLL_INTERVAL_MS = 1_000;
/** A tab that has not reported for this many milliseconds counts as closed. */
const GONE_MS = 5_000;

interface Streams {
  /** Whether the tab receives the cluster's state. */
  isLive: boolean;
  /** The number of topics that it follows. */
  followed: number;
}

interface Report extends Streams {
  /** Tabs that were opened earlier have smaller ranks, and keep their streams. */
  readonly rank: number;
  /** Whether the other tabs should report, too. Hidden tabs run few timers, but they get messages. */
  readonly isCall: boolean;
}

/** The streams of this tab. */
export const ownStreams: Streams = { isLive: false, followed: 0 };
/** The number of topics that all tabs follow. */
export const followers = signal(0);

const rank = Date.now() + Math.random();
const others = new Map<number, Report & { readonly heardMs: number }>();

/** Whether this tab must close its event stream between two updates, to free a connection. */
export function mustShareConnection(): boolean {
  const earlier = [...others.values()].filter((one) => one.isLive && one.rank < rank);
  return earlier.length + followers.value >= MAX_HELD;
}

export function startCountingTabs(): void {
  const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  if (/^h[23]/.test(navigation?.nextHopProtocol ?? "")) return;
  const channel = new BroadcastChannel("sluice streams");
  const report = (isCall: boolean) => channel.postMessage({ ...ownStreams, rank, isCall } satisfies Report);
  channel.onmessage = ({ data }: MessageEvent<Report>) => {
    others.set(data.rank, { ...data, heardMs: performance.now() });
    if (data.isCall) report(false);
  };
  report(true);
  setInterval(() => {
    for (const one of others.values()) if (performance.now() - one.heardMs > GONE_MS) others.delete(one.rank);
    followers.value = [...others.values()].reduce((count, one) => count + one.followed, ownStreams.followed);
    if (document.visibilityState === "visible") report(true);
  }, POLL_INTERVAL_MS);
}
