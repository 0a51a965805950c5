/** What files import: the layer table, no cycle, only small circles of types, and the rules for handlers. */

import { dirname, join } from "node:path/posix";
import ts from "typescript";
import type { Check, Outcome, Problem } from "./check.ts";
import {
  adminRequests,
  core,
  directories,
  directoryOf,
  frontEnds,
  layerOf,
  layers,
  recordRequests,
  recordWork,
  singleFetch,
} from "./layer_table.ts";
import { ownFiles, placeOf, walk } from "./program.ts";

/** One import of one file by another, both as paths from the root. */
export interface Import {
  readonly from: string;
  readonly to: string;
  readonly at: string;
  /** Whether only types are imported, which nothing at run time can depend on. */
  readonly typeOnly: boolean;
}

function specifierOf(node: ts.Node): { readonly text: string; readonly typeOnly: boolean } | null {
  if (ts.isImportDeclaration(node) && ts.isStringLiteral(node.moduleSpecifier)) {
    const bindings = node.importClause?.namedBindings;
    const allTypes = bindings !== undefined && ts.isNamedImports(bindings) && !node.importClause?.name &&
      bindings.elements.length > 0 && bindings.elements.every((element) => element.isTypeOnly);
    return {
      text: node.moduleSpecifier.text,
      typeOnly: (node.importClause?.isTypeOnly ?? false) || allTypes,
    };
  }
  if (ts.isExportDeclaration(node) && node.moduleSpecifier && ts.isStringLiteral(node.moduleSpecifier)) {
    return { text: node.moduleSpecifier.text, typeOnly: node.isTypeOnly };
  }
  const isCall = ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword;
  const argument = isCall ? node.arguments[0] : undefined;
  if (argument !== undefined && ts.isStringLiteral(argument)) return { text: argument.text, typeOnly: false };
  if (
    ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument) &&
    ts.isStringLiteral(node.argument.literal)
  ) {
    return { text: node.argument.literal.text, typeOnly: true };
  }
  return null;
}

/** The relative imports of a file. */
export function importsOf(path: string, file: ts.SourceFile): Import[] {
  const found: Import[] = [];
  walk(file, (node) => {
    const specifier = specifierOf(node);
    if (specifier === null || !specifier.text.startsWith(".")) return;
    const to = join(dirname(path), specifier.text);
    found.push({ from: path, to, at: placeOf(path, file, node), typeOnly: specifier.typeOnly });
  });
  return found;
}

const inSrc = (path: string) => path.startsWith("src/");
const layer = (path: string) => layerOf(path.slice("src/".length));
/** A file that answers one API, such as `src/engine/broker/handlers/00_produce.ts`. */
const isHandler = (path: string) => /\/handlers\/\d\d_\w+\.ts$/.test(path);

const mayUseContext = (path: string) =>
  /^src\/(engine\/broker\/(handlers\/|broker\.ts)|features\/(\w+\/)?(handlers\/|feature\.ts|plugin\.ts))/
    .test(path);

/** The command whose folder has a file; null for all other files. */
const commandOf = (path: string) => /^src\/cli\/(?!shared\/)(\w+)\//.exec(path)?.[1] ?? null;

/** What is wrong with one import, or null. */
export function importProblem({ from, to, typeOnly }: Import): string | null {
  if (from === "main.ts") {
    const isEntry = to.startsWith("src/cli/") || to.startsWith("src/common/platform/adapters/");
    return isEntry ? null : `main.ts imports ${to}: only the CLI and the adapters are its business`;
  }
  // `start` of the library is an entry point: it loads the code that connects and runs an application.
  if (from === "src/stream/service.ts" && to === "src/stream/launch/embedded.ts") return null;
  // The generated completion scripts are bundled as text.
  if (from === "src/cli/completions.ts" && to.startsWith("completions/")) return null;
  if (!inSrc(from)) return null;
  if (!inSrc(to)) return `src imports ${to}, which does not ship`;
  if (isHandler(from) && isHandler(to)) return `a handler imports another one (${to})`;
  if (to === "src/engine/broker/context.ts" && !mayUseContext(from)) {
    return "only handlers and plugins get the whole BrokerContext; declare the parts that this file uses";
  }
  const command = commandOf(to);
  if (command !== null && command !== commandOf(from) && /^src\/cli\/\w+\//.test(from)) {
    return `imports from the folder of the command "${command}" (${to}); shared code belongs in src/cli/shared`;
  }
  const fromLayer = layer(from);
  const toLayer = layer(to);
  if (frontEnds.includes(fromLayer ?? "") && adminRequests.test(to)) {
    return `builds an administrative request itself (${to}); use an operation of src/tools/admin`;
  }
  if (fromLayer === "http" && (recordRequests.test(to) || (recordWork.test(to) && !typeOnly))) {
    return `reads or stores records itself (${to}); use src/tools/admin/records/operations.ts`;
  }
  if (fromLayer !== null && to === singleFetch.path && !singleFetch.users.includes(from)) {
    return `handles fetch responses itself (${to}); use RangeReader`;
  }
  if (fromLayer === null || toLayer === null || fromLayer === toLayer) return null;
  const [fromDirectory, toDirectory] = [directoryOf(fromLayer), directoryOf(toLayer)];
  if (fromDirectory !== toDirectory && !directories[fromDirectory]!.mayImport.includes(toDirectory)) {
    return `${fromDirectory} imports ${toDirectory} (${to})`;
  }
  if (layers[fromLayer]?.includes(toLayer)) return null;
  return `${fromLayer} imports ${toLayer} (${to})`;
}

/** The places at which a front end sends a schema registry a request with a method other than GET. */
export function registryChangesIn(path: string, file: ts.SourceFile): string[] {
  if (!inSrc(path) || !frontEnds.includes(layer(path) ?? "")) return [];
  const found: string[] = [];
  walk(file, (node) => {
    if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return;
    const [method] = node.arguments;
    const isChange = method !== undefined && ts.isStringLiteral(method) && method.text !== "GET";
    if (isChange && node.expression.name.text === "ask") found.push(placeOf(path, file, node));
  });
  return found;
}

/** The places at which a file of the engine's core names a feature. */
export function featureNamesIn(path: string, text: string): Problem[] {
  if (!core.files.test(path) || core.exceptions.includes(path)) return [];
  return Array.from(text.matchAll(core.featureWords), ({ 0: word, index }) => ({
    at: `${path}:${text.slice(0, index).split("\n").length}`,
    message: `names a feature ("${word}"); use a hook of the broker's or the controller's plugins`,
  }));
}

/** A chain of files that import each other at run time, or null. */
export function findCycle(imports: readonly Import[]): string[] | null {
  const next = new Map<string, string[]>();
  for (const { from, to, typeOnly } of imports) {
    if (!typeOnly) next.set(from, [...next.get(from) ?? [], to]);
  }
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (file: string): string[] | null => {
    const at = path.indexOf(file);
    if (at >= 0) return [...path.slice(at), file];
    if (done.has(file)) return null;
    path.push(file);
    for (const to of next.get(file) ?? []) {
      const cycle = visit(to);
      if (cycle !== null) return cycle;
    }
    path.pop();
    done.add(file);
    return null;
  };
  for (const file of next.keys()) {
    const cycle = visit(file);
    if (cycle !== null) return cycle;
  }
  return null;
}

/** The most files that may depend on each other through types. None of them can be read without the others. */
const MAX_CIRCLE = 10;

/** The groups of files in which each file imports every other one, directly or not (Tarjan's algorithm). */
export function circlesOf(imports: readonly Import[]): string[][] {
  const next = Map.groupBy(imports, ({ from }) => from);
  const circles: string[][] = [];
  const open: string[] = [];
  const done = new Set<string>();
  /** Returns the lowest position in `open` that the file reaches. */
  const visit = (file: string): number => {
    if (done.has(file)) return Infinity;
    if (open.includes(file)) return open.indexOf(file);
    const at = open.push(file) - 1;
    const lowest = Math.min(at, ...(next.get(file) ?? []).map(({ to }) => visit(to)));
    if (lowest < at) return lowest;
    const circle = open.splice(at);
    for (const one of circle) done.add(one);
    if (circle.length > 1) circles.push(circle.sort());
    return Infinity;
  };
  for (const file of next.keys()) visit(file);
  return circles;
}

function run(): Outcome {
  const problems: Problem[] = [];
  const imports: Import[] = [];
  for (const { path, file } of ownFiles()) {
    if (inSrc(path) && layer(path) === null) problems.push({ at: path, message: "is in no known layer" });
    imports.push(...importsOf(path, file));
    problems.push(...featureNamesIn(path, file.text));
    for (const at of registryChangesIn(path, file)) {
      problems.push({
        at,
        message: "changes a schema registry itself; use a plan of src/tools/admin/schemas",
      });
    }
  }
  for (const one of imports) {
    const message = importProblem(one);
    if (message !== null) problems.push({ at: one.at, message });
  }
  const cycle = findCycle(imports);
  if (cycle !== null) problems.push({ message: `files import each other: ${cycle.join(" -> ")}` });
  for (const circle of circlesOf(imports.filter(({ from }) => inSrc(from)))) {
    if (circle.length <= MAX_CIRCLE) continue;
    problems.push({
      message:
        `${circle.length} files import each other's types, and ${MAX_CIRCLE} may; let one declare the ` +
        `few members that it uses: ${circle.join(", ")}`,
    });
  }
  return { problems };
}

export const layerCheck: Check = {
  name: "layers",
  hint:
    "Move the code to the layer it belongs to; if the table is wrong, change scripts/checks/layer_table.ts and say why.",
  run,
};
