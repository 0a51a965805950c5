/** @jsxImportSource preact */
/**
 * The metrics that a client reports about itself (KIP-714): a summary in the table of connections, which expands to
 * show all values.
 */

import { shortMetricName } from "../../../../../common/core/client_metric_names.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { count } from "../format.ts";

interface Reported {
  readonly name: string;
  readonly attributes: string;
  readonly value: number;
}

/** The label, the unit and the names of each value of the summary. Of several series, the largest is shown. */
const SUMMARY = [
  ["latency", " ms", /\.(request|fetch)\.latency\.avg$/],
  ["queue time", " ms", /\.record\.queue\.time\.avg$/],
  ["errors", "", /\.(record\.error|failed\.rebalance)\.total$/],
  ["rebalances", "", /\.coordinator\.rebalance\.total$/],
  ["rebalance time", " ms", /\.rebalance\.latency\.max$/],
] as const;

const numberText = (value: number) =>
  Math.abs(value) >= 100 ? count(Math.round(value)) : String(Number(value.toPrecision(3)));

export function ClientReport({ metrics = [] }: { metrics?: readonly Reported[] | undefined }) {
  if (metrics.length === 0) return null;
  const summary = SUMMARY.flatMap(([label, unit, names]) => {
    const values = metrics.filter(({ name }) => names.test(name)).map(({ value }) => value);
    return values.length === 0 ? [] : `${label} ${numberText(Math.max(...values))}${unit}`;
  });
  const lines = metrics.map(({ name, attributes, value }) =>
    `${visible(`${shortMetricName(name)} ${attributes}`.trim())}: ${numberText(value)}`
  );
  return (
    <details>
      <summary>{summary.join(", ") || `${count(metrics.length)} values`}</summary>
      {lines.sort().map((line) => <div key={line} class="small">{line}</div>)}
    </details>
  );
}
