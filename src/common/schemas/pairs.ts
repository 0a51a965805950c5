/** A map whose keys are pairs of objects, such as a writer's and a reader's type. */

export class Pairs<T> {
  readonly #byFirst = new WeakMap<object, WeakMap<object, T>>();

  get(first: object, second: object): T | undefined {
    return this.#byFirst.get(first)?.get(second);
  }

  set(first: object, second: object, value: T): T {
    this.#byFirst.set(first, (this.#byFirst.get(first) ?? new WeakMap()).set(second, value));
    return value;
  }
}
