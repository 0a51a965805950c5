/** A node in this process with the users of the permission matrix. */

import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { temporaryDirectory } from "../broker.ts";
import { startNode, type TestNode } from "../node.ts";
import { permissionsConfigs } from "../permissions_matrix.ts";

export function startMatrixNode(): Promise<TestNode> {
  const settings = Object.entries({
    ...permissionsConfigs,
    "listeners": "PLAINTEXT://127.0.0.1:0",
    "controller.listen": "127.0.0.1:0",
    "http.listen": "off",
    "log.dirs": temporaryDirectory(),
  });
  // `BrokerConfig.of` does not accept the configs of a listener.
  return startNode(
    new BrokerConfig(new Map(settings.map(([name, text]) => [name, { text, origin: "program" }]))),
  );
}
