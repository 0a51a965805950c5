/** Finds the code that planted bugs change by the name of what it is in: files may move, and be formatted. */

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import type { Edit, Mutation } from "./mutations.ts";

const compilerOptions = { target: ts.ScriptTarget.ESNext };

/** A part of a source file. */
interface Place {
  readonly path: string;
  readonly start: number;
  readonly end: number;
}

function nameOf(node: ts.Statement | ts.ClassElement, file: ts.SourceFile): string | undefined {
  if (ts.isConstructorDeclaration(node)) return "constructor";
  const named = ts.isVariableStatement(node) ? node.declarationList.declarations[0] : node;
  return (named as { name?: ts.Node }).name?.getText(file);
}

/** The statements of a file and the members of its classes that are called `name`, as {@link Edit.in} writes it. */
function declarationsOf(path: string, text: string, name: string): readonly Place[] {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.ESNext);
  const [outer, member] = name.split(".");
  const declared = file.statements.filter((node) => nameOf(node, file) === outer);
  const named = member === undefined ? declared : declared.filter(ts.isClassDeclaration)
    .flatMap(({ members }) => members.filter((node) => nameOf(node, file) === member));
  return named.map((node) => ({ path, start: node.getStart(file), end: node.end }));
}

/** Matches code that has the same tokens. */
function patternOf(code: string): RegExp {
  const tokens = code.replaceAll(/,\s*(?=[)\]}])/g, "").match(/[\w$#]+|\S/g) ?? [];
  const parts = tokens.map((token) => {
    const text = RegExp.escape(token);
    if (/[)\]}]/.test(token)) return `,?\\s*${text}`;
    return /\w/.test(token) ? `(?<![\\w$#])${text}(?![\\w$])` : text;
  });
  return new RegExp(parts.join("\\s*"), "g");
}

/** The sources below a directory, in which bugs can be planted. */
export class PlantedCode {
  /** The text of each file by its path. */
  readonly sources: ReadonlyMap<string, string>;

  constructor(root: string) {
    const paths = globSync("src/**/*.ts", { cwd: root }).map((path) => join(root, path));
    this.sources = new Map(paths.map((path) => [path, readFileSync(path, "utf8")]));
  }

  /** The new text of the files that a bug changes; throws when it does not fit the sources any more. */
  change(mutation: Mutation): ReadonlyMap<string, string> {
    const changed = new Map<string, string>();
    const edits = [mutation, ...mutation.and ?? []];
    const places = edits.map((edit) => ({ ...this.#find(mutation.name, edit), replace: edit.replace }));
    // From the end of a file to its beginning, so that the other places stay where they are.
    for (const { path, start, end, replace } of places.sort((a, b) => b.start - a.start)) {
      const text = changed.get(path) ?? this.sources.get(path)!;
      changed.set(path, text.slice(0, start) + replace + text.slice(end));
    }
    for (const [path, text] of changed) {
      const [problem] = ts.transpileModule(text, { reportDiagnostics: true, compilerOptions }).diagnostics ??
        [];
      if (problem !== undefined) {
        throw new Error(`the planted bug "${mutation.name}" is a syntax error in ${path}`);
      }
    }
    return changed;
  }

  #find(bug: string, { in: name, find }: Edit): Place {
    const declarations = this.#declarations(name);
    const pattern = patternOf(find);
    const places = declarations.flatMap(({ path, start, end }) =>
      [...this.sources.get(path)!.slice(start, end).matchAll(pattern)]
        .map(({ index, 0: { length } }) => ({ path, start: start + index, end: start + index + length }))
    );
    if (places.length === 1) return places[0]!;
    const mend = `In scripts/*mutations.ts, mend the planted bug "${bug}":`;
    if (declarations.length === 0) {
      throw new Error(
        `${mend} nothing in src is called ${name}. Name the function or member that it is in now.`,
      );
    }
    const advice = places.length === 0 ? "Write what the code is now" : "Write more of the code around it";
    throw new Error(`${mend} ${name} has the code ${find} ${places.length} times, not once. ${advice}.`);
  }

  #declarations(name: string): readonly Place[] {
    const [outer = ""] = name.split(".");
    // Only files that may declare it are parsed: all of them would take seconds.
    const hint = new RegExp(`^(\\w+ )*(function\\*|\\w+) ${RegExp.escape(outer)}\\b`, "m");
    return [...this.sources].filter(([, text]) => text.includes(outer) && hint.test(text))
      .flatMap(([path, text]) => declarationsOf(path, text, name));
  }
}
