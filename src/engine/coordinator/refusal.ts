/** The error of a request to a group or a share partition, with Kafka's code and message. */

export interface Refusal {
  readonly errorCode: number;
  readonly errorMessage: string;
}

export function refuse(errorCode: number, errorMessage: string): Refusal {
  return { errorCode, errorMessage };
}

export function isRefusal(outcome: object): outcome is Refusal {
  return "errorCode" in outcome;
}
