/** The metrics of mirrors. Each broker reports the partitions that it leads. */

import { memoized } from "../../common/core/collections/maps.ts";
import { counter, gauge, type Metrics } from "../../common/metrics/catalog.ts";
import type { BrokerView } from "../../engine/broker/metrics/catalog.ts";
import { MirrorPlugin, type MirrorSample } from "./plugin.ts";

/** All metrics of one scrape share the samples. */
const samplesOf = memoized(({ broker }: BrokerView) => broker?.plugins.get(MirrorPlugin).samples() ?? []);

/** A mirror whose value is null gets no sample. */
function ofEachMirror(valueOf: (sample: MirrorSample) => number | null) {
  return {
    labels: ["mirror"],
    read: (view: BrokerView) =>
      samplesOf(view).flatMap((sample) => {
        const value = valueOf(sample);
        return value === null ? [] : [[sample.name, value] as const];
      }),
  };
}

export const mirrorMetrics: Metrics<BrokerView> = [
  gauge("sluice_mirror_lag_records", {
    help: "Offsets that the source has and the mirrored partitions led by this broker do not have yet.",
    ...ofEachMirror(({ lag }) => lag),
  }),
  gauge("sluice_mirror_lag_seconds", {
    help: "Largest time by which a mirrored partition led by this broker is behind its source.",
    ...ofEachMirror(({ lagMs }) => lagMs === null ? null : lagMs / 1000),
  }),
  gauge("sluice_mirror_stalled_partitions", {
    help:
      "Mirrored partitions led by this broker that have stopped, or that an error keeps from being copied.",
    ...ofEachMirror(({ stalledPartitions }) => stalledPartitions),
  }),
  gauge("sluice_mirror_missed_records", {
    help: "Offsets that the source deleted before they were copied, in the partitions led by this broker.",
    ...ofEachMirror(({ missedOffsets }) => missedOffsets),
  }),
  gauge("sluice_mirror_failed_tasks", {
    help: "How many of the periodic copies of topic metadata, committed offsets and schemas are failing.",
    ...ofEachMirror(({ failedTasks }) => failedTasks),
  }),
  counter("sluice_mirror_copied_bytes_total", {
    help: "Bytes of record batches that this broker has copied from the source.",
    ...ofEachMirror(({ copiedBytes }) => copiedBytes),
  }),
];
