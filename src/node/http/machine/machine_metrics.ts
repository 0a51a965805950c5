/** Combines the metrics pages of all brokers of a machine into one page, in which each series has a `node_id` label. */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { addTo } from "../../../common/core/collections/lists.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { machineMetrics } from "../../../common/metrics/catalog.ts";
import { labelsText, type MetricsFormat, MetricsText } from "../../../common/metrics/text.ts";

interface BrokerPage {
  readonly core: number;
  readonly nodeId: number | null;
  /** Null if the broker did not deliver its metrics. */
  readonly text: string | null;
}

/** The start of a series, up to its labels or its value. Label values cannot contain an unescaped line feed. */
const SERIES_START = /\n(\w+)(?:\{(?!node_id=)|( ))/g;

/** Returns the page as UTF-8 chunks. Both formats require that all series of a metric follow its HELP and TYPE lines. */
export function* machinePage(
  pages: readonly BrokerPage[],
  format: MetricsFormat,
): PlainSteps<Uint8Array<ArrayBuffer>[]> {
  const seriesByHead = new Map<string, Uint8Array<ArrayBuffer>[]>();
  for (const { nodeId, text } of pages) {
    for (const { head, series } of metricsOf(text ?? "")) {
      const labelled = series.replace(
        SERIES_START,
        (_, name, space) => `\n${name}{node_id="${nodeId}"${space ? "} " : ","}`,
      );
      addTo(seriesByHead, head, encodeUtf8(labelled.slice(1)));
      yield;
    }
  }
  const last = new MetricsText(format);
  for (const metric of machineMetrics) {
    last.begin(metric);
    for (const { core, nodeId, text } of pages) {
      last.tell(labelsText(metric.labels, [nodeId ?? "", core]), metric.read({ isUp: text !== null }));
    }
  }
  last.end();
  return [
    ...[...seriesByHead].flatMap(([head, series]) => [encodeUtf8(head), ...series]),
    encodeUtf8(last.take()),
  ];
}

/** Splits a page into its metrics. `head` has the HELP and TYPE lines, and `series` begins with their last line feed. */
function* metricsOf(text: string): Generator<{ readonly head: string; readonly series: string }> {
  for (let start = 0; text.startsWith("# HELP ", start);) {
    const headEnd = text.indexOf("\n", text.indexOf("\n", start) + 1);
    const nextComment = text.indexOf("\n#", headEnd);
    const end = nextComment < 0 ? text.length : nextComment + 1;
    yield { head: text.slice(start, headEnd + 1), series: text.slice(headEnd, end) };
    start = end;
  }
}
