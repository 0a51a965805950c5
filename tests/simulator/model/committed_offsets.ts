/** What clients know of the offsets that groups have committed. */

import type { Findings } from "../findings.ts";
import type { Moment } from "./partition_history.ts";

/** The commits of one group for one partition. */
interface Commits {
  /** The highest acknowledged offset that can no longer be lost; -1 for none. */
  acked: number;
  powerCuts: number;
  /** All offsets that clients have ever tried to commit. */
  readonly tried: Set<number>;
  /** The offsets of commits that got no response, each with the generation that it was sent in. */
  readonly unanswered: Map<number, number>;
}

/**
 * Members commit only forwards, starting from the group's position, so a committed offset never moves back. There is one
 * exception, in Kafka too: a commit that timed out may still arrive after a later commit of the same generation.
 */
export class CommittedOffsets {
  readonly #findings: Findings;
  readonly #now: () => Moment;
  readonly #isDurable: () => boolean;
  readonly #commits = new Map<string, Commits>();

  constructor(findings: Findings, now: () => Moment, isDurable: () => boolean) {
    this.#findings = findings;
    this.#now = now;
    this.#isDurable = isDurable;
  }

  #of(key: string): Commits {
    let commits = this.#commits.get(key);
    if (commits === undefined) {
      commits = { acked: -1, powerCuts: 0, tried: new Set(), unanswered: new Map() };
      this.#commits.set(key, commits);
    }
    const { powerCuts } = this.#now();
    if (!this.#isDurable() && commits.powerCuts < powerCuts) {
      commits.acked = -1;
      commits.powerCuts = powerCuts;
    }
    return commits;
  }

  /** The lowest offset that a request may get now. */
  floorOf(key: string): number {
    return this.#of(key).acked;
  }

  onTried(key: string, offset: number): void {
    this.#of(key).tried.add(offset);
  }

  onUnanswered(key: string, offset: number, generation: number): void {
    this.#of(key).unanswered.set(offset, generation);
  }

  onAcked(
    key: string,
    offset: number,
    { since, generation }: { readonly since: Moment; readonly generation: number },
  ): void {
    const commits = this.#of(key);
    for (const [late, sentIn] of commits.unanswered) if (sentIn < generation) commits.unanswered.delete(late);
    if (!this.#isDurable() && since.powerCuts < this.#now().powerCuts) return;
    commits.acked = Math.max(commits.acked, offset);
  }

  /** The log ends before the committed offset: the next member begins further back. */
  onReset(key: string): void {
    this.#of(key).acked = -1;
  }

  /**
   * A client has fetched the committed offset, -1 for none. `floor` was the lowest valid value at the time of the
   * request.
   */
  onFetched(key: string, offset: number, asked: { readonly floor: number; readonly since: Moment }): void {
    if (!this.#isDurable() && asked.since.powerCuts < this.#now().powerCuts) return;
    const commits = this.#of(key);
    if (offset < asked.floor && commits.unanswered.has(offset)) {
      commits.acked = offset;
      return;
    }
    this.#findings.require(
      offset >= asked.floor,
      "a committed offset does not move back",
      () => `${key}: ${asked.floor} was committed, ${offset} is told`,
    );
    this.#findings.require(
      offset === -1 || commits.tried.has(offset),
      "only what was committed is told",
      () => `${key}: ${offset} is told and was never committed`,
    );
  }
}
