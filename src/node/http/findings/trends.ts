/**
 * Reports the events that were too frequent on this node in about the last ten minutes, as the alert rules over rates
 * do. The findings are only notes, because they last for a while after their cause has gone.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import type { HistogramSample, NodeFinding } from "../../../common/metrics/samples.ts";
import { THRESHOLDS } from "../../../common/metrics/thresholds.ts";

/** The numbers of events since the start of the node. */
export interface EventCounts {
  readonly isrShrinks: number;
  readonly elections: number;
  readonly uncleanElections: number;
  readonly rebalances: number;
  readonly serverErrors: number;
  readonly refusedConnections: number;
  readonly produces: number;
  readonly slowProduces: number;
  readonly loopSamples: number;
  readonly lateLoopSamples: number;
}

const WINDOW_SECONDS = 600;
const SAMPLE_MS = 60_000;
/** Fewer slow events than this say nothing about a 99th percentile. */
const MIN_SLOW_EVENTS = 20;

interface Trend {
  readonly check: string;
  readonly event: keyof EventCounts;
  readonly what: string;
  readonly advice: string;
  /** The number of events in the window that is still normal. */
  limit(recent: (event: keyof EventCounts) => number): number;
}

const TRENDS: readonly Trend[] = [
  {
    check: "ISR changes",
    event: "isrShrinks",
    what: "ISR shrinks",
    advice: "unless a broker was restarted, check the network and the disks of the followers",
    limit: () => THRESHOLDS.isrShrinksPerSecond * WINDOW_SECONDS,
  },
  {
    check: "controller elections",
    event: "elections",
    what: "changes of the active controller",
    advice: "the voters do not reach each other in time, or are too busy",
    limit: () => THRESHOLDS.electionsInTenMinutes,
  },
  {
    check: "unclean elections",
    event: "uncleanElections",
    what: "elections of an out-of-sync replica",
    advice: "acknowledged records may be lost",
    limit: () => 0,
  },
  {
    check: "rebalances",
    event: "rebalances",
    what: "group rebalances",
    advice: "members keep joining and leaving, or exceed their max.poll.interval.ms",
    limit: () => THRESHOLDS.rebalancesPerSecond * WINDOW_SECONDS,
  },
  {
    check: "failed requests",
    event: "serverErrors",
    what: "errors of storage, replication or the server",
    advice: "sluice_request_errors_total has the APIs and error codes",
    limit: () => THRESHOLDS.serverErrorsPerSecond * WINDOW_SECONDS,
  },
  {
    check: "connections",
    event: "refusedConnections",
    what: "refused connections",
    advice: "max.connections or max.connections.per.ip was reached",
    limit: () => 0,
  },
  {
    check: "produce latency",
    event: "slowProduces",
    what: `Produce requests that took over ${THRESHOLDS.produceP99Seconds} s`,
    advice: "check the disks and the followers",
    limit: (recent) => Math.max(MIN_SLOW_EVENTS, recent("produces") / 100),
  },
  {
    check: "event loop",
    event: "lateLoopSamples",
    what: `event loop delays over ${THRESHOLDS.loopDelayP99Seconds} s`,
    advice: "the broker is short of CPU time",
    limit: (recent) => Math.max(MIN_SLOW_EVENTS, recent("loopSamples") / 100),
  },
];

/** The number of durations in a histogram that exceed `seconds`, which is 0 or the bound of a bucket. */
export function countAbove({ boundsMs, counts }: HistogramSample, seconds: number): number {
  return sum(Array.from(counts).filter((_, index) => (boundsMs[index] ?? Infinity) > seconds * 1_000));
}

export class Trends {
  readonly #read: () => EventCounts;
  /** One sample per minute of the window, the oldest first. */
  #samples: { readonly atMs: number; readonly counts: EventCounts }[];

  constructor(read: () => EventCounts, nowMs: number) {
    this.#read = read;
    this.#samples = [{ atMs: nowMs, counts: read() }];
  }

  /** Takes a sample if one is due. Call this method about once a second. */
  sample(nowMs: number): void {
    if (nowMs - this.#samples.at(-1)!.atMs < SAMPLE_MS) return;
    const recent = this.#samples.filter(({ atMs }) => nowMs - atMs < WINDOW_SECONDS * 1_000);
    this.#samples = [...recent, { atMs: nowMs, counts: this.#read() }];
  }

  findings(): NodeFinding[] {
    const before = this.#samples[0]!.counts;
    const now = this.#read();
    const recent = (event: keyof EventCounts) => now[event] - before[event];
    return TRENDS.filter(({ event, limit }) => recent(event) > limit(recent)).map((
      { check, event, what, advice },
    ) => ({
      status: "note",
      check,
      detail: `${what} in the last ten minutes: ${recent(event)}; ${advice}`,
    }));
  }
}
