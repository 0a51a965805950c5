/**
 * Records the cluster's last hour for the dashboard's charts, even when no page is open. In a large cluster each node
 * samples less often, so that the total cost does not grow with the number of nodes.
 */

import { messageOf } from "../../../../common/core/errors.ts";
import { runSteps } from "../../../../common/core/work/runner.ts";
import { Repeater } from "../../../../common/platform/time/repeater.ts";
import type { ConsoleContext } from "../../context.ts";
import type { Past } from "../snapshot.ts";
import type { ClusterSample } from "../sampling/sampler.ts";
import { History } from "./history.ts";

const PERIOD_MS = 10_000;
/** Samples more than this many milliseconds apart are drawn as a gap, for example after the machine was suspended. */
const GAP_MS = 300_000;
/**
 * In a cluster with up to this many brokers, each broker takes a sample every `PERIOD_MS`. In a larger cluster, the
 * interval grows in proportion to the number of brokers.
 */
const BROKERS_AT_PERIOD = 10;
const MAX_SERIES = 1_000;
/**
 * The number of samples over which rates are averaged.
 * - `ends` applies to produce rates. They need no smoothing, because samples are far apart.
 * - `groups` applies to consume rates, which jump with each offset commit.
 */
const SMOOTHING = { ends: 1, groups: 2 };

/** The dependencies of the recorder. */
export type RecorderParts = Pick<ConsoleContext, "clock" | "timers" | "stopping" | "logger">;

export class HistoryRecorder {
  readonly #parts: RecorderParts;
  readonly #sample: () => Promise<ClusterSample>;
  readonly #history = new History({ gapMs: GAP_MS, smoothing: SMOOTHING, maxSeries: MAX_SERIES });
  #layout: ClusterSample["layout"] | null = null;

  constructor(parts: RecorderParts, sample: () => Promise<ClusterSample>) {
    this.#parts = parts;
    this.#sample = sample;
  }

  get past(): Past {
    return this.#history.past;
  }

  /** Samples the cluster from now on until the node stops. */
  start(): void {
    const { timers, stopping } = this.#parts;
    if (stopping.aborted) return;
    const repeater = new Repeater(timers, async () => {
      await this.#recordSample();
      return PERIOD_MS * Math.max(1, (this.#layout?.brokers.length ?? 1) / BROKERS_AT_PERIOD);
    }).runAfter(PERIOD_MS);
    stopping.addEventListener("abort", () => repeater.cancel(), { once: true });
  }

  async #recordSample(): Promise<void> {
    try {
      const { layout, pulse } = await this.#sample();
      this.#layout = layout;
      await runSteps(this.#history.addInSteps(layout, pulse), {
        loop: this.#parts,
        what: "dashboard history",
      });
    } catch (error) {
      this.#parts.logger.debug("the cluster could not be sampled for its history", {
        error: messageOf(error),
      });
    }
  }
}
