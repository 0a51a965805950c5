/** The configs of a client metrics subscription (KIP-714). */

import { int, list } from "../definition.ts";

export const clientMetricsConfigs = {
  "interval.ms": int("How often a client pushes its metrics.", 300_000, {
    min: 100,
    max: 3_600_000,
    acts: true,
  }),
  "match": list(
    "Which clients push, as key=pattern pairs on client id, instance, software and address.",
    [],
    { acts: true },
  ),
  "metrics": list("The name prefixes of the metrics to push; * means all.", [], { acts: true }),
} as const;
