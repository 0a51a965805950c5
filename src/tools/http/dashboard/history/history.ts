/**
 * Stores the time series of the last hour for the dashboard's charts.
 *
 * Each node records these series, so that a newly opened page can show the past. The page runs this class too, in the
 * browser, and adds a sample for each live update (`Pulse`).
 *
 * Record rates are computed from partition offsets, so they cover the whole cluster, whichever broker serves the page.
 * series_names.ts lists the series.
 */

import { lagGauge } from "../../../../common/core/lag.ts";
import { finish, type PlainSteps } from "../../../../common/core/work/steps.ts";
import type { GroupSnapshot, Layout, Past, Pulse } from "../snapshot.ts";
import { Speed } from "./speed.ts";
import { groupRateSeries } from "./series_names.ts";

const KEPT_S = 3_600;
/** Samples older than this many seconds are thinned out to a lower time resolution. */
const FINE_AGE_S = 300;
const COARSE_INTERVAL_S = 10;
/** The maximum number of samples, regardless of their times. */
const CAPACITY = 1_000;
/**
 * The number of samples over which rates are averaged: `ends` for produce rates, `groups` for consume rates. Consume
 * rates need more samples for two reasons: groups are sampled half as often, and their committed offsets advance in
 * jumps.
 */
const SMOOTHING = { ends: 3, groups: 5 };

export type Sample = number | null;

/** The values of all series at one time, in parts. A part that has not changed is the same object, and costs no work. */
type Values = readonly ReadonlyMap<string, number>[];

export interface HistoryOptions {
  /** If two samples are more than this many milliseconds apart, charts show a gap. */
  readonly gapMs: number;
  readonly smoothing?: typeof SMOOTHING;
  /** The maximum number of series. {@link weightOf} decides which ones are kept. */
  readonly maxSeries?: number;
}

/** A set of time series with a common time axis. */
export class History {
  /** The time of each sample, in Unix seconds, ascending. */
  readonly times: number[] = [];
  readonly #series = new Map<string, Sample[]>();
  /** The newest values, also of the series that are not kept. */
  #newest: Values = [];
  /** The counters of the offsets or groups of recent samples. An unchanged object is not converted again. */
  readonly #counters = new WeakMap<object, ReadonlyMap<string, number>>();
  readonly #gapMs: number;
  readonly #maxSeries: number;
  readonly #produceRates: Speed;
  readonly #consumeRates: Speed;
  /** The ids of the groups that had members in the last sample. */
  #activeGroups: ReadonlySet<string> = new Set();

  constructor({ gapMs, smoothing = SMOOTHING, maxSeries = Infinity }: HistoryOptions) {
    this.#gapMs = gapMs;
    this.#maxSeries = maxSeries;
    this.#produceRates = new Speed(smoothing.ends, seriesOfPartition);
    this.#consumeRates = new Speed(smoothing.groups, (place) => ["out", ...readerAt(place).series]);
  }

  /** Returns the values of a series, one for each entry of `times`; null where the value is unknown. */
  series(name: string): readonly Sample[] {
    return this.#series.get(name) ?? this.times.map(() => null);
  }

  /** The newest value of a series. */
  latest(name: string): Sample {
    return valueIn(this.#newest, name);
  }

  /** Adds a sample from a live update. If the update has no group data, the lag series keep their last values. */
  add(layout: Layout, pulse: Pulse): void {
    finish(this.addInSteps(layout, pulse));
  }

  /** Like {@link add}, for a node that must serve its clients meanwhile. */
  *addInSteps(layout: Layout, pulse: Pulse): PlainSteps<void> {
    const lastSeconds = this.times.at(-1);
    const seconds = pulse.atMs / 1_000;
    if (lastSeconds !== undefined && seconds <= lastSeconds) return;
    if (lastSeconds !== undefined && pulse.atMs - lastSeconds * 1_000 > this.#maxGapMs) {
      yield* this.#push(lastSeconds + 1, []);
      this.#produceRates.reset();
      this.#consumeRates.reset();
    }
    const { offsets, groups } = pulse;
    const ends = offsets === null || pulse.version !== layout.version
      ? new Map<string, number>()
      : yield* this.#countersOf(offsets, () => endsOf(layout, offsets));
    const sample = gaugesOf(pulse);
    if (ends.size > 0) yield* this.#produceRates.add(pulse.offsetsAtMs, ends);
    if (groups === null) this.#repeatLastValues("lag:", sample);
    else yield* this.#addCommits(pulse.groupsAtMs, groups);
    // A rate needs two samples. Until the second sample arrives, the chart repeats the last known rates.
    if (ends.size > 0 && this.#produceRates.rates.size === 0) this.#repeatLastValues("in", sample);
    if (ends.size > 0 && this.#consumeRates.rates.size === 0) this.#repeatLastValues("out", sample);
    yield* this.#push(
      seconds,
      ends.size > 0 ? [sample, this.#produceRates.rates, this.#consumeRates.rates] : [sample],
    );
  }

  /**
   * Only the commits of members are known to be consumption. Without members, a reset of offsets is the same request as
   * the commit of a consumer that assigns its own partitions.
   */
  *#addCommits(atMs: number, groups: readonly GroupSnapshot[]): PlainSteps<void> {
    const committed = yield* this.#countersOf(groups, () => committedOffsetsOf(groups));
    const before = this.#activeGroups;
    const now = new Set(groups.filter(({ members }) => members.length > 0).map(({ groupId }) => groupId));
    this.#activeGroups = now;
    yield* this.#consumeRates.add(atMs, committed, (place) => {
      const { groupId, series } = readerAt(place);
      return before.has(groupId) && now.has(groupId) ? [] : series;
    });
  }

  *#countersOf(
    source: object,
    convert: () => PlainSteps<ReadonlyMap<string, number>>,
  ): PlainSteps<ReadonlyMap<string, number>> {
    if (!this.#counters.has(source)) this.#counters.set(source, yield* convert());
    return this.#counters.get(source)!;
  }

  /** The recorded history to send to a newly opened page, without the rates of single partitions. */
  get past(): Past {
    const drawn = [...this.#series].filter(([name]) => !isOfPartition(name));
    return {
      times: [...this.times],
      series: Object.fromEntries(drawn.map(([name, all]) => [name, [...all]])),
    };
  }

  /**
   * Merges the history that the server has recorded into this page's history. The server's samples replace the page's
   * samples up to the time of the server's last sample.
   */
  fill({ times, series }: Past): void {
    const end = times.at(-1);
    if (end === undefined) return;
    const from = this.times.findIndex((time) => time > end);
    const newer = from < 0 ? this.times.length : from;
    const before = new Map([...this.#series].map(([name, values]) => [name, values.slice(newer)]));
    this.times.splice(0, newer, ...times);
    this.#series.clear();
    for (const name of new Set([...Object.keys(series), ...before.keys()])) {
      const own = before.get(name) ?? this.times.slice(times.length).map(() => null);
      this.#series.set(name, [...series[name] ?? times.map(() => null), ...own]);
    }
    if (from >= 0) return;
    const newest = new Map<string, number>();
    for (const [name, values] of this.#series) if (values.at(-1) !== null) newest.set(name, values.at(-1)!);
    this.#newest = [newest];
    this.#produceRates.reset();
    this.#consumeRates.reset();
  }

  /**
   * The chart shows a gap between two samples that are further apart than this. The limit grows with the interval
   * between the last two samples, because the server records samples less often than the page does.
   */
  get #maxGapMs(): number {
    const [before, last] = this.times.slice(-2);
    const usualMs = last === undefined ? 0 : (last - before!) * 1_500;
    return Math.max(this.#gapMs, Math.min(usualMs, COARSE_INTERVAL_S * 1_500));
  }

  /** Copies the last value of every series whose name starts with `beginning` into `sample`. */
  #repeatLastValues(beginning: string, sample: Map<string, number>): void {
    for (const part of this.#newest) {
      for (const [name, last] of part) if (name.startsWith(beginning)) sample.set(name, last);
    }
  }

  *#push(seconds: number, sample: Values): PlainSteps<void> {
    yield* this.#admit(sample);
    this.#newest = sample;
    this.times.push(seconds);
    for (const [name, values] of this.#series) values.push(valueIn(sample, name));
    while (this.times[0]! < seconds - KEPT_S || this.times.length > CAPACITY) this.#remove(0);
    this.#thin(seconds - FINE_AGE_S);
    for (const [name, values] of this.#series) {
      if (values.at(-1) === null && values.every((value) => value === null)) this.#series.delete(name);
    }
  }

  /** Starts the series that are new in a sample. At the limit, a value that has changed may replace a lighter series. */
  *#admit(sample: Values): PlainSteps<void> {
    const start = (name: string) => this.#series.set(name, this.times.map(() => null));
    const candidates: { name: string; weight: number }[] = [];
    const consider = (value: number, name: string) => {
      const isFull = this.#series.size >= this.#maxSeries;
      if ((isFull && value === this.latest(name)) || this.#series.has(name)) return;
      if (isFull) candidates.push({ name, weight: weightOf(name, [value]) });
      else start(name);
    };
    for (const part of sample.filter((one) => !this.#newest.includes(one))) {
      for (const [name, value] of part) yield consider(value, name);
    }
    if (candidates.length === 0) return;
    const kept = Array.from(
      this.#series,
      ([name, values]) => ({ name, weight: weightOf(name, [...values, valueIn(sample, name)]) }),
    );
    const ranked = [...kept, ...candidates].sort((a, b) => b.weight - a.weight);
    for (const { name } of ranked.splice(this.#maxSeries)) this.#series.delete(name);
    for (const { name } of ranked) if (!this.#series.has(name)) start(name);
  }

  /**
   * Lowers the time resolution of old data by dropping at most one sample. Takes the newest sample at or before
   * `oldSeconds`, and drops it if it is close in time to the sample before it.
   *
   * A sample with only null values is never dropped, because it marks a gap.
   */
  #thin(oldSeconds: number): void {
    const old = this.times.findLastIndex((time) => time <= oldSeconds);
    if (old < 1 || this.times[old]! - this.times[old - 1]! > COARSE_INTERVAL_S - 0.5) return;
    for (const values of this.#series.values()) {
      if (values[old] !== null) return this.#remove(old);
    }
  }

  #remove(index: number): void {
    this.times.splice(index, 1);
    for (const values of this.#series.values()) values.splice(index, 1);
  }
}

function valueIn(values: Values, name: string): Sample {
  return values.find((part) => part.has(name))?.get(name) ?? null;
}

/** Totals matter most, then topics and groups by their highest rate or lag, and last the single partitions. */
function weightOf(name: string, values: readonly Sample[]): number {
  if (!name.includes(":") || name.startsWith("quorumLag:")) return Number.MAX_SAFE_INTEGER;
  if (isOfPartition(name)) return -1;
  return values.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);
}

/** Whether a series is the rate of a single partition. Only the newest value of such a series is shown. */
function isOfPartition(name: string): boolean {
  return name.startsWith("in:") && name.includes("/");
}

/** End offsets keyed by `topic/partition`, without partitions whose leader does not respond. */
function* endsOf(
  { topics }: Layout,
  offsets: NonNullable<Pulse["offsets"]>,
): PlainSteps<Map<string, number>> {
  const ends = new Map<string, number>();
  for (const [index, { name }] of topics.entries()) {
    for (const [partition, end] of (offsets[index]?.ends ?? []).entries()) {
      if (end >= 0) ends.set(`${name}/${partition}`, end);
    }
    yield;
  }
  return ends;
}

/** Returns the committed offsets of the groups, keyed by `topic/partition/group`. */
function* committedOffsetsOf(groups: readonly GroupSnapshot[]): PlainSteps<Map<string, number>> {
  const offsets = new Map<string, number>();
  for (const { groupId, committed } of groups) {
    for (const { topic, partition, offset } of committed) {
      if (offset >= 0) offsets.set(`${topic}/${partition}/${groupId}`, offset);
      yield;
    }
  }
  return offsets;
}

function seriesOfPartition(place: string): readonly string[] {
  const topic = place.slice(0, place.indexOf("/"));
  const own = [`in:${topic}`, `in:${place}`];
  return topic.startsWith("__") ? own : ["in", ...own];
}

/** The group of a key of {@link committedOffsetsOf}, and that group's series which include the key. */
function readerAt(place: string) {
  const [topic = "", , ...group] = place.split("/");
  const groupId = group.join("/");
  return { groupId, series: [groupRateSeries(groupId), `out:${topic}>${groupId}`] };
}

function gaugesOf({ load, quorum, groups }: Pulse): Map<string, number> {
  const sample = new Map<string, number>();
  const put = (name: string, value: number | null | undefined) => {
    if (value !== null && value !== undefined) sample.set(name, value);
  };
  put("bytesIn", load?.bytesInPerSecond);
  put("bytesOut", load?.bytesOutPerSecond);
  for (const api of ["produce", "fetch"]) {
    const latency = load?.apis.find(({ name }) => name.toLowerCase() === api);
    put(`${api}P50`, latency?.p50Ms);
    put(`${api}P99`, latency?.p99Ms);
  }
  for (const { id, lag } of quorum?.replicas ?? []) put(`quorumLag:${id}`, lag);
  for (const group of groups ?? []) put(`lag:${group.groupId}`, lagGauge(group));
  return sample;
}
