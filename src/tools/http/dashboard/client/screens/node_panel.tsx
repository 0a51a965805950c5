/** @jsxImportSource preact */
/** The panel with the request rates and resource use of the node that serves the dashboard. */

import { bytes, duration, rate } from "../format.ts";
import { ListPanel } from "../parts/table.tsx";
import { layout, pulse } from "../state/live.ts";

export function NodePanel() {
  const load = pulse.value?.load ?? null;
  if (load === null) return null;
  const nodeId = layout.value?.nodeId;
  const cost = `up ${duration(load.uptimeMs)}, ${Math.round(load.cpuPercent)} % of a core, ` +
    `${bytes(load.residentBytes)} of memory, maximum event loop delay ${duration(load.maxLoopDelayMs)}`;
  return (
    <ListPanel
      aside={cost}
      label={`Requests to broker ${nodeId}`}
      rows={load.apis}
      order="-Requests"
      empty="No recent requests"
      keyOf={({ name }) => name}
      columns={[
        { head: "API", cell: ({ name }) => name },
        { head: "Requests", number: (api) => api.requestsPerSecond, format: rate },
        { head: "Errors", number: (api) => api.errorsPerSecond, format: rate },
        { head: "p50", number: ({ p50Ms }) => p50Ms, format: duration },
        { head: "p95", number: ({ p95Ms }) => p95Ms, format: duration },
        { head: "p99", number: ({ p99Ms }) => p99Ms, format: duration },
      ]}
    />
  );
}
