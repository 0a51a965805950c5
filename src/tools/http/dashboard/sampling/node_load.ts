/**
 * Measures the load of the node that serves the dashboard, from the counters behind its metrics. No admin operation
 * reports these values.
 */

import { sum } from "../../../../common/core/collections/lists.ts";
import type { HistogramSample } from "../../../../common/metrics/samples.ts";
import type { HttpContext } from "../../context.ts";
import type { ApiLoad, NodeLoad } from "../snapshot.ts";

/** Rates cover about this period, or reach back to the previous measurement if that is older. */
const WINDOW_MS = 4_000;

type Source = Pick<HttpContext, "metrics" | "clock" | "node" | "takeMaxLoopDelayMs">;

function countersOf({ metrics, clock }: Source) {
  const { bytesIn, bytesOut } = metrics.counters().traffic;
  const { cpuUserSeconds, cpuSystemSeconds, residentBytes } = metrics.process();
  const apis = [...metrics.apis()].map(({ name, requests, errors, total: { boundsMs, counts } }) =>
    [name, { requests, errors: sum([...errors.values()]), boundsMs, counts: Array.from(counts) }] as const
  );
  return {
    atMs: clock.monotonicMs(),
    bytesIn,
    bytesOut,
    cpuSeconds: cpuUserSeconds + cpuSystemSeconds,
    residentBytes,
    apis: new Map(apis),
  };
}

/** Returns a function that measures the node's load. Its first result is null, because a rate needs two samples. */
export function loadMeter(source: Source): () => NodeLoad | null {
  let recent: ReturnType<typeof countersOf>[] = [];
  return () => {
    const now = countersOf(source);
    recent = recent.filter((one) => one === recent.at(-1) || now.atMs - one.atMs <= WINDOW_MS);
    const [before] = recent;
    recent.push(now);
    if (before === undefined || before.atMs === now.atMs) return null;
    const perSecond = (count: number, earlier = 0) => (count - earlier) * 1_000 / (now.atMs - before.atMs);
    const apis = [...now.apis].flatMap(([name, { requests, errors, counts, boundsMs }]): ApiLoad[] => {
      const earlier = before.apis.get(name);
      if (requests === (earlier?.requests ?? 0)) return [];
      const added = counts.map((count, bucket) => count - (earlier?.counts[bucket] ?? 0));
      return [{
        name,
        requestsPerSecond: perSecond(requests, earlier?.requests),
        errorsPerSecond: perSecond(errors, earlier?.errors),
        p50Ms: percentile(0.5, added, boundsMs),
        p95Ms: percentile(0.95, added, boundsMs),
        p99Ms: percentile(0.99, added, boundsMs),
      }];
    });
    return {
      uptimeMs: Math.max(0, source.clock.wallMs() - source.node.startedMs),
      connections: source.metrics.connections().open,
      bytesInPerSecond: perSecond(now.bytesIn, before.bytesIn),
      bytesOutPerSecond: perSecond(now.bytesOut, before.bytesOut),
      cpuPercent: 100 * perSecond(now.cpuSeconds, before.cpuSeconds),
      residentBytes: now.residentBytes,
      maxLoopDelayMs: source.takeMaxLoopDelayMs(),
      apis,
    };
  };
}

/** Interpolates within the bucket that holds the percentile. Null if all buckets are empty. */
function percentile(
  share: number,
  counts: readonly number[],
  boundsMs: HistogramSample["boundsMs"],
): number | null {
  let left = sum(counts) * share;
  for (const [bucket, count] of counts.entries()) {
    if (count >= left && count > 0) {
      const low = boundsMs[bucket - 1] ?? 0;
      return low + ((boundsMs[bucket] ?? low) - low) * left / count;
    }
    left -= count;
  }
  return null;
}
