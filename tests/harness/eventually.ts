/** Waiting for what happens in its own time: the one way in which tests do it. */

import assert from "node:assert/strict";

const FIRST_POLL_MS = 1;
const LAST_POLL_MS = 50;
/** After a slow check, such as one that starts a command, the pause is as long as the check, up to this. */
const LONGEST_PAUSE_MS = 500;

/** Checks again and again until a check passes, and fails as the last one did after `patienceMs`. */
export async function eventually(check: () => Promise<void> | void, patienceMs = 60_000): Promise<void> {
  const deadlineMs = performance.now() + patienceMs;
  for (let pollMs = FIRST_POLL_MS;; pollMs = Math.min(pollMs * 2, LAST_POLL_MS)) {
    const startMs = performance.now();
    try {
      await check();
      return;
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
    }
    const pauseMs = Math.max(pollMs, Math.min(performance.now() - startMs, LONGEST_PAUSE_MS));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Waits until something is so; fails with `what` after `patienceMs`. */
export async function until(
  isSo: () => Promise<boolean> | boolean,
  what: string,
  patienceMs?: number,
): Promise<void> {
  await eventually(async () => assert.ok(await isSo(), `waited for ${what}`), patienceMs);
}

/**
 * Reads again and again until the value is the expected one, and fails with the last value. For Apache Kafka, whose
 * brokers learn of a change some time after its controller has acknowledged it, and for work that is done in the
 * background.
 */
export async function becomes<T>(read: () => Promise<T> | T, expected: T): Promise<void> {
  await eventually(async () => assert.deepEqual(await read(), expected));
}
