/** Records with a new key go where records with the same key are in topics that others write. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { type TolerantRun, tolerantRun } from "./tolerant_run.ts";

/** What chooses the partitions of the records of repartition topics. */
function choices({ records }: TolerantRun): string[] {
  return records.filter(({ topic }) => topic.endsWith("-repartition"))
    .map(({ key, partitionKey = key }) => partitionKey!.toHex());
}

const sales = () => stream<{ readonly product: string; readonly number: number }>("sales");
const sale = { product: "tea", number: 7 };
const tea = encodeUtf8("tea").toHex();

Deno.test("a rekeyed record is partitioned with the key serde of the table that it is joined with", async () => {
  const byText = await tolerantRun(() => {
    sales().selectKey(({ product }) => product).join(table<number>("prices"), () => 1).to("out");
  });
  await byText.give("sales", "1", sale);
  assert.deepEqual(choices(byText), [tea]);

  const byNumber = await tolerantRun(() => {
    const prices = table("prices", { key: "int", value: "json" });
    sales().selectKey(({ number }) => number).join(prices, () => 1).to("out");
  });
  await byNumber.give("sales", "1", sale);
  assert.deepEqual(choices(byNumber), ["00000007"]);
});

Deno.test("a rekeyed record is partitioned with the key serde of the other stream that it is joined with", async () => {
  for (const isLeft of [true, false]) {
    const run = await tolerantRun(() => {
      const others = stream("others", { key: "int", value: "json" });
      const rekeyed = sales().selectKey(({ number }) => number);
      if (isLeft) rekeyed.join(others, () => 1, { within: 5 });
      else others.join(rekeyed, () => 1, { within: 5 });
    });
    await run.give("sales", "1", sale);
    assert.deepEqual(choices(run), ["00000007"]);
  }
});

Deno.test("groupBy and repartition() partition a string key by the same bytes, so their records are co-partitioned", async () => {
  const run = await tolerantRun(() => {
    sales().groupBy(({ product }) => product).count();
    table<typeof sale>("stock").groupBy(({ product }) => [product, 1]).count();
    sales().selectKey(({ product }) => product).repartition().to("out");
  });
  await run.give("sales", "1", sale);
  await run.give("stock", "1", sale);
  assert.deepEqual(choices(run), [tea, tea, tea]);
});
