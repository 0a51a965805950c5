/** Blocks its event loop until the prepared datagrams have arrived, and prints the first byte of each. */

import assert from "node:assert/strict";
import process from "node:process";
import { currentPlatform } from "../../src/common/platform/adapters/current.ts";
import { DETECTION } from "../../src/common/core/failure_detection.ts";

const { datagrams, timers } = await currentPlatform();
const heard: number[] = [];
const place = { host: "127.0.0.1", port: 0 };
const receiver = await datagrams!.open(place, (bytes) => heard.push(bytes[0]!));
const sender = await datagrams!.open(place, () => {});
let stalls = 0;
sender.sendInStalls!(
  [{ to: receiver.address, datagrams: [Uint8Array.of(1), Uint8Array.of(2)] }],
  () => stalls++,
);
// The thread starts after a delay.
for (let tries = 0; !heard.includes(2) || stalls === 0; tries++) {
  assert(tries < 40, "nothing was sent");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5 * DETECTION.stallRoundMs);
  await timers.sleep(6 * DETECTION.stallRoundMs);
}
for (const socket of [sender, receiver]) socket.close();
process.stdout.write(heard.join());
