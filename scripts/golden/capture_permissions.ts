import { apiVersions } from "../../src/common/protocol/messages/18_api_versions.ts";
import { askAll, permissionsConfigs } from "../../tests/harness/permissions_matrix.ts";
import { WireClient } from "../../tests/harness/wire.ts";
import type { JavaTools } from "./java.ts";
import { startRealKafka } from "./real_kafka.ts";

/** Records who may ask what of a real broker with its StandardAuthorizer. */
export async function capturePermissions(tools: JavaTools, goldenDir: string): Promise<void> {
  const properties = {
    ...permissionsConfigs,
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
  };
  const kafka = await startRealKafka(tools, { name: "rights", properties });
  try {
    const broker = { host: "127.0.0.1", port: kafka.port };
    const controller = { host: "127.0.0.1", port: kafka.controllerPort };
    const versions = await Promise.all([broker, controller].map(servedVersions));
    const answers = await askAll({
      broker,
      controller,
      maxVersion: (key, onController) => versions[Number(onController)]!.get(key) ?? null,
    });
    await Deno.writeTextFile(`${goldenDir}/rights.json`, text(answers));
  } finally {
    await kafka.stop();
  }
}

async function servedVersions(address: { readonly host: string; readonly port: number }) {
  using client = await WireClient.connect(address);
  const software = { clientSoftwareName: "capture", clientSoftwareVersion: "1" };
  const { apiKeys } = await client.send(apiVersions, 3, software);
  return new Map(apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]));
}

/** One line for each answer, so that a change is seen. */
function text(answers: Awaited<ReturnType<typeof askAll>>): string {
  const cases = Object.entries(answers).map(([name, ranges]) => {
    const lines = ranges.map(({ versions, answers }) => {
      const got = Object.entries(answers).map(([answer, who]) =>
        `    ${JSON.stringify(answer)}: ${JSON.stringify(who)}`
      );
      return `  { "versions": "${versions}", "answers": {\n${got.join(",\n")}\n  } }`;
    });
    return `${JSON.stringify(name)}: [\n${lines.join(",\n")}\n]`;
  });
  return `{\n${cases.join(",\n")}\n}\n`;
}
