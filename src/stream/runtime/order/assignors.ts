/**
 * Lets the members of a group agree on whether they write order headers, by which readers sort repartition topics. Each
 * assignor is also offered, with priority, as `NAME-ordered`. The coordinator picks a name that all members support, so
 * the headers begin once a rolling upgrade has replaced the last release that cannot read them.
 */

import type { Assignor } from "../../../client/group/assignors/assignor.ts";

/** Returns `assignors`, preceded by variants with other names. `onChosen` learns which kind the group has chosen. */
export function withOrderedVariants(
  assignors: readonly Assignor[],
  onChosen: (isOrdered: boolean) => void,
): Assignor[] {
  return [true, false].flatMap((isOrdered) =>
    assignors.map((assignor) => ({
      ...assignor,
      name: isOrdered ? `${assignor.name}-ordered` : assignor.name,
      onAssignment(data: Uint8Array | null) {
        onChosen(isOrdered);
        assignor.onAssignment?.(data);
      },
    }))
  );
}
