/** @jsxImportSource preact */
/** The panel with the request rates and resource use of the node that serves the dashboard. */

import { bytes, count, duration, rate } from "../format.ts";
import { Empty, Panel } from "../parts/basics.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { beat, pulse } from "../state/live.ts";

const SHOWN = 8;

export function NodePanel() {
  beat.value;
  const local = pulse.value?.local ?? null;
  if (local === null || local.windowMs === 0) {
    return (
      <Panel title="Requests">
        <Empty title="Loading" />
      </Panel>
    );
  }
  const { nodeId, apis, process, uptimeMs } = local;
  const busiest = apis.toSorted((a, b) => b.requestsPerSecond - a.requestsPerSecond).slice(0, SHOWN);
  const cost = `up ${duration(uptimeMs)}, ${Math.round(process.cpuPercent)} % of a core, ` +
    `${bytes(process.residentBytes)} of memory, maximum event loop delay ${duration(process.maxLoopDelayMs)}`;
  return (
    <Panel title={`Requests to broker ${nodeId}`} flush aside={cost}>
      <ColumnTable
        label={`Requests to broker ${nodeId}`}
        rows={busiest}
        keyOf={({ name }) => name}
        columns={[
          { head: "API", cell: ({ name }) => name },
          { head: "Requests", class: "number", cell: (api) => rate(api.requestsPerSecond) },
          {
            head: "Errors",
            class: "number",
            cell: ({ errorsPerSecond }) => errorsPerSecond > 0 ? rate(errorsPerSecond) : count(0),
          },
          { head: "p50", class: "number", cell: ({ p50Ms }) => duration(p50Ms) },
          { head: "p95", class: "number", cell: ({ p95Ms }) => duration(p95Ms) },
          { head: "p99", class: "number", cell: ({ p99Ms }) => duration(p99Ms) },
        ]}
      />
    </Panel>
  );
}
