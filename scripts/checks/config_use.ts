/** The config table says which configs Sluice acts on. This check holds it to that. */

import ts from "typescript";
import { baseName } from "../../src/common/config/listeners/listener_prefix.ts";
import { brokerTable, synonymGroups, type Table, topicTable } from "../../src/common/config/table.ts";
import type { Check, Outcome, Problem } from "./check.ts";
import { ownFiles, walk } from "./program.ts";

/** The texts in string literals of the sources whose path is wanted. */
function textsIn(isWanted: (path: string) => boolean): Set<string> {
  const texts = new Set<string>();
  for (const { path, file } of ownFiles()) {
    if (!isWanted(path)) continue;
    walk(file, (node) => {
      if (ts.isStringLiteralLike(node) || ts.isTemplateHead(node)) texts.add(node.text);
    });
  }
  return texts;
}

/** Code that acts on configs: src/common/config reads them, and acts only on variables. */
const mayAct = (path: string) => /^src\/(?!common\/config\/(?!sources\/file_variables))/.test(path);

/** Tests that see what a config does. Those of the table and of reading configs name them for other reasons. */
const maySeeEffects = (path: string) =>
  /^tests\/(?!harness\/|unit\/config\/(alter|describe|golden|load|table|values)_test)/.test(path);

/** The config that a text in a test sets: alone, for one listener, or with a value behind it. */
function configIn(text: string): string {
  return baseName(text.split("=", 1)[0]!.trim());
}

/** The names in a table whose use shows that a config acts: its own, its synonyms', and those of topics that follow. */
function namesThatUse(name: string): string[] {
  const synonyms = synonymGroups.find((names) => (names as readonly string[]).includes(name)) ?? [];
  const names = [name, ...synonyms];
  for (const [topicName, row] of Object.entries(topicTable as Table)) {
    if (row.broker !== undefined && names.includes(row.broker)) names.push(topicName);
  }
  return names;
}

/** What the sources and the tests mention. */
export interface Mentioned {
  readonly inSources: ReadonlySet<string>;
  readonly inTests: ReadonlySet<string>;
}

/** Compares what a table says with the texts that sources and tests mention. */
export function configUseProblems(table: Table, { inSources, inTests }: Mentioned): Problem[] {
  const problems: Problem[] = [];
  for (const [name, row] of Object.entries(table)) {
    const isUsed = namesThatUse(name).some((text) => inSources.has(text));
    if (row.acts && !isUsed) {
      problems.push({ message: `${name} is marked as acted on, and nothing reads it` });
    }
    if (row.acts && !namesThatUse(name).some((text) => inTests.has(text))) {
      problems.push({ message: `${name} is marked as acted on, and no test sees what it does` });
    }
    if (!row.acts && inSources.has(name)) {
      problems.push({ message: `${name} is read, and not marked as acted on` });
    }
  }
  return problems;
}

function run(): Outcome {
  const mentioned = {
    inSources: textsIn(mayAct),
    inTests: new Set([...textsIn(maySeeEffects)].map(configIn)),
  };
  return {
    problems: [...configUseProblems(topicTable, mentioned), ...configUseProblems(brokerTable, mentioned)],
  };
}

export const configUseCheck: Check = {
  name: "configs",
  hint:
    "Set or remove `acts: true` in the row in src/common/config/table, so that the documentation tells the truth, and test " +
    "the effect of what acts (tests/integration/node/config_effects_test.ts).",
  run,
};
