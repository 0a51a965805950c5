/**
 * Reads a password from a file, an environment variable, a program or the terminal. There is no flag for the password
 * itself, because all users of the machine can see the command line.
 */

import { CommandError, ExitCode } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import type { InputStream } from "../../common/platform/process.ts";
import { type Caller, say } from "./caller.ts";

/** The possible sources of a password. Without `flag` and `variable`, only the prompt remains. */
export interface PasswordPlace {
  /** A file whose first line is the password; "-" means standard input. */
  readonly file?: string | undefined;
  readonly flag?: string;
  readonly variable?: string;
  /** The prompt on the terminal. */
  readonly question: string;
}

/** No password was given, and there is no terminal for a prompt. */
export class MissingPassword extends UsageError {}

/** Whether a password is given, so that no prompt is needed. */
export function hasPassword({ file, variable }: PasswordPlace, { process }: Caller): boolean {
  return file !== undefined || Boolean(variable && process.env(variable));
}

/**
 * Reads the password from its file, its environment variable or a prompt. Throws {@link MissingPassword} if none is
 * given and there is no terminal for a prompt.
 */
export async function readPassword(place: PasswordPlace, context: Caller): Promise<string> {
  const { process } = context;
  const password = place.file !== undefined
    ? await fromFile(place.file, context)
    : (place.variable && process.env(place.variable)) || await ask(place, context);
  if (password === "") throw new UsageError("the password is empty");
  return password;
}

/**
 * Runs the program in `sasl.password.command`, and returns the first line that it prints. Throws {@link CommandError}
 * if the program fails.
 */
export async function passwordFromCommand(command: string): Promise<string> {
  const [program, ...args] = commandWords(command);
  const { programOutput } = await import("../../common/platform/adapters/command_output.ts");
  const output = await programOutput(program!, args).catch((error) => {
    throw new CommandError(`sasl.password.command: ${messageOf(error)}`);
  });
  const password = firstLine(output);
  if (password === "") throw new CommandError("sasl.password.command: the command printed no password");
  return password;
}

/**
 * Splits a command line into words at white space outside quotes. A backslash is not an escape character, because
 * Windows paths contain backslashes.
 */
export function commandWords(command: string): string[] {
  const word = /(?:[^\s"']|"[^"]*"|'[^']*')+/g;
  const words = command.match(word) ?? [];
  if (words.length === 0 || command.replace(word, "").trim() !== "") {
    throw new UsageError(
      "sasl.password.command: invalid command; expected a program and its arguments, with balanced quotes",
    );
  }
  return words.map((one) => one.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

const firstLine = (text: string) => text.split(/\r\n?|\n/, 1)[0]!;

async function fromFile(file: string, { platform, process }: Caller): Promise<string> {
  const name = file === "-" ? "standard input" : file;
  try {
    const bytes = file === "-" ? await readLine(process.stdin) : platform.disk.readFile(file);
    return firstLine(savedText(name, bytes));
  } catch (error) {
    throw new UsageError(`the password cannot be read from ${name}: ${messageOf(error)}`);
  }
}

/** Reads exactly one line and no further bytes, because another password or records may follow. */
export async function readLine(stdin: InputStream): Promise<Uint8Array> {
  const byte = new Uint8Array(1);
  const line: number[] = [];
  while (await stdin.read(byte) > 0 && byte[0] !== 10) {
    if (line.push(byte[0]!) > MAX_BYTES) throw new UsageError(`the line is longer than ${MAX_BYTES} bytes`);
  }
  return new Uint8Array(line);
}

async function ask({ question, flag, variable }: PasswordPlace, context: Caller): Promise<string> {
  const { stdin } = context.process;
  if (!stdin.isTerminal || stdin.setRaw === undefined) {
    const advice = flag === undefined ? "" : `; pass ${flag} FILE or set ${variable}`;
    throw new MissingPassword(`missing password, and there is no terminal to ask for it${advice}`);
  }
  await say(context, question);
  stdin.setRaw(true);
  try {
    return await readKeys(stdin);
  } finally {
    stdin.setRaw(false);
    await say(context, "\n");
  }
}

const BACKSPACES = new Set([8, 127]);
const CTRL_C = 3;
const CTRL_D = 4;
const MAX_BYTES = 4096;

/** Reads keystrokes from a terminal up to the end of a line. */
async function readKeys(stdin: InputStream): Promise<string> {
  const key = new Uint8Array(1);
  let typed: number[] = [];
  while (await stdin.read(key) > 0) {
    const [code] = key as unknown as [number];
    if (code === 10 || code === 13 || code === CTRL_D) break;
    if (code === CTRL_C) throw new CommandError("interrupted", ExitCode.FAILED);
    // Backspace removes the whole last character, even if it has several bytes.
    if (BACKSPACES.has(code)) {
      typed = [...new TextDecoder().decode(new Uint8Array(typed))].slice(0, -1)
        .flatMap((sign) => [...new TextEncoder().encode(sign)]);
    } else if (typed.push(code) > MAX_BYTES) {
      throw new UsageError(`the password is longer than ${MAX_BYTES} bytes`);
    }
  }
  return new TextDecoder().decode(new Uint8Array(typed));
}
