/** The same limits hold for 10 brokers in CI and for 100 in `deno task long`. */

import assert from "node:assert/strict";
import { sized } from "../harness/sample.ts";
import { largeClusterEvents } from "./large_cluster.ts";

const BROKERS = sized({ gate: 10, long: 100 });

/** Each broker greets every other one at its start, and learns of every restart. */
const MAX_MESSAGES: Readonly<Record<string, number>> = {
  "cold start": 310 + 3 * BROKERS,
  "topic creation": 60,
  "first quiet period": 330,
  "idle": 280,
  "controller failover": 110,
  "pause of all controllers": 400,
  "brokers freeze in turn": 400,
  "loss of a rack": 250 + 8 * BROKERS,
  "rolling restart": 80 * BROKERS,
  "ten brokers join and leave": 420,
};

Deno.test(`${BROKERS} brokers recover from ordinary events without a warning, and with limited traffic per broker`, async () => {
  for await (const [event, { messages, warnings }] of largeClusterEvents(BROKERS)) {
    assert.deepEqual(warnings, [], event);
    assert.ok(messages <= MAX_MESSAGES[event]!, `${event}: ${messages} messages`);
  }
});
