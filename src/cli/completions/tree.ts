/** All commands and options of the program, for the completion scripts. */

import { topicTable } from "../../config/table.ts";
import type { Group, Leaf } from "../command_tree.ts";
import { docsOf, type OptionDocs } from "../shared/parser_docs.ts";

/** How to complete the value of an option or an argument. */
export type Values =
  | { readonly kind: "choices"; readonly choices: readonly string[] }
  | { readonly kind: "files" | "directories" | "anything" }
  /** The value is a resource name. The completion script gets the possible names by running `sluice <of> list`. */
  | { readonly kind: "names"; readonly of: string };

/**
 * Maps a placeholder such as TOPIC to a command group. The `list` command of that group prints the placeholder's
 * possible values.
 */
const LISTED: Readonly<Record<string, string>> = {
  TOPIC: "topic",
  GROUP: "group",
  TRANSACTION: "transaction",
  USER: "user",
  CONTEXT: "context",
  SUBJECT: "schema",
  PROGRAM: "stream",
};

export interface WordOption {
  readonly names: readonly string[];
  /** One short sentence without a full stop. */
  readonly brief: string;
  readonly repeats: boolean;
  readonly metavar: string | undefined;
  /** How to complete the option's value; null if the option takes no value. */
  readonly values: Values | null;
}

/** A command and the words that may follow it. */
export interface WordLeaf {
  readonly name: string;
  readonly brief: string;
  readonly options: readonly WordOption[];
  /** How to complete the command's positional argument; null if the command has none. */
  readonly argument: Values | null;
}

export interface WordGroup {
  readonly name: string;
  readonly brief: string;
  readonly commands: readonly (WordLeaf | WordGroup)[];
}

/** The program with its top-level commands. */
export type WordTree = WordGroup;

/** A runnable command and the words that select it, without the program's name. */
export interface LeafPath {
  readonly path: readonly string[];
  readonly leaf: WordLeaf;
}

const help: WordOption = {
  names: ["-h", "--help"],
  brief: "Show help for the command",
  repeats: false,
  metavar: undefined,
  values: null,
};

/** Builds the tree of all commands, options and values that can be completed. Loads the module of every command. */
export async function wordTree(root: Group): Promise<WordTree> {
  const tree = await groupWords(root);
  const explained = [...root.commands, ...root.pages ?? []].map(({ name }) => name);
  const argument = { kind: "choices", choices: explained } as const;
  return { ...tree, commands: tree.commands.map((one) => one.name === "help" ? { ...one, argument } : one) };
}

async function groupWords({ name, brief, commands }: Group): Promise<WordGroup> {
  const words: (WordLeaf | WordGroup)[] = [];
  for (const one of commands) words.push("load" in one ? await leafWords(one) : await groupWords(one));
  return { name, brief, commands: words };
}

async function leafWords({ name, brief, load }: Leaf): Promise<WordLeaf> {
  const docs = docsOf(await load());
  const options = docs.sections.flatMap((section) => section.options).map(optionWords);
  const [argument, ...others] = docs.arguments;
  const values = argument === undefined ? null : valuesNamed(argument.metavar, argument.choices);
  // Existing resource names are not offered as completions in two cases: the command is `create`, which needs a new
  // name, or the command has more than one positional argument.
  const isOther = values?.kind === "names" && (name === "create" || others.length > 0);
  return {
    name,
    brief,
    options: [...options, help],
    argument: isOther ? { kind: "anything" } : values,
  };
}

function optionWords({ names, metavar, description, choices, repeats }: OptionDocs): WordOption {
  const [brief = ""] = description.split(/[.;:,(](?:\s|$)|\s\(/);
  return {
    names,
    brief: brief.trim(),
    repeats,
    metavar,
    values: metavar === undefined ? null : valuesNamed(metavar, choices),
  };
}

function valuesNamed(metavar: string, choices: readonly string[]): Values {
  if (choices.length > 0) return { kind: "choices", choices };
  if (metavar === "FILE") return { kind: "files" };
  if (metavar === "DIR") return { kind: "directories" };
  if (metavar.startsWith("CONFIG")) return { kind: "choices", choices: Object.keys(topicTable) };
  const of = LISTED[metavar];
  return of === undefined ? { kind: "anything" } : { kind: "names", of };
}

/** Returns all runnable commands of a tree in order, each with its path. */
export function leavesOf({ commands }: WordGroup, path: readonly string[] = []): LeafPath[] {
  return commands.flatMap((one) =>
    "commands" in one ? leavesOf(one, [...path, one.name]) : [{ path: [...path, one.name], leaf: one }]
  );
}

/** Returns the top-level command groups, such as `topic`. */
export function groupsOf({ commands }: WordGroup): WordGroup[] {
  return commands.filter((one): one is WordGroup => "commands" in one);
}
