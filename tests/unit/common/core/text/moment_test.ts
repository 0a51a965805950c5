import assert from "node:assert/strict";
import { MOMENT_PATTERN, parseMoment } from "../../../../../src/common/core/text/moment.ts";

const iso = (text: string) => {
  const ms = parseMoment(text);
  return ms === null ? null : new Date(ms).toISOString();
};

Deno.test("a date without a time is parsed as midnight, and a time without a zone is parsed as UTC", () => {
  const midnight = "2026-01-31T00:00:00.000Z";
  for (const text of ["2026-01-31", "2026-01-31 00:00", "2026-01-31T00:00:00", "2026-01-31T01:00+01:00"]) {
    assert.equal(iso(text), midnight, text);
  }
  assert.equal(iso("2026-01-31T12:34:56.789+0530"), "2026-01-31T07:04:56.789Z");
  assert.equal(iso("2024-02-29T23:59:59.999999999Z"), "2024-02-29T23:59:59.999Z");
});

Deno.test("times with the suffixes UTC, GMT, UTC+01 and +0000 UTC are parsed, and CET is refused", () => {
  for (const time of ["10:00 UTC", "10:00:00 GMT", "11:00 UTC+01", "10:00:00 +0000 UTC"]) {
    assert.equal(iso(`2026-01-31 ${time}`), "2026-01-31T10:00:00.000Z", time);
    assert.match(`2026-01-31 ${time}`, new RegExp(`^${MOMENT_PATTERN}$`));
  }
  assert.equal(iso("2026-01-31 10:00 CET"), null);
});

Deno.test("a nonexistent date or time is refused", () => {
  const wrong = [
    "2026-02-30",
    "2025-02-29",
    "2026-13-01",
    "2026-00-10",
    "2026-01-31T24:00",
    "2026-01-31T10:60",
    "",
  ];
  for (
    const text of [...wrong, "order 66", "66", "2026", "2026-1-31", "2026-01-31T10:00+25:00", "31.01.2026"]
  ) {
    assert.equal(parseMoment(text), null, text);
  }
});

Deno.test("the JSON Schema pattern for timestamps matches the date and date-time forms that the parser accepts", () => {
  const pattern = new RegExp(`^${MOMENT_PATTERN}$`);
  for (const text of ["2026-01-31", "2026-01-31 10:00", "2026-01-31T10:00:00.5Z", "2026-01-31T10:00+01"]) {
    assert.match(text, pattern);
    assert.notEqual(parseMoment(text), null, text);
  }
});
