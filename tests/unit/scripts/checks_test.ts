// The checks of the gate must find what they are for, so each is shown a wrong program.

import assert from "node:assert/strict";
import ts from "typescript";
import { bannedUse, isLooseAssertion, isSeam } from "../../../scripts/checks/banned_apis.ts";
import { configUseProblems } from "../../../scripts/checks/config_use.ts";
import { unusedExports } from "../../../scripts/checks/exports.ts";
import { isFloating, isMisplaced } from "../../../scripts/checks/floating_promises.ts";
import { layerOf, layers } from "../../../scripts/checks/layer_table.ts";
import {
  circlesOf,
  featureNamesIn,
  findCycle,
  importProblem,
  importsOf,
  registryChangesIn,
} from "../../../scripts/checks/layers.ts";
import { walk } from "../../../scripts/checks/program.ts";
import { boolean } from "../../../src/common/config/definition.ts";

/** A program of one file. */
function programOf(text: string): { readonly file: ts.SourceFile; readonly checker: ts.TypeChecker } {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ESNext,
    strict: true,
    lib: ["lib.esnext.d.ts"],
  };
  const host = ts.createCompilerHost(options);
  const file = ts.createSourceFile("/snippet.ts", text, ts.ScriptTarget.ESNext, true);
  const read = host.getSourceFile.bind(host);
  host.getSourceFile = (name, ...rest) => name === file.fileName ? file : read(name, ...rest);
  const program = ts.createProgram([file.fileName], { ...options, types: [] }, host);
  return { file, checker: program.getTypeChecker() };
}

/** The texts of the nodes for which `test` holds. */
function found(text: string, test: (node: ts.Node, checker: ts.TypeChecker) => boolean): string[] {
  const { file, checker } = programOf(text);
  const texts: string[] = [];
  walk(file, (node) => {
    if (test(node, checker)) texts.push(node.getText(file));
  });
  return texts;
}

Deno.test("the lint check reports a floating promise, whatever expression creates it", () => {
  const text = `
    declare function task(): Promise<void>;
    declare const maybe: { run?(): Promise<void> };
    declare const flag: boolean;
    task();
    flag && task();
    maybe.run?.();
    task().then(() => {});
    task().finally(() => {});
    (async () => {})();
    await task();
    void task();
    let kept: Promise<void>; kept = task();
    task().catch(() => {});
    task().then(() => {}, () => {});
    task().catch(() => {}).finally(() => {});
    [1].forEach((n) => n);
    export { kept };
  `;
  const floating = found(
    text,
    (node, checker) => ts.isExpressionStatement(node) && isFloating(node, checker),
  );
  assert.deepEqual(floating, [
    "task();",
    "flag && task();",
    "maybe.run?.();",
    "task().then(() => {});",
    "task().finally(() => {});",
    "(async () => {})();",
  ]);
});

Deno.test("the lint check reports an async function passed as a callback that returns void", () => {
  const text = `
    declare function after(ms: number, task: () => void): void;
    declare function wait(task: () => Promise<void>): void;
    declare function either(task: () => void | Promise<void>): void;
    after(1, async () => {});
    wait(async () => {});
    either(async () => {});
    after(1, () => {});
  `;
  assert.deepEqual(found(text, isMisplaced), ["async () => {}"]);
});

Deno.test("the lint check reports uses of runtime-specific APIs, also through aliases", () => {
  const text = `
    import { readFileSync } from "node:fs";
    import { createHash } from "node:crypto";
    import type { Stats } from "node:fs";
    declare const Deno: { now(): number };
    const a = Date.now(), b = new Date(), c = Math.random(), d = globalThis.performance, e = console;
    setTimeout(() => {}, 1);
    const f = new Date(5), g = Math.max(1, 2), h = { console: 1, crypto: 2 }, i = h.crypto;
    function local(process: number, performance: { now(): number }) { return process + performance.now(); }
    export { a, b, c, d, e, f, g, h, i, local, readFileSync, createHash, Stats };
  `;
  const uses = found(text, (node, checker) => bannedUse(node, checker) !== null);
  assert.deepEqual(uses, [
    'import { readFileSync } from "node:fs";',
    "Date",
    "new Date()",
    "Math",
    "globalThis.performance",
    "console",
    "setTimeout",
  ]);
});

Deno.test("the lint check reports deepEqual and equal imported by name from node:assert/strict", () => {
  const text = `
    import assert, { deepEqual, ok } from "node:assert/strict";
    import { equal as same, strictEqual } from "node:assert/strict";
    import { equal } from "./own.ts";
  `;
  assert.deepEqual(found(text, isLooseAssertion), ["deepEqual", "equal as same"]);
});

Deno.test("the lint check allows runtime-specific APIs only in the platform adapters and outside src", () => {
  assert.ok(isSeam("src/common/platform/adapters/deno/deno.ts"));
  assert.ok(isSeam("main.ts"));
  assert.ok(isSeam("tests/unit/common/core/collections/heap_test.ts"));
  assert.ok(!isSeam("src/common/platform/network/memory_network.ts"));
  assert.ok(!isSeam("src/engine/broker/replica/partition.ts"));
});

Deno.test("the lint check reports imports, type imports and re-exports that violate the layer table", () => {
  const text = `
    import { a } from "../controller/a.ts";
    import type { B } from "../controller/b.ts";
    export { c } from "../controller/c.ts";
    const d = await import("../controller/d.ts");
    type E = import("../controller/e.ts").E;
    import { f } from "../core/f.ts";
    import { g } from "./g.ts";
    import yaml from "yaml";
  `;
  const imports = importsOf("src/engine/broker/x.ts", programOf(text).file);
  const wrong = imports.filter((one) => importProblem(one) !== null);
  assert.deepEqual(wrong.map(({ to, typeOnly }) => [to, typeOnly]), [
    ["src/engine/controller/a.ts", false],
    ["src/engine/controller/b.ts", true],
    ["src/engine/controller/c.ts", false],
    ["src/engine/controller/d.ts", false],
    ["src/engine/controller/e.ts", true],
  ]);
});

const imported = (from: string, to: string) => ({ from, to, at: from, typeOnly: false });

Deno.test("the lint check rejects imports of test code from src, and lets main.ts import only the CLI and the adapters", () => {
  assert.match(importProblem(imported("src/common/core/a.ts", "tests/harness/b.ts")) ?? "", /does not ship/);
  assert.match(
    importProblem(imported("main.ts", "src/engine/broker/replica/partition.ts")) ?? "",
    /only the CLI and the adapters/,
  );
  assert.equal(importProblem(imported("main.ts", "src/cli/main.ts")), null);
  assert.equal(importProblem(imported("tests/unit/a_test.ts", "src/common/core/a.ts")), null);
});

Deno.test("the lint check rejects imports from another CLI command's directory, and allows imports from src/cli/shared", () => {
  const problem = (from: string, to: string) => importProblem(imported(`src/cli/${from}`, `src/cli/${to}`));
  assert.match(problem("consume/run.ts", "topic/list.ts") ?? "", /folder of the command "topic"/);
  assert.match(problem("shared/node/run.ts", "broker/command.ts") ?? "", /folder of the command "broker"/);
  assert.equal(problem("consume/run.ts", "shared/topic_names.ts"), null);
  assert.equal(problem("catalog.ts", "topic/list.ts"), null);
});

Deno.test("the lint check allows src/cli to import the platform adapters, and rejects such imports from src/node and src/common/platform", () => {
  const adapters = "src/common/platform/adapters/deno/deno.ts";
  assert.equal(importProblem(imported("src/cli/main.ts", adapters)), null);
  assert.match(
    importProblem(imported("src/node/node.ts", adapters)) ?? "",
    /node imports platform\/adapters/,
  );
  assert.match(
    importProblem(imported("src/common/platform/platform.ts", adapters)) ?? "",
    /platform imports/,
  );
});

Deno.test("the lint check rejects imports of the CLI from the libraries and from the layers below both", () => {
  for (
    const from of [
      "package/client/access",
      "stream/service",
      "stream/launch/embedded",
      "tools/access/login",
      "node/local_cluster/front",
    ]
  ) {
    assert.match(importProblem(imported(`src/${from}.ts`, "src/cli/context.ts")) ?? "", / imports cli /);
  }
});

Deno.test("the lint check rejects imports between the engine and the tools, and from common", () => {
  const [engine, tools] = ["src/engine/broker/broker.ts", "src/tools/admin/plan.ts"];
  assert.match(importProblem(imported(engine, tools)) ?? "", /engine imports tools/);
  assert.match(importProblem(imported(tools, engine)) ?? "", /tools imports engine/);
  assert.match(
    importProblem(imported("src/common/core/ids.ts", "src/client/cluster.ts")) ?? "",
    /common imports client/,
  );
  assert.equal(importProblem(imported("src/node/node.ts", engine)), null);
});

Deno.test("an import cycle is reported unless one of its imports is type-only", () => {
  const chain = [imported("a", "b"), imported("b", "c"), imported("c", "a")];
  assert.deepEqual(findCycle(chain), ["a", "b", "c", "a"]);
  assert.equal(findCycle([...chain.slice(0, 2), { ...imported("c", "a"), typeOnly: true }]), null);
});

Deno.test("all groups of mutually importing files are listed, counting type-only imports", () => {
  const imports = ["ab", "bc", "ca", "cd", "de", "ed", "bf", "fa", "eg", "hd"]
    .map(([from, to]) => ({ ...imported(from!, to!), typeOnly: true }));
  assert.deepEqual(circlesOf(imports), [["d", "e"], ["a", "b", "c", "f"]]);
});

Deno.test("the lint check allows only request handlers and broker.ts to import src/engine/broker/context.ts", () => {
  const problem = (from: string) =>
    importProblem(imported(`src/engine/broker/${from}`, "src/engine/broker/context.ts"));
  assert.match(problem("fetch/plan.ts") ?? "", /only handlers/);
  assert.equal(problem("handlers/01_fetch.ts"), null);
  assert.equal(problem("broker.ts"), null);
});

Deno.test("the lint check reports exports that no file imports, recognizing the different forms of import", () => {
  const files = {
    "src/a.ts": `
      export const used = 1, dead = 2;
      export function taken() {}
      export class Later {}
      export interface Named {}
      export type Lonely = 1;
      export const of = (one: Named) => one;
      const { Later } = await import("./a.ts");
    `,
    "src/all.ts": "export const whole = 1;",
    "src/messages.ts": "\n// Generated by a script.\nexport const next = 1;",
    "src/b.ts": `
      import { used as mine, of } from "./a.ts";
      import * as all from "./all.ts";
      export { taken } from "./a.ts";
      export const value = [mine, of, all];
    `,
    "tests/b_test.ts": 'type Value = import("../src/b.ts").value; import { taken } from "../src/b.ts";',
  };
  const sources = Object.entries(files).map(([path, text]) => ({
    path,
    file: ts.createSourceFile(path, text, ts.ScriptTarget.ESNext, true),
  }));
  assert.deepEqual(unusedExports(sources).map(({ at, message }) => `${at} ${message}`), [
    "src/a.ts:2 nobody imports dead",
    "src/a.ts:6 nobody imports Lonely",
  ]);
});

Deno.test("the lint check rejects an import of one request handler by another", () => {
  const produce = "src/engine/broker/handlers/00_produce.ts";
  assert.match(
    importProblem(imported(produce, "src/engine/broker/handlers/01_fetch.ts")) ?? "",
    /imports another one/,
  );
  assert.equal(importProblem(imported("src/engine/broker/handlers/index.ts", produce)), null);
  assert.equal(importProblem(imported(produce, "src/engine/broker/replica/partition.ts")), null);
});

Deno.test("the lint check rejects imports of admin requests from the CLI, HTTP and package code, but allows them in src/tools/admin", () => {
  const requests = [
    "client/admin/topics",
    "client/group/group_admin",
    "common/protocol/messages/20_delete_topics",
  ];
  for (const to of requests.map((path) => `src/${path}.ts`)) {
    for (const from of ["src/cli/topic/delete.ts", "src/tools/http/app.ts", "src/package/client/admin.ts"]) {
      assert.match(importProblem(imported(from, to)) ?? "", /use an operation/);
    }
    assert.equal(importProblem(imported("src/tools/admin/topics/delete.ts", to)), null);
  }
  assert.equal(
    importProblem(imported("src/tools/http/app.ts", "src/common/protocol/messages/01_fetch.ts")),
    null,
  );
});

Deno.test("the lint check rejects imports of fetch and transaction code from src/tools/http, but allows them in src/tools/admin", () => {
  for (
    const to of [
      "src/client/consumer/range_reader.ts",
      "src/client/transactions/transaction.ts",
      "src/tools/admin/records/search_topic.ts",
    ]
  ) {
    assert.match(
      importProblem(imported("src/tools/http/app.ts", to)) ?? "",
      /use src\/tools\/admin\/records/,
    );
    assert.equal(importProblem(imported("src/tools/admin/records/send.ts", to)), null);
  }
});

Deno.test("the lint check reports a schema registry PUT in CLI code, but not a GET, nor a PUT in src/tools/admin", () => {
  const count = (path: string, method: string) => {
    const text = `registry.ask("${method}", "/config");`;
    return registryChangesIn(path, ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true)).length;
  };
  assert.deepEqual(
    [
      count("src/cli/schema/a.ts", "PUT"),
      count("src/cli/schema/a.ts", "GET"),
      count("src/tools/admin/a.ts", "PUT"),
    ],
    [1, 0, 0],
  );
});

Deno.test("the layer table has no cycle, and broker and controller do not import each other", () => {
  const edges = Object.entries(layers).flatMap(([from, may]) => may.map((to) => imported(from, to)));
  assert.equal(findCycle(edges), null);
  assert.ok(!layers["broker"]?.includes("controller"));
  assert.ok(!layers["controller"]?.includes("broker"));
  assert.equal(layerOf("utils/a.ts"), null);
  assert.equal(layerOf("a.ts"), null);
});

Deno.test("the config check reports an implemented config that is unread or untested, and a read config not marked implemented", () => {
  const table = { "a.b": boolean("", true, { acts: true }), "c.d": boolean("", true) };
  const problems = (inSources: string[], inTests: string[]) =>
    configUseProblems(table, { inSources: new Set(inSources), inTests: new Set(inTests) })
      .map(({ message }) => message).join();
  assert.equal(problems(["a.b"], ["a.b"]), "");
  assert.match(problems([], ["a.b"]), /^a\.b .* nothing reads it$/);
  assert.match(problems(["a.b"], ["c.d"]), /^a\.b .* no test sees what it does$/);
  assert.match(problems(["a.b", "c.d"], ["a.b"]), /^c\.d is read/);
});

Deno.test("the core of the engine may neither import nor name a feature, and no feature imports another", () => {
  const handler = "src/engine/broker/handlers/00_produce.ts";
  assert.match(importProblem(imported(handler, "src/features/mirror/plugin.ts")) ?? "", /imports features/);
  assert.match(
    importProblem(imported("src/features/backup/create.ts", "src/features/mirror/context.ts")) ?? "",
    /backup imports mirror/,
  );
  const text = "const a = 1;\n// For a test broker.\nif (settings.isMirrored) {}";
  assert.deepEqual(featureNamesIn(handler, text).map(({ at }) => at), [`${handler}:2`, `${handler}:3`]);
  assert.deepEqual(featureNamesIn("src/features/mirror/plugin.ts", text), []);
});
