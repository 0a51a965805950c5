/** A controller listener that nobody has configured is no way around the logins of the clients. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { nodeId } from "../../../src/common/core/ids.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { formatDirectory } from "../../../src/engine/data_dir/format_mark.ts";
import { keepsControllerLocal } from "../../../src/node/listeners/local_controller.ts";
import { findCluster } from "../../../src/node/membership/cluster_search.ts";
import { planPorts } from "../../../src/node/plans/plan_ports.ts";
import { Node } from "../../../src/node/node.ts";
import { type Network, NetworkError } from "../../../src/common/platform/network/network.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { eventually } from "../../harness/eventually.ts";
import { testPlatform } from "../../harness/platform.ts";

type Settings = Parameters<typeof BrokerConfig.of>[0];

/** Two names of loopback that a node takes for those of machines. */
const [HERE, THERE] = ["127.1", "127.0.1"];
const PERMISSIONS = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};
const options = { sanitizeOps: false, sanitizeResources: false };

async function start(directory: string, settings: Settings, hostName = HERE) {
  const warnings: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields: object = {}) => void warnings.push(JSON.stringify(fields)),
  };
  const own = { "listeners": "PLAINTEXT://0.0.0.0:0", "http.listen": "off", "log.dirs": directory };
  const config = BrokerConfig.of({ ...own, ...settings });
  let isRegistered = () => false;
  const node: Node = await Node.start({
    platform: testPlatform(),
    config,
    logger,
    hostName,
    onParts: ({ quorum }) => isRegistered = () => quorum.image.controllers.has(nodeId(node.id)),
  });
  if (node.controllerAddress !== null) await eventually(() => assert.ok(isRegistered()));
  const { port } = node.addresses.get("PLAINTEXT")!;
  return {
    host: node.controllerAddress?.host,
    port,
    join: { "cluster.join": `${HERE}:${port}` },
    warnings,
    [Symbol.asyncDispose]: () => node.stop(),
  };
}

Deno.test("controller listener: the listener binds to loopback if the client listeners are secured and it has no authentication", async () => {
  const sasl = { listeners: "SASL_PLAINTEXT://:9092" };
  const cases: readonly (readonly [Settings, boolean])[] = [
    [sasl, true],
    [{ listeners: "SASL_SSL://10.0.0.1:9092,PLAINTEXT://127.0.0.1:9094" }, true],
    [{ "listeners": "SSL://:9092", "ssl.client.auth": "required" }, true],
    [{ listeners: "PLAINTEXT://:9092", ...PERMISSIONS }, true],
    [{ ...sasl, "listener.security.protocol.map": "CONTROLLER:SSL" }, true],
    [{ listeners: "PLAINTEXT://:9092" }, true],
    [{ listeners: "SSL://10.0.0.1:9092" }, false],
    [{ listeners: "SASL_SSL://10.0.0.1:9092,PLAINTEXT://:9094" }, false],
    [{
      "listeners": "SASL_PLAINTEXT://10.0.0.1:9092",
      "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT",
    }, false],
    [{ ...sasl, "controller.listen": "0.0.0.0:9093" }, false],
    [{ ...sasl, "controller.quorum.bootstrap.servers": "other:9093" }, false],
  ];
  const notes = { controllerPort: 0, controllers: [] };
  const first = {
    existing: null,
    isEmpty: true,
    isFormatted: false,
    clusterId: undefined,
    joining: null,
    joins: true,
    roles: ["controller"],
    controllers: [],
    notes,
  };
  for (const [settings, isLocal] of cases) {
    const place = { directory: "", platform: testPlatform(), logger: silentLogger, isContained: false };
    const config = BrokerConfig.of(settings);
    assert.equal(
      await keepsControllerLocal(first, { ...place, config, plans: planPorts(config) }),
      isLocal,
      JSON.stringify(settings),
    );
  }
});

Deno.test(
  "controller listener: a node that enables authorization can be joined only from its own machine",
  options,
  async () => {
    const directory = temporaryDirectory();
    await formatDirectory(testPlatform().disk, directory);
    {
      await using open = await start(directory, {});
      await using _core = await start(temporaryDirectory(), { ...open.join, "process.roles": "broker" });
      assert.equal(open.host, "0.0.0.0");
    }
    {
      await using node = await start(directory, PERMISSIONS);
      assert.equal(node.host, "127.0.0.1");
      assert.doesNotMatch(node.warnings.join(), /CONTROLLER/);

      const platform = testPlatform();
      const network: Network = {
        listen: () => assert.fail(),
        connect: (address, more) =>
          address.host === HERE
            ? platform.network.connect(address, more)
            : Promise.reject(new NetworkError("refused", "another machine")),
      };
      const afar = {
        ...platform,
        network,
        logger: silentLogger,
        clientId: "node",
        softwareVersion: "1",
        requestTimeoutMs: 60_000,
      };
      await assert.rejects(
        findCluster([{ host: HERE, port: node.port }], 0, afar),
        /listens only on its own machine, at 127.0.0.1:\d+; .* --controller-listen/,
      );
      await using near = await start(temporaryDirectory(), { ...PERMISSIONS, ...node.join });
      assert.equal(near.host, "127.0.0.1");
    }
    await using again = await start(directory, PERMISSIONS);
    assert.equal(again.host, "127.0.0.1");
  },
);

for (const roles of ["broker", "broker,controller"]) {
  Deno.test(
    `controller listener: once a remote ${roles} has joined, the listener stays on 0.0.0.0 with authorization enabled, and warns`,
    options,
    async () => {
      const [directory, other] = [temporaryDirectory(), temporaryDirectory()];
      await formatDirectory(testPlatform().disk, directory);
      {
        await using first = await start(directory, {});
        await using _ = await start(other, { ...first.join, "process.roles": roles }, THERE);
      }
      const both = await Promise.all([
        start(directory, PERMISSIONS),
        start(other, { ...PERMISSIONS, "process.roles": roles }, THERE),
      ]);
      await using first = both[0];
      await using _ = both[1];
      assert.equal(first.host, "0.0.0.0");
      assert.match(first.warnings.join(), /CONTROLLER/);
    },
  );
}
