/**
 * Waits until the live brokers have applied a committed change. For example, after a client has created a topic, it
 * may ask any broker about that topic. A broker that lacks the change would respond that the topic does not exist.
 */

import { within } from "../../../common/platform/time/within.ts";
import type { ControllerContext } from "../context.ts";

/** The maximum wait for slow brokers. A broker that hangs delays one response by this time, and not the later ones. */
const MAX_WAIT_MS = 2_000;

/**
 * Resolves when the heartbeats of the unfenced brokers show the metadata up to `offset`, after `MAX_WAIT_MS`, or when
 * this controller is no longer active. It does not wait for brokers that confirm changes only at their regular
 * heartbeat (Kafka, older releases), or that still lag after an earlier timeout.
 */
export async function untilBrokersKnow(controller: ControllerContext, offset: number): Promise<void> {
  const { heartbeats, quorum, logger, platform: { timers } } = controller;
  const awaited = new Set(heartbeats.behind(offset));
  if (!controller.isActive || awaited.size === 0) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const subscriptions = [
    quorum.onLeadership(() => resolve()),
    heartbeats.onChange((id) => {
      if (!heartbeats.isBehind(id, offset)) awaited.delete(id);
      if (awaited.size === 0) resolve();
    }),
  ];
  const isLate = await within(timers, MAX_WAIT_MS, promise) === null;
  for (const unsubscribe of subscriptions) unsubscribe();
  if (!isLate) return;
  const late = [...awaited];
  logger.info("responding before all brokers have applied a change", { brokers: late.join(",") });
  for (const id of late) heartbeats.noteOverdue(id, offset);
}
