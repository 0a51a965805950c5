/** Subscriptions to client metrics (KIP-714): a Kafka that is started on the directory refuses what it would not take. */

import assert from "node:assert/strict";
import { validateClientMetricsSettings } from "../../../../src/common/config/changes/alter.ts";

const problemOf = (name: string, text: string) => validateClientMetricsSettings(new Map([[name, text]]));

Deno.test("client metrics: match patterns, intervals and metric prefixes that are valid in Kafka pass validation", () => {
  const fine = [
    ...["", "client_id=app-.*", "client_id = my\\-app[0-9]++, client_software_name=(?i)apache.*"],
    ...["client_source_address=10\\.0\\..*,client_source_port=\\d{4}", "client_id=\\Qa+b\\E\\p{Alpha}"],
  ];
  for (const match of fine) assert.equal(problemOf("match", match), null, match);
  for (const interval of ["100", "3600000"]) assert.equal(problemOf("interval.ms", interval), null);
  for (const metrics of ["", "*", "org.apache.kafka.producer.,org.apache.kafka.consumer."]) {
    assert.equal(problemOf("metrics", metrics), null, metrics);
  }
  // Elements that are there twice are taken once (KIP-1161).
  assert.equal(problemOf("metrics", "a,a"), null);
  assert.equal(problemOf("match", "client_id=a,client_id=a"), null);
});

Deno.test("client metrics: malformed match patterns and out-of-range intervals fail validation, as in Kafka", () => {
  const wrong = [
    "client_id",
    "client=a",
    "client_id=",
    "client_id=a=b",
    "client_id=(",
    "client_id=[a",
    "client_id=*a",
  ];
  for (const match of [...wrong, "client_id=a{", "client_id=\\y"]) {
    assert.equal(problemOf("match", match), `Illegal client matching pattern: ${match}`);
  }
  for (const interval of ["99", "0", "-1", "3600001", "soon"]) {
    assert.notEqual(problemOf("interval.ms", interval), null);
  }
});
