/**
 * The times of a connection's last activity, in monotonic milliseconds. The components of a connection share this
 * object, so that they read the clock less often.
 */
export interface ConnectionTimes {
  /** A cached clock reading from the current iteration of the event loop. */
  nowMs: number;
  /** When the bytes that are being handled came in. */
  receivedMs: number;
  /** When bytes last came in or went out. */
  lastActiveMs: number;
}
