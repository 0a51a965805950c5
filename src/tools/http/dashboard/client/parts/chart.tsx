/** @jsxImportSource preact */
/**
 * A live line chart of up to the last hour. It advances with every update from the server.
 *
 * The data comes from `history`, which is not a signal. A bare `beat.value` subscribes to its changes.
 */

import { type Signal, useSignal, useSignalEffect } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import type uPlot from "uplot";
import { visible } from "../../../../../common/core/text/visible.ts";
import { clock, duration } from "../format.ts";
import { beat, history } from "../state/live.ts";
import type { Sample } from "../../history/history.ts";
import { noteInAddress, route } from "../state/route.ts";
import { colour, colours } from "../state/theme.ts";
import { lazyModule } from "./basics.tsx";

export interface Line {
  /** The name of the data series in `history`. */
  readonly series: string;
  readonly label: string;
  /** The line's colour, as a CSS variable such as `--water`. */
  readonly colour: string;
}

export interface ChartProps {
  readonly title: string;
  readonly lines: readonly Line[];
  readonly format: (value: Sample | undefined) => string;
  readonly height?: number;
  /** The allowed positions of horizontal grid lines: anywhere, at whole numbers, or at powers of two for bytes. */
  readonly steps?: "any" | "whole" | "binary";
  /** Fills the area below the first line. */
  readonly filled?: boolean;
}

/** The minimum time range of a chart in seconds. Applies while there is little data. */
const LEAST_S = 45;
/** A time label is centred on its tick, so up to half of the last one lies beyond the plot. */
const TIME_LABEL_OVERHANG_PX = 32;
const spans = [[60, "1 h"], [15, "15 min"], [3, "3 min"]] as const;
const LONGEST = spans[0][0];

/** The time range of the charts in minutes, read from the URL. It applies to all charts of a screen. */
function shownMinutes(): number {
  const requestedMinutes = Number(route.value.query.get("last"));
  return spans.find(([minutes]) => minutes === requestedMinutes)?.[0] ?? LONGEST;
}

/** Lets the reader choose how much time the charts of a screen show. */
export function SpanChoice() {
  const shown = shownMinutes();
  return (
    <div class="spans" role="group" aria-label="Time range of charts">
      <span class="quiet small zone">UTC</span>
      {spans.map(([minutes, label]) => (
        <button
          key={minutes}
          type="button"
          aria-pressed={minutes === shown}
          onClick={() => noteInAddress({ last: minutes === LONGEST ? null : String(minutes) })}
        >
          {label}
        </button>
      ))}
    </div>
  );
}

const stepSizes = {
  binary: Array.from({ length: 48 }, (_, power) => 2 ** power),
  whole: Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat(),
};

/** Shows each line's value as text next to its colour: the value under the pointer, or else the newest value. */
function Legend(
  { lines, format, pointed }: Pick<ChartProps, "lines" | "format"> & { pointed: Signal<number | null> },
) {
  beat.value;
  const at = pointed.value;
  const seconds = at === null ? undefined : history.times[at];
  return (
    <div class="legend">
      {lines.map(({ series, label, colour }) => (
        <span key={series}>
          <i style={{ background: `var(${colour})` }} />
          {visible(label)} <b>{format(at === null ? history.latest(series) : history.series(series)[at])}</b>
        </span>
      ))}
      {seconds !== undefined && <span>at {clock(seconds * 1_000)} UTC</span>}
    </div>
  );
}

export const plotting = lazyModule<typeof import("../plot.ts")>(new URL("./plot.js", import.meta.url));

export function Chart({ title, lines, format, height = 150, filled = true, steps = "any" }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  /**
   * The current uPlot chart, and the `lines` that it was created with. These lines are stored because the `lines` prop
   * can change before the chart is recreated.
   */
  const drawn = useRef<{ readonly plot: uPlot; readonly lines: readonly Line[] } | null>(null);
  const pointed = useSignal<number | null>(null);
  const shape = lines.map(({ series }) => series).join("|");
  const Plot = plotting()?.default;

  useEffect(() => {
    const element = container.current!;
    if (Plot === undefined) return;
    const make = () => {
      drawn.current?.plot.destroy();
      const plot = new Plot(
        options({ lines, format, height, filled, steps, element, pointed }),
        dataOf(lines),
        element,
      );
      drawn.current = { plot, lines };
    };
    // `subscribe` calls `make` at once, which draws the chart for the first time.
    const stopColours = colours.subscribe(make);
    const observer = new ResizeObserver(() => {
      if (element.clientWidth > 0) drawn.current?.plot.setSize({ width: element.clientWidth, height });
    });
    observer.observe(element);
    return () => {
      observer.disconnect();
      stopColours();
      drawn.current?.plot.destroy();
      drawn.current = null;
    };
  }, [shape, height, Plot]);

  useSignalEffect(() => {
    beat.value;
    const nowS = history.times.at(-1) ?? 0;
    if (drawn.current === null) return;
    const { plot, lines: known } = drawn.current;
    plot.batch(() => {
      plot.setData(dataOf(known), false);
      plot.setScale("x", { min: nowS - windowS(nowS), max: nowS });
    });
  });

  return (
    <figure>
      <Legend lines={lines} format={format} pointed={pointed} />
      <div
        class="chart"
        ref={container}
        style={{ minHeight: height }}
        role="img"
        aria-label={`${title}: the last ${duration(shownMinutes() * 60_000)}`}
      />
    </figure>
  );
}

function windowS(nowS: number): number {
  const known = nowS - (history.times[0] ?? nowS);
  return Math.min(shownMinutes() * 60, Math.max(LEAST_S, known));
}

function dataOf(lines: readonly Line[]): uPlot.AlignedData {
  return [history.times, ...lines.map(({ series }) => [...history.series(series)])];
}

interface Drawing extends Omit<ChartProps, "title"> {
  readonly element: HTMLElement;
  readonly height: number;
  /** The index of the sample under the mouse pointer; null if there is none. */
  readonly pointed: Signal<number | null>;
}

function options({ lines, format, height, filled, steps, element, pointed }: Drawing): uPlot.Options {
  return {
    width: Math.max(element.clientWidth, 120),
    height,
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
    hooks: {
      setCursor: [({ cursor: { left = -1, idx } }) => {
        pointed.value = left < 0 ? null : idx ?? null;
      }],
    },
    legend: { show: false },
    padding: [null, TIME_LABEL_OVERHANG_PX, null, null],
    scales: { x: { time: true }, y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.15 : 1] } },
    axes: axes(format, steps ?? "any"),
    series: [
      {},
      ...lines.map(({ label, colour: name }, index): uPlot.Series => ({
        label,
        stroke: colour(name),
        width: 1.8,
        points: { show: false },
        ...(filled && index === 0 ? { fill: `${colour(name)}26` } : {}),
      })),
    ],
  };
}

function axes(format: ChartProps["format"], steps: NonNullable<ChartProps["steps"]>): uPlot.Axis[] {
  const both = { stroke: colour("--ink-2"), ticks: { show: false }, font: "12px system-ui, sans-serif" };
  return [
    {
      ...both,
      grid: { show: false },
      size: 26,
      space: 90,
      values: (_plot, splits) => splits.map((seconds) => clock(seconds * 1_000)),
    },
    {
      ...both,
      grid: { stroke: colour("--line"), width: 1 },
      size: 62,
      space: 30,
      ...(steps === "any" ? {} : { incrs: stepSizes[steps] }),
      values: (_plot, splits) => splits.map((value) => format(value)),
    },
  ];
}
