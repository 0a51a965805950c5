/**
 * The result types of looking up a consumer group for a request: the group, or an error with Kafka's code and message.
 */

import type { GroupRecord } from "../types.ts";
import type { ConsumerGroup } from "./consumer_group.ts";

export interface Refusal {
  readonly errorCode: number;
  readonly errorMessage: string;
}

export interface FoundGroup {
  readonly group: ConsumerGroup;
  /**
   * The records that convert a group of another type into this consumer group; empty if no conversion is needed. They
   * must be written before any other record of the group.
   */
  readonly begins: readonly GroupRecord[];
}

export function refuse(errorCode: number, errorMessage: string): Refusal {
  return { errorCode, errorMessage };
}

export function isRefusal(outcome: object): outcome is Refusal {
  return "errorCode" in outcome;
}
