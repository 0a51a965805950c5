/** Monitors that ask at the same time cost one page, and none of them gets an old one. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { SharedPages } from "../../../../../src/tools/http/metrics/shared_pages.ts";

const decoder = new TextDecoder();
const textOf = async (page: ReturnType<SharedPages["next"]>) =>
  (await page).map((piece) => decoder.decode(piece)).join("");

Deno.test("scrapes that arrive while a metrics page is being generated share one new page with fresh values", async () => {
  let records = 1;
  let pages = 0;
  const begun = Promise.withResolvers<void>();
  const goOn = Promise.withResolvers<void>();
  const shared = new SharedPages(async () => {
    pages++;
    const text = `records ${records}`;
    begun.resolve();
    await goOn.promise;
    return [encodeUtf8(text), encodeUtf8("\n")];
  });
  const first = [textOf(shared.next("prometheus")), textOf(shared.next("prometheus"))];
  await begun.promise;
  records = 2;
  const later = Array.from({ length: 50 }, () => textOf(shared.next("prometheus")));
  goOn.resolve();
  assert.deepEqual(await Promise.all(first), ["records 1\n", "records 1\n"]);
  assert.deepEqual(new Set(await Promise.all(later)), new Set(["records 2\n"]));
  assert.equal(pages, 2);
});

Deno.test("after generating a metrics page fails, the next scrape succeeds", async () => {
  let pages = 0;
  const shared = new SharedPages(() => {
    if (++pages === 1) throw new Error("no disk");
    return [encodeUtf8("up 1\n")];
  });
  await assert.rejects(shared.next("prometheus"), /no disk/);
  assert.equal(await textOf(shared.next("prometheus")), "up 1\n");
});
