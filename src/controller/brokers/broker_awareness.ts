/**
 * Waits until the live brokers have applied a committed change. For example, after a client has created a topic, it
 * may ask any broker about that topic. A broker that lacks the change would respond that the topic does not exist.
 */

import type { ControllerContext } from "../context.ts";

/** The maximum wait for slow brokers, so that one hanging broker cannot delay responses for long. */
const MAX_WAIT_MS = 100;
const CHECK_INTERVAL_MS = 2;

/** Resolves when every unfenced broker has the current metadata, or after `MAX_WAIT_MS`. */
export async function untilBrokersKnow({ quorum, platform }: ControllerContext): Promise<void> {
  const { image } = quorum;
  const deadlineMs = platform.clock.monotonicMs() + MAX_WAIT_MS;
  const behind = () => {
    const { voters, observers } = quorum.describe();
    const known = new Map([...voters, ...observers].map(({ id, highWatermark }) => [id, highWatermark]));
    return [...image.brokers.values()].some(({ id, fenced }) => {
      const highWatermark = known.get(id) ?? -1;
      // Skips a broker whose high watermark is unknown: it has not fetched from this leader yet, or does not report it.
      return !fenced && highWatermark >= 0 && highWatermark <= image.offset;
    });
  };
  while (quorum.leadership.isActive && behind() && platform.clock.monotonicMs() < deadlineMs) {
    await platform.timers.sleep(CHECK_INTERVAL_MS);
  }
}
