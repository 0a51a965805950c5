/**
 * Which values configs take: the same odd ones for every config of topics, groups, brokers and client metrics. The
 * answers of Apache Kafka are in tests/golden/config_values.json.
 */

import type { Address } from "../../../src/common/platform/network/network.ts";
import { errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { createTopic } from "../requests.ts";
import { WireClient } from "../wire.ts";

/** For each config the values by what comes of them: NONE or an error. */
export type ConfigAnswers = Record<string, Record<string, readonly string[]>>;

/** Numbers, words and lists that are at the edge of what configs mean, or beyond it. */
export const values: readonly string[] = [
  ...["", " ", "-3", "-2", "-1", "0", "1", "2", "10", "1000", "70000", "2147483647", "2147483648"],
  ...["9223372036854775807", "9223372036854775808", " 7 ", "+7", "07", "1.5", "0.5", "1e3", "0x10", "1_000"],
  ...["true", "TRUE", " false ", "yes", "delete", "compact", "delete,compact", "delete, compact", "delete,"],
  ...["delete,delete", "none", "gzip", "GZIP", "zstd", "producer", "uncompressed", "CreateTime"],
  ...["LogAppendTime", "logappendtime", "*", "0:1", "0:1,1:2", "a:b", "text", "all"],
];

const resources = {
  topic: [2, "values"],
  group: [32, "g"],
  clientMetrics: [16, "m"],
  broker: [4, ""],
} as const;

type Names = Readonly<Record<keyof typeof resources, readonly string[]>>;

/** The configs that Kafka has and that can change while it runs, from the text of kafka_configs.json. */
export function configNames(text: string): Names {
  const { definitions } = JSON.parse(text);
  const named = (rows: readonly { readonly name: string }[]) => rows.map(({ name }) => name);
  return {
    topic: named(definitions.topic),
    group: named(definitions.group),
    clientMetrics: named(definitions.clientMetrics),
    broker: Object.keys(definitions.brokerUpdateModes),
  };
}

/** Only asks what would be taken. `names` are the configs of each kind. */
export async function askConfigValues(
  address: Address,
  names: Names,
): Promise<ConfigAnswers> {
  using client = await WireClient.connect(address);
  await createTopic(client, "values");
  const answers: ConfigAnswers = {};
  for (const kind of ["topic", "group", "clientMetrics", "broker"] as const) {
    const [resourceType, resourceName] = resources[kind];
    for (const name of names[kind]) {
      const found: Record<string, string[]> = {};
      for (const value of values) {
        const { responses } = await client.send(incrementalAlterConfigs, 1, {
          resources: [{ resourceType, resourceName, configs: [{ name, configOperation: 0, value }] }],
          validateOnly: true,
        });
        (found[errorInfo(responses[0]!.errorCode).name] ??= []).push(value);
      }
      answers[`${kind} ${name}`] = found;
    }
  }
  return answers;
}
