/** A finding of `sluice doctor`. */

export interface Finding {
  readonly status: "ok" | "note" | "wrong";
  /** The name of what was checked, such as "clock" or "broker 1". */
  readonly check: string;
  /** The result, with advice when something is wrong. */
  readonly detail: string;
}
