/** The texts for problems with a record. Those that would make a result wrong fail the record; the others are warnings. */

export const NULL_KEY = "a record with a null key is dropped by a grouping, a table or a join; " +
  "filter such records first, or give them a key";
export const NO_AGGREGATE =
  "an aggregator returned undefined; return the new aggregate, or null to delete the row";
export const EMPTY_SLIDING =
  "an aggregator returned null in a sliding window, so later windows would begin from an older " +
  "aggregate; return the initial value instead";
export const SORT_FULL =
  "records of a repartition topic were processed out of the order of their times, because the buffer that " +
  "sorts them was full; raise repartition.sort.max.bytes";
export const SPLIT_SESSION =
  "a record may be within the gap of a session that has already closed, and then begins another session; " +
  "give the sessions a longer grace";
export const TRANSFORMED_AGAIN =
  "transformValues with stores would run again for a row, because a later operator needs that row, so its " +
  'stores and results would be wrong; give it the option "store"';
export const OLDER_ROW_KEPT =
  "an older version of a row would replace a newer one in a store without history; " +
  'leave out the option "store" after a table with a history';
export const RELATED_TABLES =
  "both sides of a join come from the same table, so the operators after it may retract a result that " +
  'never existed; give the join the option "store"';
export const LATE_CALL =
  "a processor called forward, put or delete after its function had returned, so the effect would be lost; " +
  "use mapAsync or mapValuesAsync for asynchronous code, and schedule for delays";
export const LATE_TIMER =
  "a timer was scheduled for a record or by another timer, so a restart forgets it; keep the due times in a " +
  "store, and check them with one timer that the processor schedules at its start";
