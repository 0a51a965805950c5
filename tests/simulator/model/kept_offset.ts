/** What is known of one offset of a group without members, which one client alone commits, deletes and looks up. */

import type { Findings } from "../findings.ts";
import type { Moment } from "./partition_history.ts";

/** There is no offset. */
export const NONE = -1;

export class KeptOffset {
  readonly #label: string;
  readonly #findings: Findings;
  /** Whether an offset that was acknowledged at that moment may have been lost since. */
  readonly #mayBeLost: (since: Moment) => boolean;
  /** The last acknowledged offset, and when its request was sent. */
  #settled: { readonly offset: number; readonly since: Moment };
  /** The offsets of requests without a response: they may take effect at any time. */
  readonly open = new Set<number>();
  /** The offsets of all requests so far. */
  readonly #tried = new Set<number>([NONE]);

  constructor(
    label: string,
    findings: Findings,
    options: { readonly mayBeLost: (since: Moment) => boolean; readonly since: Moment },
  ) {
    this.#label = label;
    this.#findings = findings;
    this.#mayBeLost = options.mayBeLost;
    this.#settled = { offset: NONE, since: options.since };
  }

  /** Records a request that sets an offset, or {@link NONE}. */
  onTried(offset: number): void {
    this.#tried.add(offset);
  }

  onAcked(offset: number, since: Moment): void {
    this.#settled = { offset, since };
  }

  onUnknown(offset: number): void {
    this.open.add(offset);
  }

  onTold(offset: number, since: Moment): void {
    const settled = this.#settled;
    const isLost = this.#mayBeLost(settled.since) || this.#mayBeLost(since);
    this.#findings.require(
      offset === settled.offset || this.open.has(offset) || (isLost && this.#tried.has(offset)),
      "an offset is as it was last committed or deleted",
      () =>
        `${this.#label}: it was ${settled.offset}, perhaps ${[...this.open].join(" or ")}, and is ${offset}`,
    );
  }
}
