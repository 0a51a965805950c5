import assert from "node:assert/strict";
import { OwnClients } from "../../../src/node/own_clients.ts";

Deno.test("the clients of a controller-only node bootstrap from the inter-broker listener", () => {
  const host = "127.0.0.1";
  const endpoints = [{ name: "EXTERNAL", host, port: 1 }, { name: "INTERNAL", host, port: 2 }];
  const context = {
    config: new Map([["inter.broker.listener.name", "INTERNAL"]]),
    image: () => ({ brokers: new Map([[1, { id: 1, fenced: false, endpoints }]]) }),
    platform: {},
    towards: {},
    logins: {},
  };
  assert.deepEqual(new OwnClients(context as never).options("test").bootstrap, [{ host, port: 2 }]);
});
