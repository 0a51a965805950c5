/**
 * Builds a command from an admin operation, for catalog.ts. The fields in the operation's REST path become arguments,
 * other input fields become flags, and the output becomes a table. An operation with `plan` changes the cluster, and
 * also gets --dry-run.
 */

import { text } from "@optique/core/message";
import type { Parser } from "@optique/core/parser";
import { type AnyOperation, pathFields } from "../tools/admin/operation.ts";
import { InvalidValue, isOptional, type Schema, type Shape } from "../tools/admin/schema.ts";
import { UsageError } from "../common/core/errors.ts";
import { isFields, printExact } from "../common/core/text/exact_json.ts";
import { type Command, defineCommand } from "./command.ts";
import { readCluster } from "../tools/access/connect.ts";
import { resultFlags } from "./shared/connection/flags.ts";
import { type CliContext, sayLine, warn } from "./context.ts";
import { argument, message, multiple, option, optional, toggle, valueOf } from "./shared/values/options.ts";
import { type Cell, type Columns, printJson, printResult } from "./shared/terminal/output.ts";
import { dryRunFlag, runChange } from "./shared/change.ts";

type Row = Readonly<Record<string, unknown>>;

/** The table of a command whose columns differ from the fields of its operation. With `-o json`, it prints the rows. */
export interface Layout<Output, Item> {
  readonly rows: (output: Output) => readonly Item[];
  readonly columns: Columns<Item>;
}

export function commandOf<Output, Item>(
  operation: AnyOperation,
  examples: Command["examples"],
  layout?: Layout<Output, Item>,
): Command {
  // A list of objects gets no flag. Only API clients send one, to run exactly the plan that they have previewed.
  const fields: Shape = Object.fromEntries(
    Object.entries(operation.input as Shape).filter(([, { json }]) =>
      !isFields(json["items"]) || json["items"]["type"] !== "object"
    ),
  );
  const inPath = pathFields(operation);
  const { summary, description = "", output } = operation;
  // The prefix `input.` prevents name clashes between the operation's fields and the connection options. For example,
  // both may have a `user`.
  const parsers = Object.entries(fields).map((
    [name, schema],
  ) => [`input.${name}`, parserOf(name, schema, inPath.includes(name))]);
  if ("plan" in operation && !("dryRun" in fields)) parsers.push(["dryRun", dryRunFlag]);
  return defineCommand({
    options: Object.fromEntries(parsers) as Record<never, Parser>,
    sharedOptions: resultFlags,
    description: message`${text(`${summary}. ${description}`.replaceAll("`", "").trim())}`,
    examples,
    async run(options, context) {
      const input = Object.fromEntries(
        Object.keys(fields).map((name) => [name, (options as Row)[`input.${name}`]]),
      );
      const show = async (result: Row) => {
        if (layout !== undefined) await printResult(context, layout.rows(result as Output), layout.columns);
        else if (output !== undefined) await printOutput(result, context);
      };
      if ("plan" in operation) {
        // An operation with its own `dryRun` field prints its normal output in a dry run, not the table of changes.
        const ownDryRun = "dryRun" in fields && { dryRun: input["dryRun"] === true, showsDryRun: true };
        return await runChange(operation, input, { options, context, show, ...ownDryRun });
      }
      return await show(await readCluster(operation, input, { options, context }));
    },
  });
}

/** Converts a camel-case field name to a dashed name: `dryRun` becomes `dry-run`. */
const dashed = (name: string) => name.replaceAll(/[A-Z]/g, "-$&").toLowerCase();

/** The field `user` becomes `--for`, as in `acl list`, because `--user` is the login flag of every command. */
const flagOf = (name: string) => `--${name === "user" ? "for" : dashed(name)}` as const;

function parserOf(name: string, schema: Schema<unknown>, isArgument: boolean): Parser {
  const description = message`${text(String(schema.json["description"] ?? "").replaceAll("`", ""))}`;
  if (schema.json["type"] === "boolean") return toggle(flagOf(name), description);
  const isList = schema.json["type"] === "array";
  const value = valueOf(dashed(name).toUpperCase() as "VALUE", (word) => {
    try {
      return isList ? (schema.parse!(word) as unknown[])[0] : schema.parse!(word);
    } catch (error) {
      throw error instanceof InvalidValue ? new UsageError(error.message) : error;
    }
  });
  if (isArgument) return argument(value, { description });
  const flag = option(flagOf(name), value, { description });
  if (isList) return multiple(flag, { min: isOptional(schema) ? 0 : 1 });
  return isOptional(schema) ? optional(flag) : flag;
}

/** Prints the first list in the output as a table. An output that has no list is printed as a single row. */
async function printOutput(output: Row, context: CliContext): Promise<void> {
  if (context.isJson) return await printJson(context, output);
  const { warnings, ...result } = output;
  const rows: readonly Row[] = Object.values(result).find(Array.isArray) ?? [result];
  const columns = Object.keys(rows[0] ?? {}).map((name) => [
    dashed(name).replaceAll("-", " ").toUpperCase(),
    (row: Row) => cellOf(row[name]),
  ]);
  await printResult(context, rows, Object.fromEntries(columns));
  await warn(context, warnings as string[] | undefined);
  if (output["hasMore"] === true) {
    await sayLine(context, `only the first ${rows.length} are shown; raise --limit for more`);
  }
}

function cellOf(value: unknown): Cell {
  if (value === null || value === undefined) return "-";
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "string") return value;
  return Array.isArray(value) ? value.map(cellOf).join(",") : printExact(value);
}
