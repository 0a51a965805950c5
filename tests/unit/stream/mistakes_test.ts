/** Mistakes that a compiler would find: nothing checks the types of an application that is run. */

import assert from "node:assert/strict";
import { session, stream, table, testStream } from "../../../src/stream/index.ts";
import { tolerantRun } from "./tolerant_run.ts";

/** What an application without types may pass. */
// deno-lint-ignore no-explicit-any -- It is wrong on purpose.
const untyped = (value: unknown) => value as any;

Deno.test("returning a key-value object instead of a [key, value] pair from map, flatMap, mapAsync or groupBy fails the record", async () => {
  const pair = untyped((value: unknown, key: unknown) => ({ key, value }));
  const run = await tolerantRun(() => {
    stream("map").map(pair).to("out");
    stream("flatMap").flatMap(untyped(() => [{ key: "a", value: 1 }])).to("out");
    stream("mapAsync").mapAsync(untyped(() => Promise.resolve({ key: "a", value: 1 }))).to("out");
    table("groupBy").groupBy(pair).count().to("out");
  });
  const operators = ["map", "flatMap", "groupBy", "mapAsync"];
  for (const operator of operators) await run.give(operator, "a", 1);
  assert.deepEqual(run.written("out"), []);
  const refusals = operators.map((operator) => `${operator}: the function must return a pair [key, value]`);
  assert.deepEqual(run.reasons().sort(), refusals.sort());
});

Deno.test("options and function arguments that would have no effect are rejected when the application starts", async () => {
  const refused = (declare: () => void, message: RegExp) => assert.rejects(tolerantRun(declare), message);
  const orders = () => stream<{ readonly customer: string }>("orders");
  await refused(() => {
    const keyOf = ({ customer }: { readonly customer: string }) => customer;
    orders().join(untyped(table("customers")), keyOf, () => 1);
  }, /only with a globalTable; use a globalTable, or call selectKey/);
  await refused(() => void orders().join(stream("payments"), () => 1, untyped({})), /^UsageError: within: /);
  await refused(() => {
    orders().groupByKey().aggregate(untyped(0), (count: number) => count + 1);
  }, /aggregate: the initializer is not a function; pass a function .* \(\) => 0/);
  await refused(() => {
    orders().groupByKey().window("5m", { emit: untyped("final") });
  }, /emit: unknown value "final".* onUpdate or onClose/);
  await refused(() => {
    orders().process((context) => {
      context.schedule("10s", untyped(() => {}), untyped(undefined));
      return () => {};
    });
  }, /schedule: invalid second argument; expected the clock type "stream" or "wall"/);
  await refused(
    () => void orders().process(untyped(() => {})),
    /process\(\) did not return a function/,
  );
});

Deno.test("a session window aggregate without a merger function is rejected at startup", async () => {
  const sessions = () => stream<number>("a").groupByKey().windowedBy(session(10));
  await assert.rejects(
    testStream(() => void sessions().aggregate(() => 0, (sum, one) => sum + one, undefined as never)),
    /sessions need a merger/,
  );
});

Deno.test("a flatMap or flatMapValues function that returns undefined fails with an error that names the operator", async () => {
  for (const operator of ["flatMap", "flatMapValues"] as const) {
    const app = await testStream(() => untyped(stream("a"))[operator](() => undefined).to("out"));
    await assert.rejects(
      app.send("a", { key: "k", value: 1 }),
      RegExp(`${operator}: the function returned undefined`),
    );
  }
});

Deno.test("a non-function argument to mapValues or reduce is an error that names the operator and the argument", async () => {
  await assert.rejects(
    testStream(() => table("a").mapValues(untyped("name"))),
    /mapValues: argument 1 has the type string/,
  );
  const grouped = () => table<number>("b").groupBy((value) => ["all", value]);
  await assert.rejects(
    testStream(() => grouped().reduce((sum, one) => sum + one, untyped(undefined))),
    /reduce: argument 2 has the type undefined; expected a function/,
  );
});

Deno.test("a stream-table join with an options argument is rejected with 'a join with a table takes no options'", async () => {
  const declare = () => void untyped(stream("in")).join(table("rows"), () => 1, { grace: "1m" });
  await assert.rejects(tolerantRun(declare), /a join with a table takes no options/);
});
