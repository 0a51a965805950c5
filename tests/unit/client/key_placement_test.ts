/** The rule by which a sample of keys selects a partitioner. */

import assert from "node:assert/strict";
import { fitted, provenPartitioner } from "../../../src/client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";

function placedBy(name: PartitionerName, count: number, size: number, prefix = "k") {
  return Array.from({ length: size }, (_, n) => {
    const key = encodeUtf8(`${prefix}-${n}`);
    return { key, partition: PARTITIONERS[name](key, count) };
  });
}

const provenBy = (...sample: Parameters<typeof fitted>) => provenPartitioner(fitted(...sample));

Deno.test("a sample proves a partitioner only if chance is below 1 in 1,000, and a repeated key counts once", () => {
  for (const name of PARTITIONER_NAMES) {
    const six = placedBy(name, 3, 6);
    assert.equal(provenBy([...six, ...six], 3), null);
    assert.equal(provenBy(placedBy(name, 3, 7), 3), name);
  }
});

Deno.test("a single key in another partition rules a partitioner out, unless the config states it", () => {
  const keys = placedBy("librdkafka", 3, 200);
  const stray = { key: keys[0]!.key, partition: (keys[0]!.partition + 1) % 3 };
  assert.equal(provenBy([...keys, stray], 3), null);
  assert.equal(provenBy([...keys, stray], 3, "librdkafka"), "librdkafka");
});

Deno.test("the few keys of a grown Java topic never select another partitioner", () => {
  for (let run = 0; run < 500; run++) {
    assert.equal(provenBy(placedBy("java", 1 + run % 2, 1 + run % 6, `${run}`), 3), null);
  }
});
