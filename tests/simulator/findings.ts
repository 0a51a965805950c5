/**
 * The rule violations that a simulation has found. The first one ends the run, because later ones may only follow
 * from it.
 */

/** A violated rule. */
export interface Finding {
  /** A short, constant name of the rule. */
  readonly rule: string;
  /** What exactly was seen. */
  readonly detail: string;
  readonly atUs: number;
}

export class Findings {
  /** The first finding; null while nothing is wrong. */
  first: Finding | null = null;
  readonly #now: () => number;

  constructor(nowUs: () => number) {
    this.#now = nowUs;
  }

  report(rule: string, detail: string): void {
    this.first ??= { rule, detail, atUs: this.#now() };
  }

  /** Reports unless `holds`. */
  require(holds: boolean, rule: string, detail: () => string): void {
    if (!holds) this.report(rule, detail());
  }
}
