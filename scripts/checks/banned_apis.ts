/** Nothing but src/common/platform/adapters and main.ts may touch the outside world: the rest must run in the simulator. */

import ts from "typescript";
import type { Check, Outcome, Problem } from "./check.ts";
import { nameChecker, ownFiles, placeOf, walk } from "./program.ts";

const seam = "use the Platform that the caller passes";

/** Globals that must not be touched, with what to use instead. */
const globals: Readonly<Record<string, string>> = {
  Deno: seam,
  Bun: seam,
  process: seam,
  performance: "use Clock.monotonicMs",
  setTimeout: "use Timers.after",
  setInterval: "use Timers.after",
  setImmediate: "use Timers.yield",
  console: "use the Logger that the caller passes, or the CLI's streams",
  crypto: "use Random",
  fetch: seam,
};

/** Members of globals that must not be touched; the rest of the global is harmless. */
const members: Readonly<Record<string, string>> = {
  "Date.now": "use Clock.wallMs",
  "Math.random": "use Random",
};

/** The names that may stand for a banned global: only these are worth asking what they mean. */
const suspects = new Set([
  ...Object.keys(globals),
  ...Object.keys(members).map((name) => name.split(".")[0]!),
]);

const modules =
  /^node:(fs|net|os|process|child_process|timers|worker_threads|dgram|dns|http|https|http2|tls|cluster)(\/|$)/;

/** Where runtime APIs are allowed: at the seam, in the page, to load zlib, and outside of `src` and the simulator. */
export function isSeam(path: string): boolean {
  return path.startsWith("src/common/platform/adapters/") ||
    path.startsWith("src/tools/http/dashboard/client/") ||
    path === "src/common/records/compression/node_zlib.ts" || !/^(src|tests\/simulator)\//.test(path);
}

function isMemberName(node: ts.Identifier): boolean {
  const { parent } = node;
  return (ts.isPropertyAccessExpression(parent) && parent.name === node) ||
    ((ts.isPropertyAssignment(parent) || ts.isMethodDeclaration(parent) || ts.isPropertyDeclaration(parent) ||
      ts.isPropertySignature(parent) || ts.isMethodSignature(parent) || ts.isGetAccessor(parent)) &&
      parent.name === node);
}

/** The global behind a name, `globalThis.name` included; null for anything declared in our own files. */
function globalName(node: ts.Node, checker: ts.TypeChecker): string | null {
  if (ts.isPropertyAccessExpression(node)) {
    const isGlobalThis = ts.isIdentifier(node.expression) && node.expression.text === "globalThis";
    return isGlobalThis ? node.name.text : null;
  }
  if (!ts.isIdentifier(node) || !suspects.has(node.text) || isMemberName(node)) return null;
  const symbol = checker.getSymbolAtLocation(node);
  const isOurs = symbol?.declarations?.some((declaration) => !declaration.getSourceFile().isDeclarationFile);
  return isOurs ? null : node.text;
}

/** What a node must not do, or null. */
export function bannedUse(node: ts.Node, checker: ts.TypeChecker): string | null {
  if (ts.isImportDeclaration(node) && ts.isStringLiteral(node.moduleSpecifier)) {
    const { text } = node.moduleSpecifier;
    return modules.test(text) && !node.importClause?.isTypeOnly ? `imports ${text}: ${seam}` : null;
  }
  if (ts.isNewExpression(node) && ts.isIdentifier(node.expression) && node.expression.text === "Date") {
    return (node.arguments?.length ?? 0) === 0 ? "new Date(): use Clock.wallMs" : null;
  }
  const name = globalName(node, checker);
  if (name === null) return null;
  if (Object.hasOwn(globals, name)) {
    const isType = ts.isPartOfTypeNode(node) || ts.isTypeQueryNode(node.parent) ||
      ts.isQualifiedName(node.parent);
    return isType ? null : `${name}: ${globals[name]}`;
  }
  const parent = node.parent;
  if (!ts.isPropertyAccessExpression(parent) || parent.expression !== node) return null;
  const member = `${name}.${parent.name.text}`;
  return Object.hasOwn(members, member) ? `${member}: ${members[member]}` : null;
}

/** The functions of node:assert/strict that are as loose as those of node:assert when Deno imports them by name. */
const looseAssertions = new Set(["equal", "notEqual", "deepEqual", "notDeepEqual"]);

/** Whether a node imports a comparison that takes "1" for 1; those of the default export are strict. */
export function isLooseAssertion(node: ts.Node): boolean {
  if (!ts.isImportSpecifier(node) || !looseAssertions.has((node.propertyName ?? node.name).text)) {
    return false;
  }
  const { moduleSpecifier } = node.parent.parent.parent;
  return ts.isStringLiteral(moduleSpecifier) && moduleSpecifier.text === "node:assert/strict";
}

/** Whether a node reads the `pathname` of a module-relative URL, which has `%20` for a space and `/C:` on Windows. */
function isFileUrlPathname(node: ts.Node): boolean {
  return ts.isPropertyAccessExpression(node) && node.name.text === "pathname" &&
    ts.isNewExpression(node.expression) && node.expression.getText().includes("import.meta.");
}

function run(): Outcome {
  const checker = nameChecker();
  const problems: Problem[] = [];
  for (const { path, file } of ownFiles()) {
    walk(file, (node) => {
      if (isLooseAssertion(node)) {
        const message = "compares loosely in Deno: import assert, and use assert.equal";
        problems.push({ at: placeOf(path, file, node), message });
      }
      if (isFileUrlPathname(node)) {
        const message = "the pathname of a URL is not a file path: use fileURLToPath of node:url";
        problems.push({ at: placeOf(path, file, node), message });
      }
      if (isSeam(path)) return;
      const message = bannedUse(node, checker);
      if (message !== null) problems.push({ at: placeOf(path, file, node), message });
    });
  }
  return { problems };
}

export const bannedApiCheck: Check = {
  name: "banned APIs",
  hint:
    "Runtime APIs live in src/common/platform/adapters; everything else takes a Platform, so that it runs in the simulator.",
  run,
};
