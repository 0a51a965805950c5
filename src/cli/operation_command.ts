/**
 * Builds a command from an admin operation. The command connects, runs the operation or its plan, and prints the output.
 * A definition states only what differs from these defaults:
 * - The fields in the operation's REST path become arguments, and the other input fields become flags.
 * - An operation with `plan` changes the cluster, and also gets --dry-run.
 * - The operation's summary becomes the description, and its output a table or JSON.
 */

import { text } from "@optique/core/message";
import type { Parser } from "@optique/core/parser";
import { withCluster } from "../tools/access/connect.ts";
import type { ConnectionOptions } from "../tools/access/options.ts";
import type { Change } from "../tools/admin/change.ts";
import {
  type AnyOperation,
  type ChangeOperation,
  type GivenInput,
  type Operation,
  pathFields,
} from "../tools/admin/operation.ts";
import { InvalidValue, isOptional, type Schema, type Shape } from "../tools/admin/schema.ts";
import type { Cluster } from "../client/cluster.ts";
import { UsageError } from "../common/core/errors.ts";
import { isFields } from "../common/core/text/exact_json.ts";
import { type Command, defineCommand, type Fields, type ValuesOf } from "./command.ts";
import { type CliContext, sayLine, warn } from "./context.ts";
import { dryRunFlag, resultFlags } from "./shared/connection/flags.ts";
import { type Columns, printJson, printResult } from "./shared/terminal/output.ts";
import { argument, message, multiple, option, optional, toggle, valueOf } from "./shared/values/options.ts";

type Row = Readonly<Record<string, unknown>>;

/** The table of a command whose columns differ from the fields of its operation. With `-o json`, it prints the rows. */
export interface Layout<Output, Item> {
  readonly rows: (output: Output) => readonly Item[];
  readonly columns: Columns<Item>;
}

type Values<Own extends Fields> = Omit<ValuesOf<Own>, "dryRun">;

/** The context of a running command, with the values of its own options. */
type Invocation<Own extends Fields> = CliContext & { readonly values: Values<Own>; readonly dryRun: boolean };

interface Definition<Input, Output, Own extends Fields, Item>
  extends Pick<Command, "examples" | "details">, Partial<Pick<Command, "description">> {
  /** Replaces the generated arguments and flags. Each has the name of its input field, unless `input` converts them. */
  readonly options?: Own;
  /** The default is `resultFlags`. */
  readonly sharedOptions?: Fields;
  /** Converts the options to the operation's input. It returns a function if that needs requests to the cluster. */
  input?(
    values: Values<Own>,
    context: Invocation<Own>,
  ): Input | Promise<Input> | ((cluster: Cluster) => Promise<Input>);
  /** Replaces {@link withCluster}. */
  readonly connect?: <T>(
    options: ConnectionOptions,
    context: CliContext,
    use: (cluster: Cluster) => Promise<T>,
  ) => Promise<T>;
  /** Returns the action that the user must confirm, or null. A dry run never asks. */
  confirm?(changes: readonly Change[], context: Invocation<Own>): string | null | Promise<string | null>;
  readonly table?: Layout<Output, Item>;
  /** Prints an output that is more than one table. With null, the output is not printed. */
  readonly show?: ((output: Output, context: Invocation<Own>) => Promise<unknown>) | null;
  /** Whether a dry run prints the output too, in place of the table of changes. */
  readonly showsDryRun?: boolean;
  /** The line that a terminal gets for each change that was made. */
  said?(change: Change, values: Values<Own>): string;
}

/** Requires `input` if the options are not the operation's input. */
type Converted<Own extends Fields, Input> = Fields extends Own ? unknown
  : Values<Own> extends Input & Record<Exclude<keyof Own, keyof Input | "dryRun">, never> ? unknown
  : { readonly input: unknown };

export function commandOf<Input extends Shape, Output, Own extends Fields = Fields, Item = unknown>(
  operation: Operation<Input, Output> | ChangeOperation<Input, Output>,
  definition:
    & Definition<NoInfer<GivenInput<Input>>, NoInfer<Output>, Own, Item>
    & NoInfer<Converted<Own, GivenInput<Input>>>,
): Command {
  const { examples, details, table, confirm, said, connect = withCluster, sharedOptions = resultFlags } =
    definition;
  const { summary, description = "" } = operation;
  const own: Fields = definition.options ?? optionsOf(operation);
  // An operation with its own `dryRun` field prints its normal output in a dry run, not the table of changes.
  const hasOwnDryRun = definition.options === undefined && "dryRun" in own;
  const names = Object.keys(own).filter((name) => name !== "dryRun" || hasOwnDryRun);
  // The prefix prevents name clashes with the shared options. For example, both may have a `user`.
  const keyOf = (name: string) =>
    name in sharedOptions || (name === "dryRun" && hasOwnDryRun) ? `input.${name}` : name;
  const parsers = Object.entries(own).map(([name, parser]) => [keyOf(name), parser]);
  if ("plan" in operation && !("dryRun" in own)) parsers.push(["dryRun", dryRunFlag]);
  return defineCommand({
    options: Object.fromEntries(parsers) as Fields,
    sharedOptions,
    description: definition.description ??
      message`${text(`${summary}. ${description}`.replaceAll("`", "").trim())}`,
    ...details && { details },
    examples,
    async run(options, context) {
      const values = Object.fromEntries(names.map((name) => [name, options[keyOf(name)]])) as Values<Own>;
      const dryRun = options[keyOf("dryRun")] === true;
      const invocation = { ...context, values, dryRun };
      const given = await definition.input?.(values, invocation) ?? values;
      const inputFor = async (cluster: Cluster) =>
        (typeof given === "function" ? await given(cluster) : given) as GivenInput<Input>;
      const show = async (output: Output) => {
        if (definition.show !== undefined) await definition.show?.(output, invocation);
        else if (table !== undefined) await printResult(context, table.rows(output), table.columns);
        else if (operation.output !== undefined) await printOutput(output as Row, context);
      };
      const connection = options as unknown as ConnectionOptions;
      if (!("plan" in operation)) {
        return await show(
          await connect(
            connection,
            context,
            async (cluster) => await operation.run(cluster, await inputFor(cluster)),
          ),
        );
      }
      const { confirmedPlan, runPlan } = await import("./shared/change.ts");
      return await connect(connection, context, async (cluster) => {
        const input = await inputFor(cluster);
        const ask = async (changes: readonly Change[]) =>
          dryRun ? null : await confirm?.(changes, invocation) ?? null;
        const plan = await confirmedPlan(() => operation.plan(cluster, input), ask, context);
        return await runPlan(plan, {
          cluster,
          context,
          dryRun,
          show,
          showsDryRun: definition.showsDryRun ?? hasOwnDryRun,
          ...said && { said: (change: Change) => said(change, values) },
        });
      });
    },
  });
}

function optionsOf(operation: AnyOperation): Fields {
  const inPath = pathFields(operation);
  // A list of objects gets no flag. Only API clients send one, to run exactly the plan that they have previewed.
  const fields = Object.entries(operation.input as Shape).filter(([, { json }]) =>
    !isFields(json["items"]) || json["items"]["type"] !== "object"
  );
  return Object.fromEntries(
    fields.map(([name, schema]) => [name, parserOf(name, schema, inPath.includes(name))]),
  );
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
  // A nested object is only in the JSON output, because some rows lack it and the columns of a pipe are fixed.
  const columns = Object.keys(rows[0] ?? {}).filter((name) => !isFields(rows[0]![name])).map((
    name,
  ) => [dashed(name).replaceAll("-", " ").toUpperCase(), name]);
  await printResult(context, rows, Object.fromEntries(columns));
  await warn(context, warnings as string[] | undefined);
  if (output["hasMore"] === true) {
    await sayLine(context, `only the first ${rows.length} are shown; raise --limit for more`);
  }
}
