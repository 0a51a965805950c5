/** How far the members of one group have got in a topic without gaps. They may repeat records, but skip none. */

import type { Findings } from "../findings.ts";
import type { Place } from "./sent_records.ts";

export class GroupProgress {
  readonly #findings: Findings;
  /** By partition, the offset below which all records were processed. */
  readonly #processed = new Map<number, number>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  processedIn(partition: number): number {
    return this.#processed.get(partition) ?? 0;
  }

  onProcessed({ partition, offset }: Place): void {
    const next = this.processedIn(partition);
    this.#findings.require(
      offset <= next,
      "a group skips no record",
      () => `partition ${partition} continues at ${offset}, but nobody has processed ${next}`,
    );
    this.#processed.set(partition, Math.max(next, offset + 1));
  }
}
