/**
 * Long work is a generator that yields between its steps. At each yield, the runner decides whether to let other work
 * run ({@link runSteps}).
 */

import { isPending, type Pending } from "./later.ts";

/** Long work with the result `R`. `yield` allows other work to run; `yield promise` waits for the promise. */
export type Steps<R> = Generator<Promise<unknown> | void, R, unknown>;

/** Steps that never wait for a promise, so they can also be run synchronously. */
export type PlainSteps<R> = Generator<void, R, unknown>;

/** {@link mapInGroups} processes a list of up to this many items concurrently, as one group. */
const MOST_TOGETHER = 32;
/**
 * The group size for lists longer than `MOST_TOGETHER`. It is small, because each running item uses memory and competes
 * for the disk.
 */
const GROUP = 8;

/** Stands for the prototype that all generators share, which has no constructor of its own. */
function AnyGenerator(): void {}
AnyGenerator.prototype = Object.getPrototypeOf(finishNothing).prototype;

function* finishNothing(): PlainSteps<void> {}

/** Returns whether `work` is a generator of steps, as opposed to a finished result. */
export function isSteps<R>(work: R | Steps<R>): work is Steps<R> {
  return work instanceof AnyGenerator;
}

/** Returns the final value of `work`, which may be a generator of steps, a pending result or a plain value. */
export function* outcomeOf<R>(work: R | Pending<R> | Steps<R | Pending<R>>): Steps<R> {
  const outcome = isSteps(work) ? yield* work : work;
  return isPending(outcome) ? yield* waitFor(outcome) : outcome;
}

/**
 * Applies `next` to the result of the work. If the work is already finished, no generator is created. Creating one
 * would cost more than serving a small request.
 */
export function andThen<R, T>(work: R | Steps<R>, next: (result: R) => T): T | Steps<T> {
  return isSteps(work) ? andThenInSteps(work, next) : next(work);
}

function* andThenInSteps<R, T>(work: Steps<R>, next: (result: R) => T): Steps<T> {
  return next(yield* work);
}

/** Runs all steps synchronously and returns their result. */
export function finish<R>(steps: PlainSteps<R>): R {
  let step;
  do step = steps.next(); while (step.done !== true);
  return step.value;
}

/** Waits for a result; throws if it fails. */
export function* waitFor<T>(pending: Pending<T>): Steps<T> {
  let settled: readonly [T];
  yield pending.then((value) => void (settled = [value]));
  return settled![0];
}

/**
 * Like `items.map(make)`, but yields between items. Other work may therefore change shared state between two calls of
 * `make`.
 */
export function* mapSteps<T, R>(
  items: readonly T[],
  make: (item: T, index: number) => R,
): PlainSteps<R[]> {
  const made: R[] = [];
  for (const item of items) {
    if (made.length > 0) yield;
    made.push(make(item, made.length));
  }
  return made;
}

/**
 * Starts `make` for each item, and yields between items. Returns one promise for all results, and does not wait for
 * that promise.
 */
export function* begin<T, R>(
  items: readonly T[],
  make: (item: T) => Promise<R>,
): PlainSteps<Promise<R[]>> {
  const tasks: Promise<R>[] = [];
  for (const item of items) {
    if (items.length > 1) yield;
    const task = make(item);
    // Prevents an "unhandled rejection" error. The caller still gets the task's error later, from `Promise.all`.
    task.catch(() => {});
    tasks.push(task);
  }
  return Promise.all(tasks);
}

/**
 * Like `Promise.all(items.map(make))`, but yields between items. A long list is awaited in groups, to limit memory use.
 * If `make` returns plain values, nothing is awaited.
 */
export function* mapInGroups<T, R>(items: readonly T[], make: (item: T) => R | Promise<R>): Steps<R[]> {
  const size = items.length <= MOST_TOGETHER ? MOST_TOGETHER : GROUP;
  const made: R[] = [];
  let group: (R | Promise<R>)[] = [];
  let waiting = 0;
  for (const item of items) {
    if (items.length > 1) yield;
    const one = make(item);
    group.push(one);
    if (!(one instanceof Promise)) continue;
    // Prevents an "unhandled rejection" error. The caller still gets the error later, when the promise is awaited.
    one.catch(() => {});
    if (++waiting < size) continue;
    for (const value of yield* waitFor(Promise.all(group))) made.push(value);
    group = [];
    waiting = 0;
  }
  const rest = waiting > 0 ? yield* waitFor(Promise.all(group)) : group as R[];
  return made.length === 0 ? rest : made.concat(rest);
}
