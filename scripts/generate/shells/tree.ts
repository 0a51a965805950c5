/**
 * All commands and options of the program, for the completion scripts. Optique's scripts are not used: its bash
 * script (1.3.6) inserts a name such as `a;$(b)` without quotes, and any client can choose the name of a group. They also
 * start the executable for every completion, even that of an option's name.
 */

import { clientTable } from "../../../src/common/config/client_config.ts";
import { streamTable } from "../../../src/common/config/stream_config.ts";
import { brokerTable, groupTable, topicTable } from "../../../src/common/config/table.ts";
import { type Group, LEADING_OPTIONS, type Leaf } from "../../../src/cli/command_tree.ts";
import { FORMAT_NAMES } from "../../../src/cli/shared/records/format_values.ts";
import { docsOf, type OptionDocs } from "../../../src/cli/shared/parser_docs.ts";

/** How to complete the value of an option or an argument. */
export type Values =
  | { readonly kind: "choices"; readonly choices: readonly string[] }
  | { readonly kind: "files" | "directories" | "anything" }
  /** The value is a resource name. The completion script gets the possible names from `sluice <of> list` or `status`. */
  | { readonly kind: "names"; readonly of: string; readonly orFiles: boolean }
  /** The value begins with a name of {@link CONFIG_LISTS}. */
  | { readonly kind: "configs"; readonly of: ConfigList };

/** The names of configs. Many options share these long lists, so a script has each of them once. */
export const CONFIG_LISTS = {
  topic: Object.keys(topicTable),
  broker: Object.keys(brokerTable),
  client: Object.keys(clientTable),
  stream: Object.keys({ ...clientTable, ...streamTable }),
  resource: Object.keys({ ...topicTable, ...groupTable, ...brokerTable }),
} as const;
type ConfigList = keyof typeof CONFIG_LISTS;

/**
 * Maps a placeholder such as TOPIC to a command group. The `list` command of that group, or `mirror status`, prints
 * the placeholder's possible values.
 */
const LISTED: Readonly<Record<string, string>> = {
  TOPIC: "topic",
  GROUP: "group",
  TRANSACTION: "transaction",
  USER: "user",
  CONTEXT: "context",
  SUBJECT: "schema",
  PROGRAM: "stream",
  MIRROR: "mirror",
};

const POSITION_NAMES = ["start", "end"];

/** The words to offer for placeholders that also accept other text. */
const SUGGESTED: Readonly<Record<string, readonly string[]>> = {
  POSITION: POSITION_NAMES,
  TEMPLATE: FORMAT_NAMES,
  FORMAT: [...FORMAT_NAMES, ...POSITION_NAMES],
};

/**
 * The options that the scripts pass on to the command that lists names. They leave out a `--config` that sets a topic
 * config, and pass `--registry` only to `schema list`.
 */
export const CONNECTION_OPTIONS = [...LEADING_OPTIONS.filter((name) => name !== "--timeout"), "--registry"];

export { LEADING_OPTIONS };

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
  /** Whether files follow that argument, which is no file itself. */
  readonly hasLaterFiles: boolean;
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
  const all = docs.sections.flatMap((section) => section.options);
  const options = all.map((one) => optionWords(one, settingsOf(all)));
  const [argument, ...others] = docs.arguments;
  const values = argument === undefined ? null : valuesNamed(argument.metavar, argument.choices, "resource");
  // Existing resource names are not offered as completions in two cases: the command is `create`, which needs a new
  // name, or the command has a second required argument other than a file.
  const hasLaterFiles = values?.kind !== "files" && others.at(-1)?.metavar === "FILE";
  const omitsExistingNames = values?.kind === "names" && !hasLaterFiles &&
    (name === "create" || others.some((one) => !one.isOptional));
  return {
    name,
    brief,
    options: [...options, help],
    argument: omitsExistingNames ? { kind: "anything" } : values,
    hasLaterFiles,
  };
}

function optionWords(
  { names, metavar, description, choices, repeats }: OptionDocs,
  settings: ConfigList,
): WordOption {
  const [brief = ""] = description.split(/[.;:,(](?:\s|$)|\s\(/);
  return {
    names,
    brief: brief.trim(),
    repeats,
    metavar,
    values: metavar === undefined
      ? null
      : names.includes("--set")
      ? { kind: "configs", of: settings }
      : valuesNamed(metavar, choices, "topic"),
  };
}

function valuesNamed(metavar: string, choices: readonly string[], configs: ConfigList): Values {
  if (choices.length > 0) return { kind: "choices", choices };
  if (Object.hasOwn(SUGGESTED, metavar)) return { kind: "choices", choices: SUGGESTED[metavar]! };
  if (/^DIR(ECTORY)?\b/.test(metavar)) return { kind: "directories" };
  if (metavar.startsWith("CONFIG")) return { kind: "configs", of: configs };
  // A placeholder such as TOPIC:PARTITION begins with a name.
  const of = LISTED[/^[A-Z]*/.exec(metavar)![0]];
  const orFiles = metavar.endsWith("FILE");
  return of === undefined ? { kind: orFiles ? "files" : "anything" } : { kind: "names", of, orFiles };
}

/** The configs that `--set` takes in a command. Those that connect to a cluster have `--bootstrap`. */
function settingsOf(options: readonly OptionDocs[]): ConfigList {
  const has = (name: string) => options.some(({ names }) => names.includes(name));
  return has("--guarantee") ? "stream" : has("--bootstrap") ? "client" : "broker";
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
