/** The reports of followers that cannot connect to a leader. */

import assert from "node:assert/strict";
import type { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { BrokenLinks } from "../../../../../src/engine/controller/brokers/broken_links.ts";
import type { NodeId } from "../../../../../src/common/core/ids.ts";
import type { MetadataImage } from "../../../../../src/common/metadata/image.ts";

Deno.test("the report of a follower ends when that follower is fenced or removed", () => {
  const [leader, follower] = [1 as NodeId, 2 as NodeId];
  const brokers = new Map([[leader, { fenced: false }], [follower, { fenced: false }]]);
  const config = { get: () => 3_000 } as unknown as BrokerConfig;
  const links = new BrokenLinks(config, () => ({ brokers }) as unknown as MetadataImage);
  for (const nowMs of [0, 2_000]) links.onHeartbeat(leader, [], nowMs);
  links.onHeartbeat(follower, [leader], 2_000);
  assert.equal(links.describe(leader), "2 to 1");
  brokers.set(follower, { fenced: true });
  assert.equal(links.involves(leader), false);
  brokers.delete(follower);
  assert.equal(links.involves(leader), false);
});
