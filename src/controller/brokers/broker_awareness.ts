/**
 * Waits until the live brokers have applied a committed change. For example, after a client has created a topic, it
 * may ask any broker about that topic. A broker that lacks the change would respond that the topic does not exist.
 */

import type { ControllerContext } from "../context.ts";

/** The maximum wait for slow brokers. A broker that hangs delays one response by this time, and not the later ones. */
const MAX_WAIT_MS = 2_000;
const CHECK_INTERVAL_MS = 1;

/**
 * Resolves when the heartbeats of the unfenced brokers show the metadata up to `offset`, after `MAX_WAIT_MS`, or when
 * this controller is no longer active. It does not wait for brokers that confirm changes only at their regular
 * heartbeat (Kafka, older releases), or that still lag after an earlier timeout.
 */
export async function untilBrokersKnow(controller: ControllerContext, offset: number): Promise<void> {
  const { heartbeats, logger, platform: { clock, timers } } = controller;
  const deadlineMs = clock.monotonicMs() + MAX_WAIT_MS;
  const behind = () => heartbeats.behind(offset);
  while (controller.isActive && behind().length > 0) {
    if (clock.monotonicMs() < deadlineMs) await timers.sleep(CHECK_INTERVAL_MS);
    else {
      logger.info("responding before all brokers have applied a change", { brokers: behind().join(",") });
      for (const id of behind()) heartbeats.noteOverdue(id, offset);
    }
  }
}
