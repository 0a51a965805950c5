/**
 * The names of the dashboard's time series.
 *
 * `in`, `in:TOPIC` and `in:TOPIC/PARTITION` are produce rates. `out`, `out:GROUP` and `out:TOPIC>GROUP` are consume
 * rates, measured from committed offsets. `lag:GROUP` is a total lag.
 */

/** The series of a group's total consume rate. An id with ">" gets an empty topic, so that the name is unambiguous. */
export function groupRateSeries(groupId: string): string {
  return groupId.includes(">") ? `out:>${groupId}` : `out:${groupId}`;
}

export function topicOfSeries(series: string): string | undefined {
  return /^in:([^/]+)/.exec(series)?.[1] ?? /^out:([^>]+)>/.exec(series)?.[1];
}

export function groupOfSeries(series: string): string | undefined {
  return /^(?:lag:|out:[^>]*>|out:)(.*)$/s.exec(series)?.[1];
}
