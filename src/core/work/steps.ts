/**
 * Long work is a generator that yields between its steps. At each yield, the runner decides whether to let other work
 * run ({@link runSteps}).
 */

/** Long work with the result `R`. `yield` allows other work to run; `yield promise` waits for the promise. */
export type Steps<R> = Generator<Promise<unknown> | void, R, unknown>;

/** Steps that never wait for a promise, so they can all run in one turn. */
export type PlainSteps<R> = Generator<void, R, unknown>;

/** Up to this many promises are waited for together. */
const MOST_TOGETHER = 32;
/**
 * Longer lists are processed in groups of this size, because each item takes memory and competes with other work for
 * the disk.
 */
const GROUP = 8;

/** Whether something is work that is still to be done. */
export function isSteps<R>(work: R | Steps<R>): work is Steps<R> {
  return typeof work === "object" && work !== null && "next" in work && Symbol.iterator in work;
}

/** The result of work, of a promise, or a plain value. */
export function* outcomeOf<R>(work: R | Promise<R> | Steps<R | Promise<R>>): Steps<R> {
  const outcome = isSteps(work) ? yield* work : work;
  return outcome instanceof Promise ? yield* waitFor(outcome) : outcome;
}

/**
 * Applies `next` to the result of the work. If the work is already finished, no generator is created, because that
 * would cost more than serving a small request.
 */
export function andThen<R, T>(work: R | Steps<R>, next: (result: R) => T): T | Steps<T> {
  return isSteps(work) ? andThenInSteps(work, next) : next(work);
}

function* andThenInSteps<R, T>(work: Steps<R>, next: (result: R) => T): Steps<T> {
  return next(yield* work);
}

/** Runs all steps in this turn and returns their result. */
export function finish<R>(steps: PlainSteps<R>): R {
  let step;
  do step = steps.next(); while (step.done !== true);
  return step.value;
}

/** Waits for a promise; throws if it rejects. */
export function* waitFor<T>(promise: Promise<T>): Steps<T> {
  let settled: readonly [T];
  yield promise.then((value) => void (settled = [value]));
  return settled![0];
}

/** `items.map(make)`. The state that `make` reads may change between two items. */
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

/** `Promise.all(items.map(make))`, with a step between two items. All tasks have begun after the last step. */
export function* begin<T, R>(
  items: readonly T[],
  make: (item: T) => Promise<R>,
): PlainSteps<Promise<R[]>> {
  const tasks: Promise<R>[] = [];
  for (const item of items) {
    if (items.length > 1) yield;
    const task = make(item);
    // The caller gets the error when it waits for all tasks; until then the rejection must not count as unhandled.
    task.catch(() => {});
    tasks.push(task);
  }
  return Promise.all(tasks);
}

/**
 * `Promise.all(items.map(make))`, with a step between two items. A long list is awaited in groups, to bound memory. If
 * `make` returns plain values, nothing waits.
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
    // The caller gets the error; until then the rejection must not count as unhandled.
    one.catch(() => {});
    if (++waiting < size) continue;
    for (const value of yield* waitFor(Promise.all(group))) made.push(value);
    [group, waiting] = [[], 0];
  }
  const rest = waiting > 0 ? yield* waitFor(Promise.all(group)) : group as R[];
  return made.length === 0 ? rest : made.concat(rest);
}
