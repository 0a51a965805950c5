/** Users' names out of certificates, as Java and Kafka 4.4 give them (tests/golden/certificates). */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Prng } from "../../../../simulator/prng.ts";
import { DecodeError, UsageError } from "../../../../../src/common/core/errors.ts";
import { subjectOf } from "../../../../../src/common/security/certificates/distinguished_name.ts";
import { NameRules } from "../../../../../src/common/security/certificates/name_rules.ts";
import golden from "../../../../golden/certificates/java_names.json" with { type: "json" };

const certificates = golden.subjects.map((one) => ({
  ...one,
  bytes: Buffer.from(one.certificate, "base64"),
}));

Deno.test("a certificate's subject name is formatted to the same string as in Java", () => {
  for (const { bytes, subject } of certificates) assert.equal(subjectOf(bytes), subject);
});

Deno.test("ssl.principal.mapping.rules give the same principals as in Kafka", () => {
  for (const { rules, subject, name, error } of golden.rules) {
    if (error === null) assert.equal(new NameRules(rules).nameOf(subject), name, rules);
    else assert.throws(() => new NameRules(rules), UsageError, rules);
  }
});

Deno.test("reading the subject of a truncated or corrupt certificate throws nothing other than a DecodeError", () => {
  const prng = new Prng(9);
  for (const { bytes } of certificates) {
    for (let round = 0; round < 300; round++) {
      const corrupt = Uint8Array.from(
        bytes.subarray(0, round % 2 === 0 ? bytes.length : prng.below(bytes.length)),
      );
      for (let hits = 0; hits < 3 && corrupt.length > 0; hits++) {
        corrupt[prng.below(corrupt.length)] = prng.below(256);
      }
      try {
        subjectOf(corrupt);
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
      }
    }
  }
});

Deno.test("mapping rules have the meaning of Java's patterns, or are refused", () => {
  for (
    const [rule, subject, name] of [
      ["CN=(\\p{Alpha}+)\\P{Alpha}.*/$1/", "CN=ann7,O=x", "ann"],
      ["CN=(\\p{Alpha}+)/$1/", "CN=p{Alpha}", null],
      ["CN=(\\p{L}+)\\,O\\=x/$1/", "CN=Jörg,O=x", "Jörg"],
      ["\\ACN=(?<user>[^\\s,]+)\\Q.*\\E\\z/${user}!/", "CN=ann.*", "ann!"],
      ["^(?i)cn=([]a-z]+)$/$1/", "CN=A]", "A]"],
    ] as const
  ) assert.equal(new NameRules(`RULE:${rule}`).nameOf(subject), name, rule);
  for (const rule of ["[a[b]]/x/", "\\p{IsGreek}/x/", "a++/x/", "\\R/x/", "(.*)/${missing}/"]) {
    assert.throws(() => new NameRules(`RULE:${rule}`), UsageError, rule);
  }
});
