/** The JAAS file of KAFKA_OPTS, as compose files for Kafka's images have it. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { loadConfig } from "../../../../../src/common/config/sources/load.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";
const LISTENERS = [
  ["listeners", "IN://:1,OUT://:2,OPEN://:3"],
  ["listener.security.protocol.map", "IN:SASL_PLAINTEXT,OUT:SASL_SSL,OPEN:PLAINTEXT"],
] as const;

async function load(file: Uint8Array | string, flags: readonly (readonly [string, string])[] = LISTENERS) {
  const { config, warnings, others } = await loadConfig({
    flags,
    environment: { KAFKA_OPTS: "-Xmx1G -Djava.security.auth.login.config=/etc/logins.conf -Dx=y" },
    readFile(path) {
      assert.equal(path, "/etc/logins.conf");
      return Buffer.from(file);
    },
  });
  const logins = [...config.statics].filter(([name]) => name.endsWith(".sasl.jaas.config"))
    .map(([name, { text }]) => `${name.split(".").slice(2, 4).join(" ")}: ${text}`);
  return { logins, warnings, problem: others.jaasFile?.problem };
}

Deno.test("each SASL listener uses its own JAAS section or else KafkaServer, unless its sasl.jaas.config is set", async () => {
  const text = `// {\r\nKafkaServer { ${PLAIN} user_a="}//;"; /* ; */ ${SCRAM}; };\r
    out.KafkaServer { ${PLAIN} user_b="b"; };\r\nClient { other.Module required; };`;
  const flags = [...LISTENERS, ["listener.name.in.scram-sha-512.sasl.jaas.config", "own;"] as const];
  for (const file of [text, Buffer.from(`\ufeff${text}`, "utf16le")]) {
    assert.deepEqual(await load(file, flags), {
      logins: [
        "in scram-sha-512: own;",
        `in plain: ${PLAIN} user_a="}//;";`,
        `in scram-sha-256: ${SCRAM};`,
        `out plain: ${PLAIN} user_b="b";`,
      ],
      warnings: [],
      problem: null,
    });
  }
});

Deno.test("a malformed JAAS file gives no credentials, and a reason that contains no password", async () => {
  for (
    const [text, reason] of [
      [`KafkaServer { ${PLAIN} user_a="secret" };`, 'unexpected "}" in section number 1'],
      [`KafkaServer { ${PLAIN} user_a="secret";`, "the last JAAS section is not closed"],
      [
        `KafkaServer { ${PLAIN} user_a="secret"; ${PLAIN}; };`,
        "a section has PlainLoginModule twice; merge the two entries",
      ],
    ] as const
  ) assert.deepEqual(await load(text), { logins: [], warnings: [], problem: reason });
  assert.match((await load("", [])).warnings[0]!, /logins\.conf, because no listener uses SASL/);
});
