import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ClientConfig } from "../../../../src/common/config/client_config.ts";
import { choice, int, list, long, unitOf } from "../../../../src/common/config/definition.ts";
import { parseHumanValue } from "../../../../src/common/config/sources/human_values.ts";
import { formatProperties, parseProperties } from "../../../../src/common/config/sources/properties_file.ts";
import { editDistance, nearest } from "../../../../src/common/core/input/suggest.ts";
import { parseDuration, parseSize } from "../../../../src/common/config/units.ts";
import { formatValue, parseValue } from "../../../../src/common/config/values.ts";

Deno.test("durations such as 1.5h and sizes such as 10MiB are parsed, and text with spaces, signs or unknown units is refused", () => {
  const durations = { "500ms": 500, "5s": 5000, "10m": 600_000, "1.5h": 5_400_000, "7d": 604_800_000 };
  for (const [text, ms] of Object.entries(durations)) assert.equal(parseDuration(text), ms, text);
  const sizes = { "512B": 512, "10MiB": 10_485_760, "1GB": 1e9, "2kB": 2000, "0.5KiB": 512 };
  for (const [text, bytes] of Object.entries(sizes)) assert.equal(parseSize(text), bytes, text);
  for (const text of ["", "5", "s", "5 s", "-5s", "5S", "5sec", "1e3s", "5s5s", "0.0001ms", "9999999999w"]) {
    assert.equal(parseDuration(text), null, text);
  }
  for (const text of ["10M", "10mib", "10 MiB", "MiB", "0.1B", "0x10B", "constructorB"]) {
    assert.equal(parseSize(text), null, text);
  }
});

Deno.test("an int config accepts only an optionally signed string of digits within the 32-bit range", async () => {
  await fc.assert(fc.property(fc.string(), (text) => {
    const parsed = parseValue("x", int("", 0), text);
    assert.equal(parsed.ok, /^[+-]?\d{1,30}$/.test(text.trim()) && Math.abs(Number(text)) < 2 ** 31);
  }));
});

Deno.test("leading and trailing whitespace is trimmed from config values, as in Kafka (ConfigDef.parseType)", () => {
  const protocol = parseValue("x", choice("", "SSL", { choices: ["SSL", "PLAINTEXT"] }), "PLAINTEXT  ");
  assert.deepEqual(protocol, { ok: true, value: "PLAINTEXT" });
  const config = new ClientConfig([["ssl.truststore.password", " a b "], ["sasl.mechanism", "PLAIN\t"]]);
  assert.deepEqual([config.get("ssl.truststore.password"), config.get("sasl.mechanism")], ["a b", "PLAIN"]);
});

Deno.test("a long config value round-trips through formatting and parsing", async () => {
  await fc.assert(fc.property(fc.maxSafeInteger(), (value) => {
    const parsed = parseValue("x", long("", 0), formatValue("long", value) ?? "");
    assert.deepEqual(parsed, { ok: true, value });
  }));
});

Deno.test("duplicate elements are removed from a list config, as in Kafka (KIP-1161)", () => {
  assert.deepEqual(parseValue("x", list("", []), "compact, delete,compact"), {
    ok: true,
    value: ["compact", "delete"],
  });
});

Deno.test("Java's Long.MAX_VALUE round-trips as text", () => {
  const parsed = parseValue("x", long("", 0), "9223372036854775807");
  assert.ok(parsed.ok);
  assert.equal(formatValue("long", parsed.value), "9223372036854775807");
});

Deno.test("a config's unit is derived from its name's suffix, so 2d is 48 for log.roll.hours and invalid for num.partitions", () => {
  assert.equal(unitOf("log.roll.hours", {}), "hours");
  assert.equal(unitOf("num.partitions", {}), "none");
  assert.deepEqual(parseHumanValue("log.roll.hours", int("", 0), "2d"), { ok: true, value: 48 });
  assert.equal(parseHumanValue("num.partitions", int("", 0), "2d").ok, false);
});

Deno.test("nearest returns the name with the smallest edit distance, or null if no name is close", () => {
  assert.equal(editDistance("kitten", "sitting"), 3);
  assert.equal(editDistance("ab", "ba"), 1);
  assert.equal(nearest("num.partition", ["num.io.threads", "num.partitions"]), "num.partitions");
  assert.equal(nearest("quux", ["num.partitions"]), null);
  assert.equal(editDistance("kitten", "sitting", 3), 3, "no more than the limit");
  assert.equal(editDistance("kitten", "sitting", 4), 3);
  assert.equal(editDistance("xabc", "abxc", 3), 2);
});

Deno.test("properties files are parsed as in Java, including separators, comments, escapes and continuation lines", () => {
  const text = "! c\n a\\ b = 1 \nc:2\nd 3\ne\n\nf=x\\\n   y\ng=\\u0041\\t\\\\\nh=#no comment\na\\ b=9\n";
  assert.deepEqual(Object.fromEntries(parseProperties(text)), {
    "a b": "9",
    "c": "2",
    "d": "3",
    "e": "",
    "f": "xy",
    "g": "A\t\\",
    "h": "#no comment",
  });
});

Deno.test("properties round-trip through writing and parsing", () => {
  const settings = new Map([
    ["sasl.jaas.config", String.raw`Module required username="a\"b" password=" \\";`],
    ["ssl.key.password", " begins and ends with a blank "],
    ["ssl.truststore.certificates", "-----BEGIN\r\n\tCERTIFICATE\n"],
    ["ssl.keystore.location", "C:\\new\\users\\"],
    ["#a name: with=signs", "# = :"],
    ["empty", ""],
  ]);
  assert.deepEqual(parseProperties(formatProperties(settings)), settings);
});

Deno.test("fractional durations and sizes such as 1.1h and 4.1GB are parsed without floating-point error", () => {
  assert.equal(parseDuration("1.1h"), 3_960_000);
  assert.equal(parseSize("4.1GB"), 4_100_000_000);
  assert.equal(parseSize("1.1KiB"), 1126);
});

Deno.test("the error for a value below the minimum of a config without a maximum states only the minimum", () => {
  assert.deepEqual(parseValue("rate", long("", 1, { min: 1, orElse: -1 }), "0"), {
    ok: false,
    problem: "Invalid value 0 for configuration rate: Value must be at least 1 or equal to -1",
  });
});
