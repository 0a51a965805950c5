/** Limits for the connections of single hosts, which Kafka's users name as they like. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { IpLimits } from "../../../../src/node/listeners/connection_limits.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { admissionOf } from "../../../../src/engine/server/server.ts";
import { until } from "../../../harness/eventually.ts";

Deno.test("max.connections.per.ip.overrides: a host is limited by its name, and by its address however it is written", async () => {
  const addresses: Readonly<Record<string, string>> = { "db.example": "10.0.0.7" };
  const platform = { ...denoPlatform(), lookUp: (name: string) => Promise.resolve(addresses[name] ?? null) };
  const limits = new IpLimits(platform, silentLogger);
  const text = "db.example:2, nowhere.example:9, 0:0:0:0:0:0:0:1:1, localhost:3";
  await until(() => limits.in(text).size === 3, "the address");
  const isWelcome = (ip: string, fromIp: number) => {
    const all = { maxConnections: 100, maxConnectionsPerIp: 0, perIpOverrides: limits.in(text) };
    return admissionOf(all, { ip, fromIp, listener: "IN", overListener: 1, count: 1 }).kind === "any";
  };
  assert.deepEqual([2, 3].map((count) => isWelcome("10.0.0.7", count)), [true, false]);
  assert.deepEqual([1, 2].map((count) => isWelcome("::1", count)), [true, false]);
  assert.deepEqual([3, 4].map((count) => isWelcome("127.0.0.1", count)), [true, false]);
  assert.equal(isWelcome("10.0.0.8", 1), false);
});
