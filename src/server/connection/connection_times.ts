/**
 * The times of a connection's last activity, in monotonic milliseconds. Its parts share this object, to read the clock
 * less often.
 */
export interface ConnectionTimes {
  /** The time as last read in this turn of the event loop. */
  nowMs: number;
  /** When the bytes that are being handled came in. */
  receivedMs: number;
  /** When bytes last came in or went out. */
  lastActiveMs: number;
}
