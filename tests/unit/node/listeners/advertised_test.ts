import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { derivedHosts, endpointOf } from "../../../../src/node/listeners/advertised.ts";
import { configuredListeners, controllerListener } from "../../../../src/node/listeners/listeners.ts";

/** The advertised hosts of the broker's listeners, and then that of the controller. */
function hostsOf(settings: Record<string, string>, { isLocal = false } = {}): string {
  const config = BrokerConfig.of({ listeners: "IN://:1", ...settings });
  const hosts = { machine: "machine", derived: derivedHosts(config) };
  return [...configuredListeners(config, "broker"), controllerListener(config, 0, { isLocal })]
    .map((one) => endpointOf(one, { host: "192.0.2.1", port: 1 }, hosts).host).join(" ");
}

Deno.test("listeners between nodes advertise a host that the user gave, and otherwise the machine's name", () => {
  const advertised = { "advertised.listeners": "IN://a:1" };
  const voters = { "controller.quorum.voters": "1@v:2,2@w:2" };
  assert.equal(hostsOf({}), "machine machine");
  assert.equal(hostsOf(advertised), "a a");
  assert.equal(hostsOf(advertised, { isLocal: true }), "a 127.0.0.1");
  assert.equal(hostsOf({ ...advertised, "controller.listen": "c:2" }), "a c");
  assert.equal(hostsOf({ ...advertised, listeners: "IN://:1,OUT://:3,CONTROLLER://[::]:2" }), "a machine a");
  assert.equal(hostsOf({ "advertised.listeners": "IN://localhost:1" }), "localhost machine");
  assert.equal(hostsOf({ listeners: "IN://b:1", "controller.listen": ":2" }), "b b");
  assert.equal(hostsOf(voters), "v v");
  assert.equal(hostsOf({ ...voters, ...advertised, listeners: "IN://:1,CONTROLLER://:2" }), "a v");
  const bound = { ...advertised, listeners: "IN://10.0.0.1:1" };
  assert.equal(hostsOf(bound), "a 10.0.0.1");
  assert.equal(hostsOf({ ...bound, "listener.security.protocol.map": "IN:SSL,CONTROLLER:SSL" }), "a a");
});
