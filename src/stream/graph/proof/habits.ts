/** What the program's functions and sources turn out to do. A declaration cannot show it, so a run reports it. */

/**
 * The habits of a source:
 * - "twins" are records of one partition that have the same place in the order, because their times do not increase.
 * - "behind" is a record that is older than an earlier one of another key in its partition.
 * - "untimed" is a tombstone of a topic whose times are in its values.
 * - "tied" are records of a repartition topic with the same place from different tasks; "tiedKey" if they have one key.
 *
 * An aggregate of a table has the habit "lists" if its value can show the order of the rows. A processor has
 * "lateTimer" if it schedules a timer after its setup, and a foreign-key join has "headers" if its results have some.
 */
export type Habit =
  | "twins"
  | "behind"
  | "untimed"
  | "tied"
  | "tiedKey"
  | "lists"
  | "lateTimer"
  | "offset"
  | "headers"
  | "newKeys"
  | "otherRows"
  | "streamTime"
  | "wallClock";

export interface HabitWatch {
  /** Called when an operator shows a habit for the first time. */
  onNew(): void;
}

/** The habits of one operator, in all tasks of the process. */
export class Habits {
  readonly seen = new Set<Habit>();
  readonly #watch: HabitWatch;

  constructor(watch: HabitWatch) {
    this.#watch = watch;
  }

  note(habit: Habit): void {
    if (this.seen.has(habit)) return;
    this.seen.add(habit);
    this.#watch.onNew();
  }

  /** Notes `habit` unless `made` is the record's key `own` or contains it, as "ann 12:00" contains "ann". */
  noteKey(habit: Habit, made: unknown, own: unknown): void {
    if (made !== own && !this.seen.has(habit) && !contains(made, own)) this.note(habit);
  }

  /** Notes "lists" if `aggregate` is a text, or has a list of several items. */
  noteLists(aggregate: unknown): void {
    if (!this.seen.has("lists") && (typeof aggregate === "string" || hasList(aggregate, 0))) {
      this.note("lists");
    }
  }
}

/** How far the search for a list goes into an aggregate, which is done for each change of it. */
const LIST_SEARCH = { depth: 3, members: 16 };

function hasList(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value) ? value.length > 1 : value instanceof Set && value.size > 1) return true;
  if (depth === LIST_SEARCH.depth) return false;
  let left = LIST_SEARCH.members;
  for (const member of value instanceof Map ? value.values() : Object.values(value)) {
    if (hasList(member, depth + 1)) return true;
    if (--left === 0) break;
  }
  return false;
}

function contains(made: unknown, own: unknown): boolean {
  if (made === null || own === null) return false;
  if (typeof made === "object") return Object.values(made).includes(own);
  return typeof made === "string" && typeof own !== "object" && made.includes(String(own));
}
