/** Rows are a sorted map, in memory and on disk, and a database finds corruption in its files. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { openSqliteDatabase } from "../../../src/common/platform/adapters/sqlite.ts";
import type { Table } from "../../../src/common/platform/database.ts";
import { bytesOfHeld } from "../../../src/stream/stores/rows/cell.ts";
import { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import { Rows } from "../../../src/stream/stores/rows/rows.ts";

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

async function inDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const directory = Deno.makeTempDirSync();
  await run(`${directory}/task`).finally(() => Deno.removeSync(directory, { recursive: true }));
}

Deno.test("after random puts and deletes, a cached store's lookups, range scans and changelog match a reference Map", () =>
  inDirectory(async (directory) => {
    const database = await openSqliteDatabase(directory);
    const id = fc.string({ unit: fc.constantFrom("\0", "a", "\xff"), maxLength: 2 });
    const change = fc.tuple(id, fc.option(fc.constantFrom("", "x", "é")), id, id, fc.nat(3));
    let count = 0;
    await fc.assert(
      fc.property(
        fc.constantFrom(null, 0, 700, 1e6),
        fc.array(change, { size: "medium" }),
        (cache, changes) => {
          const [model, log] = [new Map<string, string>(), new Map<string, string>()];
          const set = (map: typeof log, id: string, value: string | null) =>
            value === null ? map.delete(id) : map.set(id, value);
          const rows = new Rows(
            "rows",
            new StateMemory(1e9, cache ?? 0),
            (id, value) => set(log, id, value && text(value)),
          );
          if (cache !== null) rows.attach(database.table(`${count++}`));
          for (const [id, value, from, before, luck] of changes) {
            // A row that is restored is in the changelog already.
            if (luck === 0) rows.set(id, value, 1);
            else rows.put(id, value, 1);
            if (luck === 0) set(log, id, value);
            if (luck === 1) rows.log();
            set(model, id, value);
            const cell = rows.get(from);
            assert.equal(cell && text(bytesOfHeld(cell.held)), model.get(from) ?? null);
            const expected = [...model.keys()].filter((one) => one >= from && one < before).sort();
            assert.deepEqual(Array.from(rows.range(from, before), ([one]) => one), expected);
          }
          rows.log();
          assert.deepEqual(log, model);
          if (cache !== null) rows.evict();
          assert.deepEqual(Array.from(rows.range("", null), ([one]) => one), [...model.keys()].sort());
        },
      ),
      { numRuns: 60 },
    );
    await database.close();
  }));

Deno.test("1,000 updates of 10 rows write 10 changelog records, and a row added and deleted in between writes none", () => {
  let count = 0;
  const rows = new Rows("rows", new StateMemory(), () => count++);
  for (let value = 0; value < 1_000; value++) rows.put(`${value % 10}`, value, 0);
  for (const value of [1, null]) rows.put("passing", value, 0);
  rows.log();
  assert.equal(count, 10);
});

Deno.test("a range scan of a large table reads about as many rows as it returns, and the cache stays bounded", () =>
  inDirectory(async (directory) => {
    const database = await openSqliteDatabase(directory);
    const table = database.table("rows");
    let readCount = 0;
    const scan: Table["scan"] = (...range) => table.scan(...range).filter(() => ++readCount);
    const memory = new StateMemory(0, 10_000);
    const rows = new Rows("rows", memory, () => {});
    rows.attach({ ...table, scan });
    for (let value = 0; value < 3_000; value++) rows.put(`${value}`, value, 0);
    const [first] = rows.range("2", null);
    assert.equal(first![0], "2");
    assert.ok(
      readCount < 10 && memory.cachedBytes <= 10_000,
      `${readCount} rows, ${memory.cachedBytes} bytes`,
    );
    await database.close();
  }));

Deno.test("the SQLite state database keeps committed data across a WAL checkpoint, and detects a corrupt byte on open", () =>
  inDirectory(async (directory) => {
    const [one, two] = [encodeUtf8("one"), encodeUtf8("two")];
    const first = await openSqliteDatabase(directory);
    const table = first.table("rows");
    table.put(one, new Uint8Array(17_000_000));
    await first.commit();
    assert.equal(Deno.statSync(`${directory}/state.sqlite-wal`).size, 0);
    table.put(one, two);
    await first.commit();
    table.put(two, two);
    await first.close();
    const second = await openSqliteDatabase(directory);
    assert.deepEqual([second.table("rows").get(one), second.table("rows").get(two)], [two, null]);
    await second.close();
    const bytes = Deno.readFileSync(`${directory}/state.sqlite`);
    bytes[5_000]! ^= 1;
    Deno.writeFileSync(`${directory}/state.sqlite`, bytes);
    await assert.rejects(openSqliteDatabase(directory), { isCorruption: true });
  }));
