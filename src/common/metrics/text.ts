/** Writes metrics in the text format of Prometheus (0.0.4) or in OpenMetrics (1.0.0). */

import { memoized } from "../core/collections/maps.ts";
import type { LabelValues, Metric, Reading } from "./catalog.ts";
import type { HistogramSample } from "./samples.ts";

export type MetricsFormat = "prometheus" | "openmetrics";

export const contentTypes: Readonly<Record<MetricsFormat, string>> = {
  prometheus: "text/plain; version=0.0.4; charset=utf-8",
  openmetrics: "application/openmetrics-text; version=1.0.0; charset=utf-8",
};

/** The format that an Accept header prefers; plain text when it has no preference. */
export function formatFor(accept: string | null): MetricsFormat {
  let best = { format: "prometheus" as MetricsFormat, weight: 0 };
  for (const range of (accept ?? "").split(",")) {
    const [type = "", ...parameters] = range.split(";").map((part) => part.trim());
    const format = formatOf(type, parameters);
    const weight = Number(parameters.find((one) => one.startsWith("q="))?.slice(2) ?? 1);
    if (format !== null && weight > best.weight) best = { format, weight };
  }
  return best.format;
}

function formatOf(type: string, parameters: readonly string[]): MetricsFormat | null {
  if (type !== "application/openmetrics-text") return type === "text/plain" ? "prometheus" : null;
  const version = parameters.find((one) => one.startsWith("version="))?.slice(8) ?? "1.0.0";
  return version.startsWith("1.") ? "openmetrics" : null;
}

const ESCAPES: Readonly<Record<string, string>> = { "\\": "\\\\", '"': '\\"', "\n": "\\n" };

/**
 * Formats labels as `{name="value",...}`, or returns "" if there are none. Callers reuse the result for all metrics
 * with the same labels.
 */
export function labelsText(names: readonly string[], values: LabelValues): string {
  if (names.length === 0) return "";
  const texts = typeof values === "object" ? values : [values];
  const pairs = names.map((name, index) => {
    const value = String(texts[index]);
    const escaped = /["\\\n]/.test(value) ? value.replace(/["\\\n]/g, (one) => ESCAPES[one]!) : value;
    return `${name}="${escaped}"`;
  });
  return `{${pairs.join(",")}}`;
}

/** Builds the text of a metrics page. The caller collects the text in pieces with `take`. */
export class MetricsText {
  readonly #format: MetricsFormat;
  #text = "";
  /** The text with which each output line of the current metric begins. */
  #name = "";
  /** The label names of the current metric. */
  #labels: readonly string[] = [];

  constructor(format: MetricsFormat) {
    this.#format = format;
  }

  /** How much has been collected, in characters. */
  get length(): number {
    return this.#text.length;
  }

  /** Returns the text collected since the last call. */
  take(): string {
    const text = this.#text;
    this.#text = "";
    return text;
  }

  /** Writes the HELP and TYPE lines of `metric`, and makes it the current metric. */
  begin(metric: Metric): void {
    this.#name = metric.name;
    this.#labels = metric.labels;
    const isOpen = this.#format === "openmetrics";
    const family = isOpen && metric.type === "counter" ? metric.name.replace(/_total$/, "") : metric.name;
    this.#text += `# HELP ${family} ${metric.help}\n# TYPE ${family} ${metric.type}\n`;
  }

  /**
   * Writes the value of the current metric with these labels. Null writes nothing. A list of values has its own labels,
   * and `labels` is then ignored.
   */
  tell(labels: string, reading: Reading): void {
    if (reading === null) return;
    if (typeof reading !== "object") this.line(labels, Number(reading));
    else if ("boundsMs" in reading) this.histogram(labels, reading);
    else {
      for (const [values, value] of reading) this.tell(labelsText(this.#labels, values), value);
    }
  }

  /** Adds a line to the current metric. `labels` comes from {@link labelsText}. */
  line(labels: string, value: number): void {
    this.#text += `${this.#name}${labels} ${value}\n`;
  }

  /** Writes the lines of a histogram, and converts its milliseconds to seconds. */
  histogram(labels: string, { boundsMs, counts, sumMs }: HistogramSample): void {
    const name = this.#name;
    const open = labels === "" ? "{" : `${labels.slice(0, -1)},`;
    const bounds = boundTexts(boundsMs);
    let count = 0;
    let text = "";
    for (let index = 0; index < boundsMs.length; index++) {
      count += counts[index]!;
      text += `${name}_bucket${open}le="${bounds[index]}"} ${count}\n`;
    }
    count += counts[boundsMs.length]!;
    text += `${name}_bucket${open}le="+Inf"} ${count}\n`;
    this.#text += `${text}${name}_sum${labels} ${sumMs / 1000}\n${name}_count${labels} ${count}\n`;
  }

  /** Ends the page. */
  end(): void {
    if (this.#format === "openmetrics") this.#text += "# EOF\n";
  }
}

/** A cache of formatted bucket bounds. A metrics page repeats the same few lists of bounds hundreds of times. */
const boundTexts = memoized((boundsMs: HistogramSample["boundsMs"]) => Array.from(boundsMs, secondsText));

/** OpenMetrics requires floating-point bounds: `1.0`, not `1`. */
function secondsText(ms: number): string {
  const seconds = ms / 1000;
  return Number.isInteger(seconds) ? `${seconds}.0` : String(seconds);
}
