// What DescribeConfigs says beyond the golden answers of tests/golden/kafka_configs.json.

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import {
  type ConfigRow,
  ConfigSource,
  describeBroker,
  describeGroup,
  describeTopic,
} from "../../../../../src/common/config/changes/describe.ts";

function rowOf(rows: readonly ConfigRow[], name: string): ConfigRow {
  const row = rows.find((one) => one.name === name);
  assert.ok(row, `${name} is described`);
  return row;
}

Deno.test("a per-listener config is described with the config that it overrides as a synonym, and a password is hidden (KIP-226)", () => {
  const config = BrokerConfig.of({ "ssl.keystore.type": "PEM" });
  config.setOverrides(
    new Map([
      ["listener.name.tls.ssl.keystore.type", "PKCS12"],
      ["listener.name.tls.ssl.keystore.password", "hunter2"],
    ]),
  );
  const rows = describeBroker(config);
  const type = rowOf(rows, "listener.name.tls.ssl.keystore.type");
  assert.equal(type.value, "PKCS12");
  assert.deepEqual(type.synonyms.map(({ name, value, source }) => [name, value, source]), [
    ["listener.name.tls.ssl.keystore.type", "PKCS12", ConfigSource.dynamicBroker],
    ["ssl.keystore.type", "PEM", ConfigSource.staticBroker],
    ["ssl.keystore.type", "JKS", ConfigSource.default],
  ]);
  const password = rowOf(rows, "listener.name.tls.ssl.keystore.password");
  assert.ok(password.isSensitive);
  assert.equal(password.value, null);
  assert.doesNotMatch(JSON.stringify(rows), /hunter2/);
});

Deno.test("DescribeConfigs reports an unknown config as sensitive, without its value", () => {
  const config = new BrokerConfig();
  config.setOverrides(new Map([["a.plugin.password", "hunter2"]]));
  const row = rowOf(describeBroker(config), "a.plugin.password");
  assert.ok(row.isSensitive);
  assert.doesNotMatch(JSON.stringify(row), /hunter2/);
});

Deno.test("numbers beyond 2^53 are shown with all their digits, also where a topic inherits them", () => {
  const digits = "9007199254740993";
  const config = BrokerConfig.of({ "log.retention.ms": digits });
  config.setOverrides(new Map([["log.flush.interval.messages", ` +${digits}`]]));
  const broker = describeBroker(config);
  assert.equal(rowOf(broker, "log.retention.ms").value, digits);
  assert.equal(rowOf(broker, "log.flush.interval.messages").value, digits);
  const topic = describeTopic(config, new Map([["flush.ms", digits]]));
  assert.equal(rowOf(topic, "flush.ms").value, digits);
  assert.equal(rowOf(topic, "retention.ms").value, digits);
});

Deno.test("a described replication throttle rate has only its dynamic value as a synonym and no default, as in Kafka", () => {
  const name = "leader.replication.throttled.rate";
  const config = new BrokerConfig();
  config.setOverrides(new Map([[name, "5"]]));
  const { synonyms } = rowOf(describeBroker(config), name);
  assert.deepEqual(synonyms, [{ name, value: "5", source: ConfigSource.dynamicBroker }]);
});

Deno.test("DescribeConfigs lists an internal config such as internal.segment.bytes only if it is set", () => {
  const config = new BrokerConfig();
  const names = (rows: readonly ConfigRow[]) => rows.map(({ name }) => name);
  assert.ok(!names(describeTopic(config, new Map())).includes("internal.segment.bytes"));
  assert.ok(
    names(describeTopic(config, new Map([["internal.segment.bytes", "9"]]))).includes(
      "internal.segment.bytes",
    ),
  );
});

Deno.test("DescribeConfigs documentation says that a config has no effect only if Sluice ignores that config", () => {
  const rows = describeBroker(new BrokerConfig());
  assert.match(
    rowOf(rows, "remote.log.manager.thread.pool.size").documentation,
    /has no effect in Sluice yet\.$/,
  );
  assert.doesNotMatch(rowOf(rows, "log.segment.bytes").documentation, /has no effect/);
});

Deno.test("the DescribeConfigs documentation of consumer.session.timeout.ms does not say that the config has no effect", () => {
  const row = rowOf(describeGroup(new BrokerConfig(), new Map()), "consumer.session.timeout.ms");
  assert.doesNotMatch(row.documentation, /has no effect/);
});
