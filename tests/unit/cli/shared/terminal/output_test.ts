/** What names of others can do to a terminal: nothing. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../../../src/client/errors.ts";
import { type CliContext, complain, print, say } from "../../../../../src/cli/context.ts";
import { exitCodeOf } from "../../../../../src/cli/exit.ts";
import { printJson, printTable } from "../../../../../src/cli/shared/terminal/output.ts";
import { shellWord } from "../../../../../src/common/core/text/shell_word.ts";
import { styleFor } from "../../../../../src/cli/shared/terminal/style.ts";
import { CommandError } from "../../../../../src/common/core/command_error.ts";
import { unixTest } from "../../../../harness/systems.ts";
import { FakeProcess, platformWith } from "../../fake_process.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { StoreError } from "../../../../../src/engine/tier/store/object_store.ts";

const EVIL = "g\x1b[2J\x1b]0;owned\x07\x1b[31m\nroot\tadmin\r\x9b1m\u202e\u2028";
const SHOWN = "g\\u001b[2J\\u001b]0;owned\\u0007\\u001b[31m\\nroot\\tadmin\\r\\u009b1m\\u202e\\u2028";

function world(isTerminal: boolean) {
  const process = new FakeProcess({ args: [], isTerminal });
  const context: CliContext = { process, platform: platformWith(), command: "sluice group list" };
  return { process, context };
}

Deno.test("a table prints one line per row, with control characters escaped, both in a pipe and on a terminal", async () => {
  const table = { heads: ["GROUP", "LAG"], rows: [[EVIL, 7], ["b", 8]] };
  const pipe = world(false);
  await printTable(pipe.context, table);
  assert.equal(pipe.process.stdout.text, `${SHOWN}\t7\nb\t8\n`);
  const terminal = world(true);
  await printTable(terminal.context, table);
  const [, first, second, ...rest] = terminal.process.stdout.text.split("\n");
  assert.equal(first, `${SHOWN}    7`);
  assert.match(second!, /^b +8$/);
  assert.deepEqual(rest, [""]);
});

Deno.test("a table cell keeps its colour on a terminal, while control characters in its text are escaped", async () => {
  const { process, context } = world(true);
  const { green } = styleFor(process.stdout, process);
  await printTable(context, { heads: ["STATE"], rows: [[{ text: EVIL, style: green }]] });
  assert.equal(process.stdout.text.split("\n")[1], `\x1b[32m${SHOWN}\x1b[39m`);
});

Deno.test("control sequences in messages are escaped, and style codes are kept only on a terminal", async () => {
  const { process, context } = world(true);
  const { bold } = styleFor(process.stdout, process);
  await print(context, `${bold("orders")} \x1b[2J\x1b[5m\n`);
  assert.equal(process.stdout.text, "\x1b[1morders\x1b[22m \\u001b[2J\\u001b[5m\n");
  await say(context, "a\x1b]0;x\x07\n");
  await complain(context, `there is no group "${EVIL}"`);
  assert.equal(
    process.stderr.text,
    `a\\u001b]0;x\\u0007\nsluice group list: there is no group "${SHOWN}"\n`,
  );
  const pipe = world(false);
  await print(pipe.context, "\x1b[1morders\x1b[22m\n");
  assert.equal(pipe.process.stdout.text, "\\u001b[1morders\\u001b[22m\n");
});

Deno.test("line breaks in names and broker messages are escaped in error output", async () => {
  const { process, context } = world(false);
  const error = new CommandError([`group "${EVIL}" is Stable`, "Stop its consumers first."]);
  assert.equal(await exitCodeOf(error, context), 1);
  await exitCodeOf(new BrokerError(`delete group "${EVIL}"`, 68, "it has\nmembers"), context);
  assert.deepEqual(process.stderr.text.split("\n"), [
    `sluice group list: group "${SHOWN}" is Stable`,
    "Stop its consumers first.",
    `sluice group list: delete group "${SHOWN}": it has\\nmembers (NON_EMPTY_GROUP)`,
    "",
  ]);
});

Deno.test("an authorization error shows how an administrator can grant the permission", async () => {
  const { process, context } = world(false);
  assert.equal(
    await exitCodeOf(new BrokerError(`topic "t"`, ErrorCode.TOPIC_AUTHORIZATION_FAILED), context),
    1,
  );
  assert.match(process.stderr.text, /\(TOPIC_AUTHORIZATION_FAILED\)\n.*"sluice acl add".*\n$/);
});

Deno.test("an error whose message merely contains TOPIC_AUTHORIZATION_FAILED gets no advice to add an ACL", async () => {
  const { process, context } = world(false);
  await exitCodeOf(new StoreError("get (TOPIC_AUTHORIZATION_FAILED)"), context);
  assert.doesNotMatch(process.stderr.text, /acl add/);
});

Deno.test("JSON output escapes control characters in names, and parses back to the original names", async () => {
  const { process, context } = world(true);
  await printJson(context, { name: EVIL });
  assert.deepEqual(JSON.parse(process.stdout.text), { name: EVIL });
  // deno-lint-ignore no-control-regex
  assert.doesNotMatch(process.stdout.text, /[\x1b\x9b\u202e]/);
});

unixTest(
  "an argument quoted for a suggested shell command reaches the program unchanged, without command substitution",
  async () => {
    const words = [
      "orders-1",
      "a b",
      "$(id)`id`",
      "it's",
      "a\\b",
      "-n",
      "~",
      "",
      "x\ny\x1b'\\$(id)",
      "a=b",
      "é*",
    ];
    const { stdout } = await new Deno.Command("bash", {
      args: ["-c", `printf '%s\\0' ${words.map(shellWord).join(" ")}`],
    }).output();
    assert.deepEqual(new TextDecoder().decode(stdout).split("\0").slice(0, -1), words);
    assert.equal(shellWord("certificates/node-1.pem"), "certificates/node-1.pem");
  },
);
