/** Lays out and prints the pages of `--help`. */

import { object } from "@optique/core/constructs";
import type { Message } from "@optique/core/message";
import type { Command } from "../command.ts";
import type { Group, Leaf } from "../command_tree.ts";
import { type CliContext, print } from "../context.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import {
  type ArgumentDocs,
  type CommandDocs,
  docsOf,
  type OptionDocs,
  plainText,
} from "../shared/parser_docs.ts";
import { type Style, styleFor } from "../shared/terminal/style.ts";

/** Prints the help page of a command or group. It goes to standard output unless another `printer` is given. */
export async function printHelp(target: Leaf | Group, context: CliContext, printer = print): Promise<void> {
  const options = pageOptions(context);
  const text = "load" in target
    ? commandHelp(context.command, await target.load(), options)
    : groupHelp(context.command, target, options);
  await printer(context, text);
}

/**
 * Returns the width and style for help pages. The width is at most 100 characters, because longer lines are hard to
 * read.
 */
export function pageOptions({ process }: CliContext): PageOptions {
  return { width: Math.min(process.stdout.columns() ?? 80, 100), style: styleFor(process.stdout, process) };
}

/**
 * The column at which option descriptions begin. If an option's name reaches this column, the name gets a line of its
 * own.
 */
const TERM_WIDTH = 28;

const helpOption: OptionDocs = {
  names: ["-h", "--help"],
  metavar: undefined,
  description: "Print this page.",
  choices: [],
  repeats: false,
  isRequired: false,
};

export interface PageOptions {
  /** The width of the page, in characters. */
  readonly width: number;
  readonly style: Style;
}

function commandHelp(name: string, command: Command, { width, style }: PageOptions): string {
  const docs = docsOf(command);
  const usage = usageWords(name, docs).map((plain) => ({ plain, styled: plain }));
  const indent = " ".repeat("Usage: ".length);
  const examples = command.examples.map(([line, effect]) => `  ${style.dim(`# ${effect}`)}\n  ${line}`);
  // Some commands rename a connection option, and others have a different option with the same name.
  const connectionTexts = new Set(
    docsOf({ parser: object(connectionFlags) }).sections.flatMap(({ options }) =>
      options.map((one) => one.description)
    ),
  );
  const isConnection = ({ description }: OptionDocs) => connectionTexts.has(description);
  const connection = docs.sections.flatMap(({ options }) => options.filter(isConnection));
  const sections = docs.sections.map(({ title, options }, index) => {
    const own = options.filter((one) => !isConnection(one));
    const shown = index === docs.sections.length - 1 ? [...own, helpOption] : own;
    return { title, lines: shown.flatMap((one) => optionLines(one, width)) };
  });
  const section = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [[style.bold(`${title}:`), ...lines].join("\n")];
  const parts = [
    `${style.bold("Usage:")} ${wrapped(usage, width - indent.length).map(lineOf).join(`\n${indent}`)}`,
    linesOf(plainText(command.description), width).join("\n"),
    ...sections.flatMap(({ title, lines }) => section(title, lines)),
    ...Object.entries(command.details ?? {}).flatMap(([title, texts]) =>
      section(title, detailLines(texts, width))
    ),
    ...section("Examples", examples),
    ...section('Connection options (see "sluice help cli")', listLines(connection.map(optionTerm), width)),
  ];
  return parts.join("\n\n") + "\n";
}

function groupHelp(name: string, group: Group, { style, width }: PageOptions): string {
  const pages = group.pages ?? [];
  const nameWidth = Math.max(...group.commands.map((one) => one.name.length));
  const commands = group.commands.map(({ name, brief }) => `  ${name.padEnd(nameWidth)}  ${brief}`);
  const manual = listLines(pages.map(({ name }) => name), width);
  const parts = [
    group.brief.replace(/[^.]$/, "$&."),
    `${style.bold("Usage:")} ${name} COMMAND [OPTION]...`,
    // The commands come last, so that they stay on a small screen.
    ...pages.length > 0 ? [[style.bold("Manual:"), ...manual].join("\n")] : [],
    [style.bold("Commands:"), ...commands].join("\n"),
    `"${name} COMMAND --help" explains a command` +
    (pages.length > 0 ? `, "${name} help WORDS" searches the manual.` : "."),
  ];
  return parts.join("\n\n") + "\n";
}

/** The parts of a command's usage line. */
export function usageWords(name: string, docs: CommandDocs): string[] {
  return [
    name,
    ...docs.arguments.map(argumentUsage),
    ...docs.sections.flatMap(({ options }) => options.filter((one) => one.isRequired)).map(optionUsage),
    ...(docs.sections.length > 0 ? ["[OPTION]..."] : []),
  ];
}

/** The description of an option, with its allowed values. */
export function optionDescription({ description, choices }: OptionDocs): string {
  return choices.length > 0 ? `${description} One of ${choices.join(", ")}.` : description;
}

/** A longer list of choices does not fit into a usage line, so the description of the command must list them. */
const MAX_CHOICES_WIDTH = 60;

function argumentUsage({ metavar, isOptional, repeats, choices }: ArgumentDocs): string {
  const listed = choices.join("|");
  const word = choices.length > 0 && listed.length <= MAX_CHOICES_WIDTH ? listed : metavar;
  const term = repeats ? `${word}...` : word;
  return isOptional ? `[${term}]` : term;
}

function optionUsage({ names, metavar }: OptionDocs): string {
  return [names.at(-1), metavar].filter((part) => part !== undefined).join(" ");
}

function optionTerm({ names, metavar }: OptionDocs): string {
  return `${names.join(", ")}${metavar === undefined ? "" : ` ${metavar}`}`;
}

/** Lays out short items side by side, without splitting an item. */
function listLines(items: readonly string[], width: number): string[] {
  if (items.length === 0) return [];
  const words = items.map((item) => ({ plain: `${item} `, styled: `${item} ` }));
  return wrapped(words, width - 2).map((line) => `  ${lineOf(line).trimEnd()}`);
}

function optionLines(option: OptionDocs, width: number): string[] {
  const hasShort = option.names.some((one) => !one.startsWith("--"));
  const indent = hasShort ? "  " : "      ";
  const term = indent + optionTerm(option);
  const text = linesOf(optionDescription(option), width - TERM_WIDTH);
  const lines = text.map((line) => " ".repeat(TERM_WIDTH) + line);
  if (term.length + 2 > TERM_WIDTH) return [term, ...lines];
  return [term.padEnd(TERM_WIDTH) + (text[0] ?? ""), ...lines.slice(1)];
}

function detailLines(paragraphs: readonly Message[], width: number): string[] {
  const indented = (text: Message) => linesOf(plainText(text), width - 2).map((line) => `  ${line}`);
  return paragraphs.flatMap((text) => ["", ...indented(text)]).slice(1);
}

function linesOf(text: string, width: number): string[] {
  return wrapped(plainWords(text), width).map(lineOf);
}

/** A piece of text without line breaks, with its styles. */
export interface Word {
  readonly plain: string;
  readonly styled: string;
}

/** Splits a text without styles into words. */
export function plainWords(text: string): Word[] {
  return text.split(/\s+/).filter((word) => word !== "").map((word) => ({ plain: word, styled: word }));
}

export function widthOf(words: readonly Word[]): number {
  return words.reduce((sum, { plain }) => sum + plain.length + 1, -1);
}

/** Wraps words into lines without splitting them. A word that is wider than `width` gets its own line. */
export function wrapped(words: readonly Word[], width: number): Word[][] {
  const lines: Word[][] = [[]];
  let used = -1;
  for (const word of words) {
    if (used > 0 && used + 1 + word.plain.length > width) {
      lines.push([]);
      used = -1;
    }
    lines.at(-1)!.push(word);
    used += 1 + word.plain.length;
  }
  return lines;
}

export function lineOf(words: readonly Word[]): string {
  return words.map(({ styled }) => styled).join(" ");
}
