/** The member of a group that owns each partition: in one generation there may be only one. */

import type { Findings } from "../findings.ts";

/** A member's own view of its state. */
export interface AssignedMember {
  readonly groupId: string;
  readonly generation: number;
  readonly memberId: string;
}

export class GroupAssignments {
  readonly #findings: Findings;
  readonly #isDurable: () => boolean;
  /** Members by group, generation and partition. */
  readonly #owners = new Map<string, string>();

  /** `isDurable` returns whether generations that members know survive all faults. */
  constructor(findings: Findings, isDurable: () => boolean) {
    this.#findings = findings;
    this.#isDurable = isDurable;
  }

  onAssigned({ groupId, generation, memberId }: AssignedMember, partitions: readonly number[]): void {
    for (const partition of partitions) {
      const key = `${groupId} ${generation} ${partition}`;
      const owner = this.#owners.get(key) ?? memberId;
      this.#owners.set(key, memberId);
      this.#findings.require(
        owner === memberId || !this.#isDurable(),
        "a partition has one reader in a generation",
        () => `${groupId}, generation ${generation}, partition ${partition}: ${owner} and ${memberId}`,
      );
    }
  }
}
