/**
 * Waiting without promises, for the path of a request. A promise and its callbacks are about ten objects, which cost more
 * than a small request itself.
 *
 * - A {@link Later} is a result that a call completes.
 * - {@link soon} runs a task when the current callback of the event loop has ended, like a microtask. Results are
 *   delivered that way, so that their receivers never run in the middle of the work that has completed them.
 */

import { assert } from "../assert.ts";
import { Deque } from "../collections/deque.ts";

export interface SoonTask {
  runSoon(): void;
}

const dueTasks = new Deque<SoonTask>();
/** Whether a microtask or the end of a callback will run {@link dueTasks}. */
let isRunArranged = false;

/** Runs `task` when the current callback has ended. Tasks run in the order in which they were added. */
export function soon(task: SoonTask): void {
  dueTasks.pushLast(task);
  if (isRunArranged) return;
  isRunArranged = true;
  void Promise.resolve().then(runDueTasks);
}

/**
 * Lets a frequent callback of the event loop run its own tasks, which saves the microtask. It must pass the result to
 * {@link endCallback} as its last action.
 */
export function beginCallback(): boolean {
  const runsTasks = !isRunArranged;
  isRunArranged = true;
  return runsTasks;
}

export function endCallback(runsTasks: boolean): void {
  if (runsTasks) runDueTasks();
}

function runDueTasks(): void {
  while (dueTasks.size > 0) {
    try {
      dueTasks.takeFirst()!.runSoon();
    } catch (error) {
      // Reports the error as a failed microtask would, and not to the unrelated callback that runs the tasks.
      void Promise.reject(error);
    }
  }
  isRunArranged = false;
}

export interface Receiver<T> {
  onValue(value: T): void;
  onError(error: unknown): void;
}

/** A result that comes later, for one receiver. Code that is not on the path of every request can await it. */
export class Later<T> implements SoonTask, PromiseLike<T> {
  #state: "waiting" | "completed" | "failed" = "waiting";
  #outcome: unknown = undefined;
  #receiver: Receiver<T> | null = null;

  complete(value: T): void {
    this.#settle("completed", value);
  }

  fail(error: unknown): void {
    this.#settle("failed", error);
  }

  #settle(state: "completed" | "failed", outcome: unknown): void {
    assert(this.#state === "waiting", "a wait has one result");
    this.#state = state;
    this.#outcome = outcome;
    if (this.#receiver !== null) soon(this);
  }

  /** The value if it is there already, and otherwise this object. */
  valueOrSelf(): T | this {
    return this.#state === "completed" ? this.#outcome as T : this;
  }

  deliverTo(receiver: Receiver<T>): void {
    assert(this.#receiver === null, "a result has one receiver");
    this.#receiver = receiver;
    if (this.#state !== "waiting") soon(this);
  }

  runSoon(): void {
    if (this.#state === "completed") this.#receiver!.onValue(this.#outcome as T);
    else this.#receiver!.onError(this.#outcome);
  }

  then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.deliverTo({ onValue: resolve, onError: reject });
    return promise.then(onValue, onError);
  }
}

/** A result that is not there yet. */
export type Pending<T> = Promise<T> | Later<T>;

export function isPending<T>(result: T | Pending<T>): result is Pending<T> {
  return result instanceof Later || result instanceof Promise;
}

export function deliver<T>(result: Pending<T>, receiver: Receiver<T>): void {
  if (result instanceof Later) result.deliverTo(receiver);
  else void result.then(receiver.onValue.bind(receiver), receiver.onError.bind(receiver));
}
