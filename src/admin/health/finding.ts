/** A finding of `sluice doctor`. */

import { type Infer, oneOf, string, struct } from "../schema.ts";

export const finding = struct({
  status: oneOf(["ok", "note", "wrong"]),
  check: string({ description: "What was checked, such as `clock` or `broker 1`." }),
  detail: string({ description: "The result, with advice when something is wrong." }),
});
export type Finding = Infer<typeof finding>;

/** The most partitions or topics that one check names. */
export const MAX_NAMED_PARTITIONS = 20;
