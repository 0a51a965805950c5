/**
 * A copy puts each key where the producers of the target do. It keeps the partitions that it names only if it is exact,
 * or if its originals cannot be asked and it says so. The cases are drawn from a fixed seed.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/core/bytes/bytes.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";
import { sized } from "../../harness/sample.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const rest = () => new Rest(shared.broker.httpUrl);
const sluice = (line: string, input = "") =>
  runCommand([...line.split(" "), "-b", bootstrapOf(shared.address)], { input });

const HASHES = [...PARTITIONER_NAMES, "custom"] as const;
type Hash = typeof HASHES[number];
const KEYS = 30;
const COUNT = 4;

const cases = fc.record({
  from: fc.constantFrom(...HASHES),
  /** The hash of the keys that the target has, if any. */
  to: fc.constantFrom(null, null, null, ...HASHES),
  isCompacted: fc.boolean(),
  count: fc.constantFrom(COUNT, COUNT, COUNT, 2, 3, 6, 8),
  /** A source in another cluster may have the name of an unrelated topic here. */
  source: fc.constantFrom("present", "gone", "elsewhere"),
  edited: fc.constantFrom("none", "some", "all"),
  flag: fc.constantFrom(...Array<null>(9).fill(null), "librdkafka"),
  way: fc.constantFrom("command", "rest"),
  salt: fc.nat(2),
});
type Case = typeof cases extends fc.Arbitrary<infer T> ? T : never;

interface Line {
  readonly key: string;
  readonly value: string;
  readonly partition: number;
  readonly timestamp: number;
}

const home = (hash: Hash, key: string, count: number) =>
  PARTITIONERS[hash === "custom" ? "java" : hash](encodeUtf8(hash === "custom" ? `${key}!` : key), count);

async function create(topic: string, partitions: number, rows: readonly object[], isCompacted = false) {
  const configs = isCompacted ? { "cleanup.policy": "compact" } : {};
  await rest().done("POST", `/topics/${topic}`, { partitions, configs });
  if (rows.length > 0) await rest().done("POST", `/topics/${topic}/produce`, { records: rows });
}

const created = new Set<string>();

async function createOnce(topic: string, partitions: number, rows: readonly object[]) {
  if (!created.has(topic)) await create(topic, partitions, rows);
  created.add(topic);
}

/** The copies in a topic. A search has a time limit, so on a busy machine one may not find all of them. */
async function copiesIn(topic: string): Promise<Line[]> {
  let copies: Line[] = [];
  await becomes(async () => {
    const { records } = await rest().done("GET", `/topics/${topic}/records?from=earliest`);
    return (copies = records.filter(({ value }: Line) => value === "copy")).length;
  }, KEYS);
  return copies;
}

/** Returns what the sender is told. */
async function send({ way, flag }: Case, topic: string, records: readonly Line[]): Promise<string> {
  if (way === "rest") {
    const path = `/topics/${topic}/produce${flag ? `?partitioner=${flag}` : ""}`;
    return JSON.stringify(await rest().done("POST", path, { records }));
  }
  const line = `produce ${topic} --format json${flag ? ` --partitioner ${flag}` : ""}`;
  const { code, stderr } = await sluice(line, records.map((one) => JSON.stringify(one)).join("\n"));
  assert.equal(code, 0, stderr);
  return stderr;
}

async function check(given: Case, id: number): Promise<void> {
  const { from, to, count, source, edited, flag, salt } = given;
  const keys = Array.from({ length: KEYS }, (_, n) => `${salt}-${n}`);
  const rows = (hash: Hash, count: number, value: string, timestamp = Date.now()) =>
    keys.map((key) => ({ key, value, timestamp, partition: home(hash, key, count) }));
  const [name, target] = [`${from}-${salt}`, `target-${id}`];
  await createOnce(name, COUNT, rows(from, COUNT, "copy"));
  await create(target, count, to ? rows(to, count, "old") : [], given.isCompacted);
  const input = (await copiesIn(name)).map((one, at) => ({
    ...one,
    topic: source === "present" ? name : source,
    key: edited === "all" || (edited === "some" && at % 6 === 0) ? `new-${one.key}` : one.key,
  }));
  if (source === "elsewhere") await createOnce(source, 2, rows("java", 2, "other", Date.now() + 600_000));

  const said = await send(given, target, input);
  const copies = await copiesIn(target);
  const isAt = (partitionOf: (key: string) => number) =>
    copies.every(({ key, partition }) => partition === partitionOf(key));
  const by = (hash: Hash) => (key: string) => home(hash, key, count);
  const named = (key: string) => input.find((one) => one.key === key)!.partition;
  if (flag !== null) return assert.ok(isAt(by(flag)), "not by the chosen hash");
  const known = [to, from].find((one) => one !== null && one !== "custom");
  if (given.isCompacted && to === known) return assert.ok(isAt(by(to!)), "not by the hash of the target");
  if (count === COUNT && edited === "none") return assert.ok(isAt(named), "not an exact copy");
  const moved = by(known ?? "java");
  if (source === "present") {
    const stays = (key: string) => count === COUNT && !key.startsWith("new-");
    return assert.ok(isAt((key) => stays(key) ? named(key) : moved(key)), "not by what the originals show");
  }
  // Keys that were all edited show no hash.
  if (isAt(moved) || (edited === "all" && known === from && isAt(by("java")))) return;
  const kept = (key: string) => named(key) < count ? named(key) : home("java", key, count);
  assert.ok(
    isAt(to === "custom" ? kept : named) && /warning.*partitioner/.test(said),
    "neither moved, nor kept with a warning",
  );
}

Deno.test("a copy puts each key where the producers of the target do, or says why it cannot", async () => {
  const numRuns = sized({ gate: 50, long: 300 });
  const failures: string[] = [];
  for (const [id, given] of fc.sample(cases, { seed: 1, numRuns, unbiased: true }).entries()) {
    await check(given, id).catch((error) => failures.push(`${JSON.stringify(given)}: ${error.message}`));
  }
  assert.deepEqual(failures, []);
});
