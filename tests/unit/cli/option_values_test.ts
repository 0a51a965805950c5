/** A bad value of an option is wrong usage in every command, and never changes the meaning of the other words. */

import { parseSync } from "@optique/core/parser";
import assert from "node:assert/strict";
import { catalog } from "../../../src/cli/catalog.ts";
import type { Command } from "../../../src/cli/command.ts";
import { type Leaf, route } from "../../../src/cli/command_tree.ts";
import { parseOptions } from "../../../src/cli/parse.ts";
import { docsOf } from "../../../src/cli/shared/parser_docs.ts";
import { UsageError } from "../../../src/common/core/errors.ts";
import { leavesOf, sluiceCommandsIn } from "./command_lines.ts";

const MALFORMED = ["orders:", "a:0,", "a:2-0", "=", "1x"];
const GOOD = ["orders", "1", "a=b", "a:1", "a:0=1", "a:0=1:/d", "1s"];

/** The parsed options; null for wrong usage, which ends a command with 2 before it runs. */
function parsed(command: Command, words: readonly string[]): Record<string, unknown> | null {
  try {
    return parseOptions(command, words) as Record<string, unknown>;
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}

async function parsedLine(line: string) {
  const { target, rest } = route(line.split(" "), catalog);
  return parsed(await (target as Leaf).load(), rest);
}

Deno.test("every command refuses an option without its value, and never treats an invalid value as a positional argument", async () => {
  for (const [path, leaf] of leavesOf(catalog)) {
    const command = await leaf.load();
    const options = docsOf(command).sections.flatMap((one) => one.options);
    const changes = options.some(({ names }) => names.includes("--dry-run"));
    const example = command.examples.flatMap(([line]) => sluiceCommandsIn(line))
      .find((words) => path.every((word, at) => words[at] === word))!.slice(path.length);
    for (const { names, metavar, repeats, choices } of options.filter(({ metavar }) => metavar)) {
      const name = names.at(-1)!;
      const at = example.findIndex((word) => names.includes(word));
      const base = (at < 0 ? example : example.toSpliced(at, 2)).filter((word) => word !== "--");
      const good = [...choices, ...GOOD].find((value) => parsed(command, [...base, `${name}=${value}`]));
      for (const words of repeats && good ? [base, [...base, name, good]] : [base]) {
        const refuses = (...bad: string[]) =>
          assert.equal(parsed(command, [...words, ...bad]), null, [...path, ...words, ...bad].join(" "));
        refuses(name);
        if (!/^(TEXT|TEMPLATE)$/.test(metavar!)) {
          refuses(name, changes ? "--dry-run" : name);
          refuses(name, "--");
        }
        if (
          changes &&
          !["--client-id", "--config", "--command-config", "--groups", "--follow-trims"].includes(name)
        ) {
          refuses(name, "");
          refuses(`${name}=`);
        }
        // The library alone says whether a value is malformed.
        for (const value of MALFORMED) {
          if (!parseSync(command.parser as never, [...words, name, value]).success) refuses(name, value);
        }
      }
    }
  }
});

Deno.test("another tool's --topic option is translated to a positional argument only for commands whose argument is a topic", async () => {
  for (
    const line of [
      "group delete app --topic orders: --bootstrap-server a:1",
      "group delete app -t orders:",
      "user delete --topic orders",
      "schema delete --topic orders",
      "topic delete --topic orders --force=false",
      "topic delete a.properties --topic",
      "topic delete orders --topic --force",
      "topic list --topic a,",
    ]
  ) assert.equal(await parsedLine(line), null, line);
  const own = await parsedLine("group delete app --topic orders");
  for (const name of ["-t", "--topics"]) {
    assert.deepEqual(await parsedLine(`group delete app ${name} orders`), own);
  }
  assert.deepEqual(
    await parsedLine("group delete app --topic orders --bootstrap-server=a:1"),
    await parsedLine("group delete app --topic orders -b a:1"),
  );
  assert.deepEqual(await parsedLine("topic delete --topic a,b"), await parsedLine("topic delete a b"));
  assert.deepEqual(
    await parsedLine("produce --topic a --value -orders"),
    await parsedLine("produce a --value -orders"),
  );
});

Deno.test("mirror alter accepts an empty value for --groups", async () => {
  assert.deepEqual((await parsedLine("mirror alter old --groups "))?.["groups"], [[""]]);
});
