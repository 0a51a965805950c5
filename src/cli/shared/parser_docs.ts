/** The options and arguments of a command's parser, for parsing, help pages and completions. */

import { formatMessage, type Message } from "@optique/core/message";
import { getDocPageSync } from "@optique/core/parser";
import type { Usage, UsageTerm } from "@optique/core/usage";
import type { Command } from "../command.ts";

export interface OptionDocs {
  /** The names of the option, such as `-o` and `--output`. */
  readonly names: readonly string[];
  /** The placeholder for the option's value, such as FILE; undefined if the option takes no value. */
  readonly metavar: string | undefined;
  readonly description: string;
  /** The allowed values, if there are only a few. */
  readonly choices: readonly string[];
  readonly repeats: boolean;
  readonly isRequired: boolean;
}

export interface ArgumentDocs {
  readonly metavar: string;
  readonly isOptional: boolean;
  readonly repeats: boolean;
  /** The allowed values, if there are only a few. */
  readonly choices: readonly string[];
}

export interface CommandDocs {
  readonly arguments: readonly ArgumentDocs[];
  readonly sections: readonly { readonly title: string; readonly options: readonly OptionDocs[] }[];
}

export function plainText(text: Message): string {
  return formatMessage(text, { quotes: false, colors: false }).replaceAll("\n", " ");
}

export function docsOf(command: Pick<Command, "parser">): CommandDocs {
  const page = getDocPageSync(command.parser as never);
  const usage = page?.usage ?? [];
  const repeating = optionsBelow("multiple", usage);
  const optional = optionsBelow("optional", usage);
  const argumentChoices = new Map<string, readonly string[]>();
  const sections = (page?.sections ?? []).map(({ title, entries }) => ({
    title: title ?? "Options",
    options: entries.flatMap(({ term, description, choices }): OptionDocs[] => {
      const values = (choices ?? []).flatMap((one) => one.type === "value" ? [one.value] : []);
      if (term.type === "argument") argumentChoices.set(term.metavar, values);
      if (term.type !== "option") return [];
      const { names, metavar } = term;
      const repeats = names.some((name) => repeating.has(name));
      const isRequired = !repeats && !names.some((name) => optional.has(name));
      const text = plainText(description ?? []);
      return [{ names, metavar, description: text, choices: values, repeats, isRequired }];
    }),
  }));
  const found = argumentsIn(usage).map((one) => ({
    ...one,
    choices: argumentChoices.get(one.metavar) ?? [],
  }));
  return { arguments: found, sections: sections.filter((one) => one.options.length > 0) };
}

/** The words that a command accepts. */
export interface Syntax {
  /** Each name of an option, with the placeholder of its value; undefined if it takes none. */
  readonly options: ReadonlyMap<string, string | undefined>;
  /** The placeholders of the positional arguments. */
  readonly arguments: readonly string[];
}

/** Unlike {@link docsOf}, this includes hidden options. */
export function syntaxOf({ parser: { usage } }: Pick<Command, "parser">): Syntax {
  return { options: new Map(optionsIn(usage)), arguments: argumentsIn(usage).map(({ metavar }) => metavar) };
}

function optionsIn(usage: Usage): (readonly [name: string, metavar: string | undefined])[] {
  return usage.flatMap((term) =>
    term.type === "option"
      ? term.names.map((name) => [name, term.metavar] as const)
      : "terms" in term
      ? optionsIn(term.terms.flat())
      : []
  );
}

/** Collects the positional arguments from a parser's usage tree, at any depth. */
function argumentsIn(usage: Usage, isOptional = false, repeats = false): Omit<ArgumentDocs, "choices">[] {
  return usage.flatMap((term: UsageTerm) => {
    switch (term.type) {
      case "argument":
        return [{ metavar: term.metavar, isOptional, repeats }];
      case "optional":
        return argumentsIn(term.terms, true, repeats);
      case "multiple":
        return argumentsIn(term.terms, isOptional || term.min === 0, true);
      default:
        return [];
    }
  });
}

/**
 * Returns option names from a usage tree. With `type` "multiple", returns the repeatable options. With `type`
 * "optional", returns the optional ones.
 */
function optionsBelow(type: "multiple" | "optional", usage: Usage, isBelow = false): Set<string> {
  const names = new Set<string>();
  for (const term of usage) {
    const found = term.type === "option"
      ? (isBelow ? term.names : [])
      : "terms" in term && Array.isArray(term.terms)
      ? optionsBelow(type, term.terms, isBelow || term.type === type)
      : [];
    for (const name of found) names.add(name);
  }
  return names;
}
