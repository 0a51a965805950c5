/** A node with authentication and ACLs, and the user `shop`, who has permissions only on the names of its team. */

import assert from "node:assert/strict";
import { WireClient } from "../wire.ts";
import { clientOf, loginOf } from "../client.ts";
import { commands } from "../command.ts";
import { startNode } from "../node.ts";
import { Rest } from "../rest.ts";
import { QUICK_COORDINATORS } from "./secured_nodes.ts";

const SETUP = `
topics: { shop.orders: {} }
acls:
  - user: shop
    operations: [all]
    resources: ["topic:shop.*", "topic:dlq.shop.*", "group:shop.*", "transaction:shop.*"]
`;

export async function startTeam({ isTestBroker = true } = {}) {
  await using stack = new AsyncDisposableStack();
  const node = stack.use(
    await startNode({
      "listeners": "SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0",
      "inter.broker.listener.name": "SASL_PLAINTEXT",
      "http.listen": "127.0.0.1:0",
      "http.login": true,
      "cluster.first.users": "admin:admin\nshop:shop",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin;User:ANONYMOUS",
      "transaction.partition.verification.enable": false,
      ...QUICK_COORDINATORS,
      "test.controls.enable": isTestBroker,
    }),
  );
  const as = (user: string) => commands(node, { flags: ["--user", user], env: { SLUICE_PASSWORD: user } });
  await as("admin").succeed("apply -", SETUP);
  const client = stack.use(clientOf([node.address], { login: loginOf("shop") }));
  const operatorAddress = [...node.node.addresses.values()][1]!;
  const cluster = stack.use(clientOf([operatorAddress]));
  const wire = stack.use(await WireClient.connect(operatorAddress));
  const resources = stack.move();
  return {
    node,
    log: node.log,
    admin: as("admin"),
    team: as("shop"),
    /** The team's Kafka client and HTTP client. */
    client,
    rest: new Rest(node.node.httpAddress!, "shop:shop"),
    /** The clients of a super user. */
    operator: { cluster, wire, admin: new Rest(node.node.httpAddress!, "admin:admin") },
    httpUrl: `http://127.0.0.1:${node.node.httpAddress!.port}`,
    /** Asserts that the node logs no denial while `work` runs. */
    async withoutDenials(work: () => Promise<unknown>): Promise<void> {
      const from = node.log.length;
      await work();
      assert.deepEqual(
        node.log.slice(from).filter((line) => line.includes("denied an unauthorized request")),
        [],
      );
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

export type Team = Awaited<ReturnType<typeof startTeam>>;
