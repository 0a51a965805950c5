/** Finds the group for a member's request, or the error, with Kafka's codes and messages. */

import type { GroupRecord } from "../types.ts";
import type { ConsumerGroup } from "./consumer_group.ts";

export interface Refusal {
  readonly errorCode: number;
  readonly errorMessage: string;
}

export interface FoundGroup {
  readonly group: ConsumerGroup;
  /** The records that create the group, if the group had another type until now. */
  readonly begins: readonly GroupRecord[];
}

export function refuse(errorCode: number, errorMessage: string): Refusal {
  return { errorCode, errorMessage };
}

export function isRefusal(outcome: object): outcome is Refusal {
  return "errorCode" in outcome;
}
