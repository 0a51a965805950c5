/** What waits for the metadata of a broker. */

import assert from "node:assert/strict";
import { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import { currentPlatform } from "../../../../../src/common/platform/adapters/current.ts";

Deno.test("whenCaughtUp resolves without waiting for metadata records that are committed after the call", async () => {
  const { timers } = await currentPlatform();
  const metadata = new MetadataCache("cluster", timers);
  const before = Promise.withResolvers<void>();
  metadata.expect(before.promise);
  const caughtUp = metadata.whenCaughtUp().then(() => "caught up");
  metadata.expect(new Promise(() => {}));
  before.resolve();
  assert.equal(await Promise.race([caughtUp, timers.sleep(1_000)]), "caught up");
});
