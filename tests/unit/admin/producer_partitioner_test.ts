import assert from "node:assert/strict";
import { inferPartitioner } from "../../../src/admin/records/producer_partitioner.ts";
import { fitted } from "../../../src/client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/core/bytes/bytes.ts";
import { Prng } from "../../../src/core/prng.ts";

function placedBy(name: PartitionerName, count: number, size: number) {
  return Array.from({ length: size }, (_, n) => {
    const key = encodeUtf8(`${name}-${count}-${n}`);
    return { key, partition: PARTITIONERS[name](key, count) };
  });
}

const UNKNOWN = { names: [], doubt: "unproven", isAmbiguous: true };

Deno.test("keys of earlier partition counts show the partitioner, although it no longer finds them", () => {
  for (const name of PARTITIONER_NAMES) {
    for (const counts of [[2, 3], [3, 6], [1, 4], [3, 4, 5, 6], [6, 48, 5000], [1000, 4000]]) {
      const keys = counts.flatMap((count) => placedBy(name, count, 100));
      const count = counts.at(-1)!;
      assert.deepEqual(inferPartitioner(keys, count), { names: [name], doubt: null }, `${name} ${counts}`);
      assert.deepEqual(fitted(keys, count).hashes, []);
    }
  }
});

Deno.test("keys of a former single partition, or of two partitioners, show no partitioner", () => {
  assert.deepEqual(inferPartitioner(placedBy("sarama", 1, 100), 4), UNKNOWN);
  assert.deepEqual(
    inferPartitioner([...placedBy("java", 3, 100), ...placedBy("sarama", 6, 100)], 6),
    UNKNOWN,
  );
});

Deno.test("a few keys are no proof while another partitioner may have placed them", () => {
  const inFirst = placedBy("sarama", 9, 20).filter(({ partition }) => partition === 0);
  assert.deepEqual(inferPartitioner(inFirst, 9), { ...UNKNOWN, names: ["sarama"] });
});

Deno.test("the default needs no proof only while every record is where it would put it", () => {
  const placed = placedBy("java", 6, 1);
  assert.equal(inferPartitioner(placed, 6).doubt, null);
  const elsewhere = placed.map(({ key, partition }) => ({ key, partition: (partition + 1) % 6 }));
  assert.equal(inferPartitioner([...placed, ...elsewhere], 6).doubt, "unproven");
});

Deno.test("a small sample of a grown topic selects its partitioner or none, unless another one finds all its keys", () => {
  const prng = new Prng(1);
  let identified = 0;
  for (let run = 0; run < 2000; run++) {
    const [name, earlier] = [prng.pick(PARTITIONER_NAMES), 1 + prng.below(8)];
    const count = earlier + 1 + prng.below(8);
    const keys = Array.from({ length: 1 + prng.below(20) }, (_, n) => {
      const key = encodeUtf8(`${run}-${n}`);
      return { key, partition: PARTITIONERS[name](key, earlier) };
    });
    const { names } = inferPartitioner(keys, count);
    // Such a sample cannot be told from that of a topic that has not grown.
    if (names.length === 0 || fitted(keys, count).hashes.length > 0) continue;
    assert.deepEqual(names, [name], `run ${run}`);
    identified++;
  }
  assert(identified > 500, `${identified}`);
});

Deno.test("no earlier partition count silently explains the keys of a custom partitioner", () => {
  const prng = new Prng(1);
  for (let run = 0; run < 500; run++) {
    const [used, size] = [2 + prng.below(15), 20 + prng.below(60)];
    const keys = Array.from({ length: size }, (_, n) => ({
      key: encodeUtf8(`${run}-${n}`),
      partition: prng.below(used),
    }));
    assert.equal(inferPartitioner(keys, used + prng.pick([0, 1, 10, 300])).doubt, "unproven", `run ${run}`);
  }
});
