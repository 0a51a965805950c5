/** Formats names, and the retention of topics. */

import { withUnit } from "../../../../common/config/units.ts";
import { visible } from "../../../../common/core/text/visible.ts";

/** Quotes a name with a space at one end, which would otherwise look like the name without it. */
export const nameText = (name: string) => visible(name === name.trim() ? name : `"${name}"`);

export interface Retention {
  readonly cleanupPolicy: string;
  readonly ms: string;
  readonly bytes: string;
}

/** The limits at which a topic deletes its oldest records: "7d", "7d or 1GiB a partition", "no limit". */
export function retentionText({ cleanupPolicy, ms, bytes }: Retention): string {
  const limits = [
    ...ms.startsWith("-") ? [] : [withUnit("retention.ms", ms)],
    ...bytes.startsWith("-") ? [] : [`${withUnit("retention.bytes", bytes)} a partition`],
  ];
  return cleanupPolicy.includes("delete") && limits.length > 0 ? limits.join(" or ") : "no limit";
}
