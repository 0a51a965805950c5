/** The other clients of a broker, whom nothing that one client sends may disturb. */

import assert from "node:assert/strict";
import type { Address } from "../../src/common/platform/network/network.ts";
import { batch } from "./batches.ts";
import { createTopic, freshTopic, offsetOf, produceTo } from "./requests.ts";
import { WireClient } from "./wire.ts";

/** A client that does its work all the while; fails the test if it is ever disturbed. */
export async function whileOthersWork(
  { address }: { readonly address: Address },
  attack: () => Promise<void>,
): Promise<void> {
  using client = await WireClient.connect(address);
  const topic = freshTopic("healthy");
  await createTopic(client, topic);
  let isOver = false;
  let produced = 0;
  const working = (async () => {
    while (!isOver) {
      assert.equal(await produceTo(client, { topic }, batch([`${produced}`])), produced);
      produced++;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  })();
  // It is looked at when the attack is over.
  working.catch(() => {});
  try {
    await attack();
  } finally {
    isOver = true;
    await working;
  }
  assert.equal(await offsetOf(client, { topic }, -1), produced);
}
