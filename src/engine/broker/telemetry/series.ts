/** Turns the data points of a client's pushes into a bounded number of series. */

import type { ClientSeries } from "../../../common/metrics/samples.ts";
import type { DataPoint } from "./otlp.ts";

/** Keeps one client from using up the broker's limit on series. */
const MAX_SERIES_OF_CLIENT = 1_000;
/** A series with a longer name or longer attributes is left out, because cut ones could collide. */
const MAX_NAME_LENGTH = 255;
const MAX_ATTRIBUTES_LENGTH = 1_000;

/** A client's series after a push. */
export interface Report {
  /** By name and attributes. */
  readonly series: ReadonlyMap<string, ClientSeries>;
  /** The number of data points that were dropped for exceeding a limit on count or length. */
  readonly leftOut: number;
  /** The group of a consumer; empty for other clients. */
  readonly groupId: string;
}

export const NO_REPORT: Report = { series: new Map(), leftOut: 0, groupId: "" };

/**
 * A push replaces the series of the previous one, so those of a partition that the client has given up disappear. The
 * deltas of a sum are added up. `room` is the number of series that the broker can still take from this client.
 */
export function nextReport(
  before: Report,
  points: readonly DataPoint[],
  { prefixes, room }: { readonly prefixes: readonly string[]; readonly room: number },
): Report {
  const series = new Map<string, ClientSeries>();
  const limit = Math.min(room, MAX_SERIES_OF_CLIENT);
  let leftOut = 0;
  // If there is no room for all, the client's totals come before its values for each topic and partition.
  for (const point of points.toSorted((one, other) => one.attributes.length - other.attributes.length)) {
    const { name, isCounter, isDelta } = point;
    // An average of no samples is NaN.
    if (!Number.isFinite(point.value) || !prefixes.some((one) => one === "*" || name.startsWith(one))) {
      continue;
    }
    if (series.size >= limit || name.length > MAX_NAME_LENGTH) {
      leftOut++;
      continue;
    }
    const attributes = point.attributes.map(([key, value]) => `${key}=${value}`).sort().join(",");
    const key = `${name.length} ${name}${attributes}`;
    const value = point.value + (isDelta ? (series.get(key) ?? before.series.get(key))?.value ?? 0 : 0);
    if (attributes.length > MAX_ATTRIBUTES_LENGTH) leftOut++;
    else if (Number.isFinite(value)) series.set(key, { name, attributes, value, isCounter });
  }
  const group = points.map(({ resource }) => resource.find(([key]) => key === "group_id")).find(Boolean);
  return { series, leftOut, groupId: group?.[1].slice(0, MAX_NAME_LENGTH).toWellFormed() ?? before.groupId };
}

/** Returns a report without its gauges. */
export function countersOf(report: Report): Report {
  return { ...report, series: new Map([...report.series].filter(([, { isCounter }]) => isCounter)) };
}
