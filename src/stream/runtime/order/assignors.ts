/**
 * Lets the members of a group agree on whether they write order headers. Earlier releases of Sluice know neither the
 * header nor the marks of a sorted input, so the headers begin when a rolling upgrade has replaced the last of them.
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
