/** Where clients of this process reach the other brokers. */

import assert from "node:assert/strict";
import { brokerAddress } from "../../../../src/engine/broker/broker_address.ts";
import { MetadataCache } from "../../../../src/engine/broker/metadata/metadata_cache.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import type { BrokerImage } from "../../../../src/common/metadata/image.ts";
import type { RequestContext } from "../../../../src/engine/server/handlers.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("an in-memory client reaches other brokers on inter.broker.listener.name, in any letter case", () => {
  const metadata = new MetadataCache("cluster", new ManualTime());
  const endpoints = [
    { name: "CLIENTS", host: "public", port: 1, securityProtocol: 1 },
    { name: "BROKERS", host: "private", port: 2, securityProtocol: 0 },
  ];
  const other = { id: nodeId(2), endpoints } as unknown as BrokerImage;
  metadata.publish({ ...metadata.image, brokers: new Map([[other.id, other]]) });
  const config = BrokerConfig.of({ "inter.broker.listener.name": "brokers" });
  const broker = { nodeId: nodeId(1), metadata, config, advertised: new Map() };
  const connection = { listener: "MEMORY", local: { host: "memory", port: 0 } };
  const { host } = brokerAddress(broker, other.id, { connection } as unknown as RequestContext);
  assert.equal(host, "private");
});
