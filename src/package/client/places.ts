/** Checks the partitions and offsets that applications name, and keeps track of the paused ones. */

import type { Start, TopicPartition } from "./index.d.cts";
import type { Position } from "../../client/consumer/positions.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { integer, type Rule, STRING, TEXT } from "../../common/core/input/rules.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import { PARTITION } from "./calls.ts";

type Fields = Readonly<Record<string, Rule>>;

const OFFSET = integer(0, Number.MAX_SAFE_INTEGER);
export const START: Rule = [
  "start, end or a Date",
  (value) => value === "start" || value === "end" || (typeOf(value) === "Date" && !isNaN(Number(value))),
];
const optional = (
  [expected, accepts]: Rule,
): Rule => [expected, (value) => value === undefined || accepts(value)];
const TARGET: Rule = [`an offset, ${START[0]}`, (value) => OFFSET[1](value) || START[1](value)];

export const SEEK_FIELDS: Fields = { offset: TARGET };
const CHOSEN_FIELDS: Fields = { topic: TEXT, partition: PARTITION, offset: optional(TARGET) };
export const COMMIT_FIELDS: Fields = {
  offset: OFFSET,
  metadata: optional(STRING),
};

/**
 * Returns `place` if it names a partition and has valid `fields`. Other fields are allowed, so that a record or a batch
 * can stand for its partition.
 */
export function checkPlace<Place extends TopicPartition>(
  call: string,
  place: Place,
  fields: Fields = {},
): Place {
  for (const [name, rule] of Object.entries({ topic: TEXT, partition: PARTITION, ...fields })) {
    checkValue(`${call}: ${name}`, Object(place)[name], rule);
  }
  return place;
}

/**
 * Like {@link checkPlace}, for a partition that a consumer chooses. Other fields are allowed only beside an offset:
 * with a mistyped `offset`, the consumer would read all records again.
 */
export function checkChosen<Place extends TopicPartition & { readonly offset?: unknown }>(
  place: Place,
): Place {
  if (place.offset === undefined) checkOptions("consume", place, CHOSEN_FIELDS);
  return checkPlace("consume", place, CHOSEN_FIELDS);
}

export function positionOf(start: Start): Position;
export function positionOf(start: number | Start): number | Position;
export function positionOf(start: number | Start): number | Position {
  if (typeof start === "number") return start;
  return typeof start === "string" ? { at: start } : { at: "time", timestampMs: Number(start) };
}

/**
 * The partitions that an application has paused. A pause outlasts rebalances, and covers partitions that come later.
 */
export class Pauses {
  #all = false;
  /** The choices for whole topics and for single partitions, which override the wider ones. */
  readonly #topics = new Map<string, { all: boolean; readonly partitions: Map<number, boolean> }>();

  has({ topic, partition }: TopicPartition): boolean {
    const ofTopic = this.#topics.get(topic);
    return ofTopic?.partitions.get(partition) ?? ofTopic?.all ?? this.#all;
  }

  /** Pauses or resumes a topic, a partition, or everything. */
  set(target: string | TopicPartition | undefined, isPaused: boolean): void {
    if (target === undefined) {
      this.#all = isPaused;
      this.#topics.clear();
    } else if (typeof target === "string") this.#topics.set(target, { all: isPaused, partitions: new Map() });
    else {
      if (!this.#topics.has(target.topic)) this.set(target.topic, this.#all);
      this.#topics.get(target.topic)!.partitions.set(target.partition, isPaused);
    }
  }
}
