// The wording is that of Apache Kafka 4.4, whose LogConfig.validate and DynamicBrokerConfig.validateConfigs were asked.

import assert from "node:assert/strict";
import {
  AlterOperation,
  applyChanges,
  validateBrokerSettings,
  validateGroupSettings,
  validateTopicSettings,
} from "../../../../../src/common/config/changes/alter.ts";

const topic = (settings: Record<string, string | null>) =>
  validateTopicSettings(new Map(Object.entries(settings)));
const broker = (settings: Record<string, string>, scope: "broker" | "cluster" = "broker") =>
  validateBrokerSettings(new Map(Object.entries(settings)), scope);

Deno.test("invalid topic configs are refused with Kafka's messages", () => {
  assert.equal(topic({ "foo.bar": "1" }), "Unknown topic config name: foo.bar");
  assert.equal(
    topic({ "retention.ms": "abc" }),
    "Invalid value abc for configuration retention.ms: Not a number of type LONG",
  );
  assert.equal(
    topic({ "retention.ms": "-5" }),
    "Invalid value -5 for configuration retention.ms: Value must be at least -1",
  );
  assert.equal(
    topic({ "segment.bytes": "99999999999" }),
    "Invalid value 99999999999 for configuration segment.bytes: Not a number of type INT",
  );
  assert.equal(
    topic({ "compression.type": "foo" }),
    "Invalid value foo for configuration compression.type: " +
      "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer",
  );
  assert.equal(
    topic({ "cleanup.policy": "foo" }),
    "Invalid value foo for configuration cleanup.policy: String must be one of: compact, delete",
  );
  assert.equal(
    topic({ "preallocate": "maybe" }),
    "Invalid value maybe for configuration preallocate: Expected value to be either true or false",
  );
  assert.equal(
    topic({ "compression.gzip.level": "12" }),
    "Invalid value 12 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1",
  );
  assert.equal(
    topic({ "compression.lz4.level": "99" }),
    "Invalid value 99 for configuration compression.lz4.level: Value must be no more than 17",
  );
  assert.equal(
    topic({ "min.compaction.lag.ms": "100", "max.compaction.lag.ms": "50" }),
    "conflict topic config setting min.compaction.lag.ms (100) > max.compaction.lag.ms (50)",
  );
  assert.equal(topic({ "retention.ms": null }), "Null value not supported for topic configs: retention.ms");
});

Deno.test("topic config values sent over the protocol are refused if they have units such as 7d or 10MiB", () => {
  assert.match(topic({ "retention.ms": "7d" }) ?? "", /Not a number of type LONG/);
  assert.match(topic({ "segment.bytes": "10MiB" }) ?? "", /Not a number of type INT/);
});

Deno.test("topic config validation follows Kafka for whitespace, letter case, throttled replica lists and the int64 range", () => {
  assert.equal(
    topic({ "cleanup.policy": "compact, delete", "retention.ms": " 5 ", "preallocate": "TRUE" }),
    null,
  );
  assert.equal(topic({ "cleanup.policy": "" }), null);
  assert.equal(topic({ "leader.replication.throttled.replicas": "*" }), null);
  assert.equal(topic({ "leader.replication.throttled.replicas": "0:1,1:2" }), null);
  assert.notEqual(topic({ "leader.replication.throttled.replicas": "none" }), null);
  assert.equal(topic({ "flush.ms": "9223372036854775807" }), null);
  assert.notEqual(topic({ "flush.ms": "9223372036854775808" }), null);
});

Deno.test("broker configs that cannot change at runtime are refused (KIP-226)", () => {
  assert.equal(broker({ "node.id": "4" }), "Cannot update these configs dynamically: [node.id]");
  assert.equal(
    broker({ "ssl.keystore.location": "/k" }),
    "These security configs can be dynamically updated only per-listener using the listener prefix: " +
      "[ssl.keystore.location]",
  );
  assert.equal(
    broker({ "listeners": "A://:1" }, "cluster"),
    "Cannot update these configs at default cluster level, broker id must be specified: [listeners]",
  );
  assert.equal(
    broker({ "log.segment.bytes": "2" }),
    "Invalid value 2 for configuration log.segment.bytes: Value must be at least 1048576",
  );
  assert.equal(broker({ "listener.name.internal.ssl.keystore.location": "/k" }), null);
  assert.equal(broker({ "max.connections": "5" }, "cluster"), null);
  assert.equal(broker({ "listener.name.internal.max.connections": "5" }, "cluster"), null);
  assert.match(
    broker({ "listener.name.internal.sasl.enabled.mechanisms": "PLAIN" }, "cluster") ?? "",
    /^Cannot update these configs at default cluster level/,
  );
  assert.equal(broker({ "a.plugin.setting": "x" }), null);
});

Deno.test("group configs are validated against the broker's bounds, such as group.consumer.max.session.timeout.ms", () => {
  const bounds: Readonly<Record<string, number>> = {
    "group.consumer.max.session.timeout.ms": 60_000,
    "group.streams.max.standby.replicas": 2,
  };
  const problem = (name: string, value: string) =>
    validateGroupSettings(new Map([[name, value]]), (bound) => bounds[bound] ?? null) ?? "";
  assert.equal(problem("consumer.session.timeout.ms", "50000"), "");
  assert.match(problem("consumer.session.timeout.ms", "60001"), /less than or equal to group\.consumer\.max/);
  assert.equal(problem("streams.num.standby.replicas", "2"), "");
  assert.match(problem("streams.num.standby.replicas", "3"), /less than or equal to group\.streams\.max/);
  assert.match(problem("retention.ms", "1"), /Unknown group config name/);
});

Deno.test("a group's session timeout must be longer than its heartbeat interval", () => {
  const brokers: Readonly<Record<string, number>> = {
    "group.consumer.session.timeout.ms": 45_000,
    "group.consumer.heartbeat.interval.ms": 5000,
    "group.share.session.timeout.ms": 45_000,
    "group.share.heartbeat.interval.ms": 5000,
  };
  const problem = (settings: Record<string, string>) =>
    validateGroupSettings(new Map(Object.entries(settings)), (name) => brokers[name] ?? null);
  const refused = "consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms";
  const both = (session: string, heartbeat: string) =>
    problem({ "consumer.session.timeout.ms": session, "consumer.heartbeat.interval.ms": heartbeat });
  assert.equal(both("7000", "7000"), refused);
  assert.equal(both("7001", "7000"), null);
  assert.equal(problem({ "consumer.session.timeout.ms": "5000" }), refused);
  assert.equal(problem({ "consumer.heartbeat.interval.ms": "45000" }), refused);
  assert.match(problem({ "share.session.timeout.ms": "4000" }) ?? "", /^share\.session\.timeout\.ms must be/);
});

Deno.test("incremental config changes apply the SET, DELETE, APPEND and SUBTRACT operations (KIP-339)", () => {
  const change = (name: string, operation: number, value: string | null) => ({ name, operation, value });
  const result = applyChanges("topic", new Map([["retention.ms", "5"], ["segment.ms", "6"]]), [
    change("retention.ms", AlterOperation.set, "7"),
    change("segment.ms", AlterOperation.delete, null),
    change("cleanup.policy", AlterOperation.append, "compact,delete"),
  ]);
  assert.ok(result.ok);
  assert.deepEqual(Object.fromEntries(result.settings), {
    "retention.ms": "7",
    "cleanup.policy": "delete,compact",
  });
  const less = applyChanges("topic", result.settings, [
    change("cleanup.policy", AlterOperation.subtract, "delete"),
  ]);
  assert.ok(less.ok);
  assert.equal(less.settings.get("cleanup.policy"), "compact");
});

Deno.test("APPEND takes trailing commas for no elements, as Kafka does", () => {
  for (const value of ["compact,", "compact,,"]) {
    const change = { name: "cleanup.policy", operation: AlterOperation.append, value };
    const result = applyChanges("topic", new Map(), [change]);
    assert.equal(result.ok && result.settings.get("cleanup.policy"), "delete,compact");
  }
});

Deno.test("APPEND and SUBTRACT handle lists of 200,000 elements, and APPEND adds no element that is already present", () => {
  const name = "leader.replication.throttled.replicas";
  const replicas = Array.from({ length: 200_000 }, (_, index) => `${index}:1`);
  const altered = (before: readonly string[], operation: number, value: readonly string[]) => {
    const change = { name, operation, value: value.join(",") };
    const after = applyChanges("topic", new Map([[name, before.join(",")]]), [change]);
    return after.ok ? after.settings.get(name) : after.problem;
  };
  assert.equal(
    altered(["x:1", "x:1"], AlterOperation.append, [...replicas, "x:1", "0:1"]),
    ["x:1", "x:1", ...replicas].join(","),
  );
  assert.equal(altered([...replicas, "x:1"], AlterOperation.subtract, replicas), "x:1");
});

Deno.test("appending to a config that is not a list is refused with Kafka's message", () => {
  const result = applyChanges("topic", new Map(), [
    { name: "retention.ms", operation: AlterOperation.append, value: "1" },
  ]);
  assert.deepEqual(result, {
    ok: false,
    problem: "Can't APPEND to key retention.ms because its type is not LIST.",
  });
  assert.equal(applyChanges("topic", new Map(), [{ name: "a", operation: 9, value: "" }]).ok, false);
  assert.equal(applyChanges("topic", new Map(), [{ name: "a", operation: 0, value: null }]).ok, false);
});
