/** All the clients, and how the tests of a file share them. */

import assert from "node:assert/strict";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import type { ClientKind, InteropClient } from "./client.ts";
import { java } from "./java.ts";
import { kafkaJs } from "./kafkajs.ts";
import { kcat } from "./kcat.ts";
import { platformatic } from "./platformatic.ts";
import { confluent, kafkaPython } from "./python.ts";

export const clientKinds: readonly ClientKind[] = [
  kcat,
  kafkaJs,
  platformatic,
  kafkaPython,
  confluent,
  java,
];

/** One broker and one client of each installed kind for all tests of a file. */
export function sharedClients(): {
  readonly address: Address;
  get(kind: ClientKind): InteropClient;
} {
  const shared = sharedBroker();
  const clients = new Map<ClientKind, InteropClient>();
  Deno.test.beforeAll(async () => {
    const installed = clientKinds.filter(({ requirements }) => requirements.every((one) => one.isMet()));
    await Promise.all(installed.map(async (kind) => {
      const client = await kind.start(bootstrapOf(shared.address)).catch((error) => {
        throw new Error(`start ${kind.name}`, { cause: error });
      });
      clients.set(kind, client);
    }));
  });
  Deno.test.afterAll(async () => {
    await Promise.all([...clients.values()].map((client) => client[Symbol.asyncDispose]()));
  });
  return {
    get address() {
      return shared.address;
    },
    get: (kind) => clients.get(kind) ?? assert.fail(`${kind.name} is not installed`),
  };
}
