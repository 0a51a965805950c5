import assert from "node:assert/strict";
import { UsageError } from "../../../../../src/common/core/errors.ts";
import { parseJaas } from "../../../../../src/common/security/sasl/jaas.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

Deno.test("a JAAS line with comments, quotes and escapes parses to the same module and options as in Java", () => {
  const entry = parseJaas(
    `${plain} required // the broker's own\n username="ad\\"min" /* and */ password='a=b;c\\u'\n user_al-ice=s3cret;`,
    "c",
  );
  assert.equal(entry.module, "PlainLoginModule");
  assert.deepEqual(
    [...entry.options],
    [["username", 'ad"min'], ["password", "a=b;cu"], ["user_al-ice", "s3cret"]],
  );
});

const wrong: readonly [string, RegExp][] = [
  ["", /the login module is missing/],
  [`${plain} username="hunter2";`, /not followed by one of required/],
  [`${plain} required username="hunter2"`, /the final semicolon/],
  [`${plain} required username="hunter2;`, /a quote is not closed/],
  [`${plain} required username "hunter2";`, /option 1 has no name or no value/],
  [`${plain} required password="hunter2"; ${plain} required;`, /unexpected text after the first semicolon/],
];

for (const [text, complaint] of wrong) {
  Deno.test(`an invalid JAAS line is refused without showing its passwords: ${complaint.source}`, () => {
    assert.throws(() => parseJaas(text, "sasl.jaas.config"), (error: unknown) => {
      assert.ok(error instanceof UsageError);
      assert.match(error.message, complaint);
      assert.match(error.message, /^sasl\.jaas\.config: /);
      assert.doesNotMatch(error.message, /hunter2/);
      return true;
    });
  });
}
