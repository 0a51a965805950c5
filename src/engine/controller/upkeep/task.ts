/** Background tasks of the active controller: they run at intervals, and soon after a relevant change. */

import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";
import type { ControllerContext } from "../context.ts";

export interface UpkeepTask {
  /**
   * The interval between runs when nothing changes, in milliseconds. Infinity means that the task runs only after
   * changes.
   */
  intervalMs(): number;
  /**
   * The delay before the first run after the controller becomes active, in milliseconds. It is used only if it is
   * shorter than the interval.
   */
  readonly firstMs?: number;
  /**
   * Returns the delay from a change to the next run, in milliseconds, or null if the change is irrelevant. Each further
   * change restarts the delay.
   */
  onChange?(change: MetadataChange, image: MetadataImage, before: MetadataImage): number | null;
  /**
   * Runs the task. Resolves with the delay after which the task must run again, or with null to wait for the regular
   * interval or the next change.
   */
  run(): Promise<number | null>;
}

/**
 * Limits how long metadata changes can postpone a task. Each change restarts the task's delay, but the total wait is at
 * most this number times the delay.
 */
const MAX_DELAYS = 6;

/** Runs one task while the controller is active, never twice at the same time. */
export class TaskRunner {
  readonly #controller: ControllerContext;
  readonly #task: UpkeepTask;
  readonly #repeater: Repeater;
  #dueMs = Infinity;
  /** The time of the first change since the last run; null when there was none. */
  #firstChangeMs: number | null = null;
  #isActive = false;

  constructor(controller: ControllerContext, task: UpkeepTask) {
    this.#controller = controller;
    this.#task = task;
    this.#repeater = new Repeater(controller.platform.timers, () => this.#run());
  }

  start(): void {
    this.#isActive = true;
    this.#arm(Math.min(this.#task.firstMs ?? Infinity, this.#task.intervalMs()));
  }

  stop(): void {
    this.#isActive = false;
    this.#arm(Infinity);
  }

  onChange(change: MetadataChange, image: MetadataImage, before: MetadataImage): void {
    const delayMs = this.#task.onChange?.(change, image, before) ?? null;
    if (delayMs === null) return;
    const nowMs = this.#controller.platform.clock.monotonicMs();
    this.#firstChangeMs ??= nowMs;
    const latestMs = this.#firstChangeMs + delayMs * MAX_DELAYS;
    this.#arm(Math.max(0, Math.min(delayMs, latestMs - nowMs)));
  }

  #arm(delayMs: number): void {
    this.#repeater.runAfter(this.#pauseFor(delayMs));
  }

  /** Notes when the next run is due. Returns null if there is none. */
  #pauseFor(delayMs: number): number | null {
    this.#dueMs = this.#controller.platform.clock.monotonicMs() + delayMs;
    return delayMs === Infinity || !this.#isActive ? null : delayMs;
  }

  async #run(): Promise<number | null> {
    this.#firstChangeMs = null;
    this.#dueMs = Infinity;
    const againMs = await this.#task.run();
    const nowMs = this.#controller.platform.clock.monotonicMs();
    // Schedules the next run after the shortest of three delays: the delay that the task returned, the task's regular
    // interval, and the time until `#dueMs`. A metadata change during this run may have set `#dueMs`.
    return this.#pauseFor(
      Math.min(againMs ?? Infinity, this.#task.intervalMs(), Math.max(0, this.#dueMs - nowMs)),
    );
  }
}
