/**
 * The times of a connection's last activity, in monotonic milliseconds. The components of a connection share this
 * object, so that they read the clock less often.
 */
export interface ConnectionTimes {
  /** A cached clock reading from the current iteration of the event loop. */
  nowMs: number;
  /** The time at which the bytes now being handled were received. */
  receivedMs: number;
  /** The time at which bytes were last received or sent. */
  lastActiveMs: number;
}
