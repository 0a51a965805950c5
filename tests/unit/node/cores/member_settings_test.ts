/** What the brokers of a machine have in common, and what each has for itself. */

import assert from "node:assert/strict";
import {
  firstSettings,
  otherSettings,
  Ports,
  withSettings,
} from "../../../../src/node/cores/member_settings.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";

type Settings = Parameters<typeof BrokerConfig.of>[0];

const first = { host: "kafka-1", port: 9092 };

/** The config of a broker beside the first one, as its process has it. */
function otherConfig(core: number, settings: Settings, ports = new Ports(new MemoryNetwork())): BrokerConfig {
  const config = BrokerConfig.of(settings);
  return withSettings(config, otherSettings(config, core, { ports, first }));
}

Deno.test("an additional broker on a machine gets its own ports, directories and node id, and joins the first broker's cluster", () => {
  const config = otherConfig(3, {
    "node.id": 7,
    "process.roles": "broker,controller",
    "listeners": "INSIDE://10.0.0.1:9092,OUTSIDE://:9192,CONTROLLER://10.0.0.1:9093",
    "advertised.listeners": "OUTSIDE://kafka.example:19192",
    "listener.security.protocol.map": "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "log.dirs": "/a,/b",
    "metadata.log.dir": "/c",
    "broker.rack": "r",
    "num.partitions": 12,
  });
  assert.deepEqual(config.get("listeners"), ["INSIDE://10.0.0.1:9093", "OUTSIDE://:9193"]);
  assert.deepEqual(config.get("advertised.listeners"), ["OUTSIDE://kafka.example:19193"]);
  assert.deepEqual(config.get("log.dirs"), ["/a/cores/3", "/b/cores/3"]);
  assert.equal(config.get("metadata.log.dir"), "/c/cores/3");
  assert.deepEqual(config.get("process.roles"), ["broker"]);
  assert.deepEqual(config.get("cluster.join"), ["kafka-1:9092"]);
  assert.equal(config.statics.has("node.id"), false);
  assert.deepEqual([config.get("broker.rack"), config.get("num.partitions")], ["r", 12]);
});

Deno.test("port allocation for additional brokers skips reserved and busy ports, and gives a broker the same port each time", () => {
  const network = new MemoryNetwork();
  const ports = new Ports(network);
  ports.reserve([9092, 9093]);
  network.listen({ host: "127.0.0.1", port: 9095 });
  const settings = { "listeners": "PLAINTEXT://127.0.0.1:9092" };
  const portOf = (core: number) => otherConfig(core, settings, ports).get("listeners")[0]!.split(":").at(-1);
  assert.deepEqual([2, 3, 2].map(portOf), ["9094", "9096", "9094"]);
});

Deno.test("a machine's first broker keeps its configured listeners, and reuses the port that the system assigned for port 0", () => {
  const ports = new Ports(new MemoryNetwork());
  const fixed = BrokerConfig.of({ "listeners": "PLAINTEXT://127.0.0.1:9092" });
  assert.deepEqual(firstSettings(fixed, ports), {});
  const free = BrokerConfig.of({ "listeners": "PLAINTEXT://127.0.0.1:0", "http.listen": "off" });
  assert.deepEqual(firstSettings(free, ports), {});
  ports.keep(1, { name: "PLAINTEXT", address: { host: "127.0.0.1", port: 0 } }, 4711);
  assert.deepEqual(firstSettings(free, ports), { "listeners": "PLAINTEXT://127.0.0.1:4711" });
});

Deno.test("with ephemeral=true, a machine's first broker uses the temporary directory and ignores a configured metadata.log.dir", () => {
  const ephemeral = BrokerConfig.of({ "ephemeral": true, "log.dirs": "/tmp/new" });
  // Its process reads the common configuration again.
  const common = BrokerConfig.of({ "ephemeral": true, "log.dirs": "/data", "metadata.log.dir": "/meta" });
  const own = withSettings(common, firstSettings(ephemeral, new Ports(new MemoryNetwork())));
  assert.deepEqual([own.get("log.dirs"), own.get("metadata.log.dir")], [["/tmp/new"], null]);
});
