/** `sluice help`: the list of pages, and a page on a terminal and in a pipe. */

import assert from "node:assert/strict";
import { anchorOf } from "../../../src/manual/markdown.ts";
import { parseMarkdown } from "../../../src/manual/parse_markdown.ts";
import { pageText } from "../../../src/cli/help/manual_page.ts";
import { styleFor } from "../../../src/cli/shared/terminal/style.ts";
import { manualPages } from "../../../src/manual/pages.ts";
import { main } from "../../../src/cli/main.ts";
import { FakeProcess, platformWith, runProgram } from "./fake_process.ts";

Deno.test("sluice help lists the commands and manual pages in at most 50 lines, with the same output as --help", async () => {
  const { code, stdout } = await runProgram({ args: ["help"] });
  assert.equal(code, 0);
  for (const { name } of manualPages) assert.match(stdout, new RegExp(`  ${name}\\s`));
  const lines = stdout.trimEnd().split("\n");
  assert.ok(lines.length <= 50, `${lines.length} lines`);
  assert.ok(lines.indexOf("Manual:") < lines.indexOf("Commands:"));
  assert.equal(stdout, (await runProgram({ args: ["--help"] })).stdout);
});

Deno.test("--help prints the examples first, followed by at most four lines of connection options", async () => {
  for (const command of ["consume", "topic create", "stream run"]) {
    const { stdout } = await runProgram({ args: [...command.split(" "), "--help"] });
    const [before, connection] = stdout.split(/^Connection options.*\n/m) as [string, string];
    assert.match(before, /^Examples:/m);
    assert.doesNotMatch(before, /^ +(-b, --bootstrap|--password-file)/m);
    assert.match(connection, /-b, --bootstrap HOST:PORT.*--command-config FILE.*--password-file FILE/s);
    assert.ok(connection.trimEnd().split("\n").length <= 4, connection);
  }
  assert.doesNotMatch((await runProgram({ args: ["broker", "--help"] })).stdout, /Connection options/);
});

Deno.test("every manual page fits in 80 columns, except for code blocks and single words that are longer", async () => {
  for (const { name } of manualPages) {
    const { code, stdout } = await runProgram({ args: ["help", name] });
    assert.equal(code, 0);
    assert.match(stdout, /^[A-Z]/, name);
    const long = stdout.split("\n").filter((line) => line.length > 80 && !/^ {4}/.test(line));
    for (const line of long) assert.match(line, /^ *\S+$/, `${name}: ${line}`);
    assert.doesNotMatch(stdout, /\]\(|^\||```/m, `${name}: no marks are left`);
  }
});

Deno.test("sluice help opens a manual page in the pager on a terminal, and prints it directly when the output is piped", async () => {
  const process = new FakeProcess({ args: ["help", "limits"], isTerminal: true });
  assert.equal(await main(process, () => Promise.resolve(platformWith())), 0);
  assert(process.paged.startsWith("\x1b[1mLimits\x1b[22m\n"));
  assert.equal(process.stdout.text, "");
  const piped = new FakeProcess({ args: ["help", "limits"] });
  await main(piped, () => Promise.resolve(platformWith()));
  assert.equal(piped.paged, "");
  assert.match(piped.stdout.text, /^Limits\n/);
});

Deno.test("help for an unknown page exits with 2 and suggests the closest page name", async () => {
  const { code, stderr } = await runProgram({ args: ["help", "secruity"] });
  assert.equal(code, 2);
  assert.match(
    stderr,
    /^sluice help: unknown command or page "secruity"; did you mean "security"\?\n/,
  );
});

Deno.test("help with other words prints the section that fits best, and commands for the next ones", async () => {
  for (
    const [words, heading] of [
      ["tls", /with TLS/],
      ["lag", /consumer lag/],
      ["dlq", /^Dead-letter/],
      ["docker", /^Docker/],
      ["security quotas", /^Quotas/],
      ["deleted a topic by mistake", /^Recover a topic/],
    ] as const
  ) {
    const { code, stdout } = await runProgram({ args: ["help", ...words.split(" ")] });
    assert.equal(code, 0, words);
    assert.match(stdout.split("\n")[0]!, heading);
  }
  const { stdout } = await runProgram({ args: ["help", "lag"] });
  const others = [...stdout.split("Other sections:")[1]!.matchAll(/^ {2}sluice help (\S+) (\S+)$/gm)];
  assert.equal(others.length, 4);
  for (const [, page, anchor] of others) {
    const [title] = (await runProgram({ args: ["help", page!, anchor!] })).stdout.split("\n");
    assert.equal(anchorOf([{ kind: "text", text: title! }]), anchor);
  }
  assert.match((await runProgram({ args: ["help", "topic", "crate"] })).stderr, /did you mean "create"/);
});

/** Questions of a new user, each with the first line of its answer. */
const QUESTIONS = {
  "how do I create a topic": "Create a topic",
  "I deleted a topic by mistake": "Recover a topic that was deleted by mistake",
  "why does my group lag": "Why does my group lag?",
  "how do I use the tools with a hosted Kafka": "Use the tools with a hosted Kafka",
  "connect to Confluent Cloud": "Use the tools with a hosted Kafka",
  "broker is down": "A broker is down",
  "disk is full": "A disk is full",
  "enable tls": "One node with TLS (SSL)",
  "add a user": "A cluster with TLS and passwords",
  "read messages from the beginning": "Send and read lines",
  "consume from a timestamp": "Usage: sluice consume TOPIC... [OPTION]...",
  "produce json": "JSON",
  "export a topic to a file": "Export and import topics",
  "how long are messages kept": "Retention",
  "message too large": "What is the maximum message size?",
  "can I lose data": "When acknowledged records can be lost",
  "change the port": "Running a node",
  "run in docker": "Docker and Docker Compose",
  "add a node to the cluster": "Add a broker and rebalance partitions",
  "retry failed jobs": "Retry failed jobs with backoff",
  "connect from python": "Python",
  "limit client bandwidth": "Quotas",
  "reset password": "Change a password",
  "memory usage": "Memory",
  "grant read access": "Authorization with ACLs",
  "seek group earliest": "Reset offsets to replay or skip records",
  "leader broker dies": "Failover and firewall ports",
  "limit topic size": "Retention",
  "switch cluster profile": "Connect to other clusters with contexts",
  "committed offsets expire": "Offset retention and deleting a group",
  "create sasl user": "A cluster with TLS and passwords",
  "register avro schema": "The schema registry",
};

async function firstLineOfHelp(words: string): Promise<string> {
  return (await runProgram({ args: ["help", ...words.split(" ")] })).stdout.split("\n")[0]!;
}

Deno.test("one sluice help command leads to the answer of each everyday question", async () => {
  const answers: Record<string, string> = {};
  for (const question of Object.keys(QUESTIONS)) answers[question] = await firstLineOfHelp(question);
  assert.deepEqual(answers, QUESTIONS);
});

Deno.test("help with a command and its arguments explains the command, including its details", async () => {
  for (const words of ["consume orders", "topic create orders", "mirror create production"]) {
    assert.match(await firstLineOfHelp(words), /^Usage: /, words);
  }
  const { stdout } = await runProgram({ args: ["help", "produce"] });
  assert.match(stdout, /^Edited exports:\n {2}To change a value[^]*^Examples:/m);
});

function printed(markdown: string, width: number): string {
  const process = new FakeProcess({ args: [] });
  return pageText(parseMarkdown(markdown), { width, style: styleFor(process.stdout, process) });
}

const TABLE = `| name | default | meaning |
| --- | --- | --- |
| \`a.b\` | 1 | How much there may be of it before others wait |
| \`c\` |  | See [limits](limits.md) |`;

Deno.test("a manual table is wrapped to the terminal width, and is printed as paragraphs if the terminal is too narrow", () => {
  assert.equal(
    printed(TABLE, 50),
    `  name   default  meaning
  \`a.b\`  1        How much there may be of it
                  before others wait
  \`c\`             See limits (sluice help limits)
`,
  );
  assert.equal(
    printed(TABLE, 34),
    `  \`a.b\`
      default: 1
      meaning: How much there may
      be of it before others wait

  \`c\`
      meaning: See limits (sluice
      help limits)
`,
  );
});

Deno.test("each --join command in the tutorial passes a --node-id that matches the number in its --data-dir", () => {
  const page = Deno.readTextFileSync(new URL("../../../src/manual/tutorial.md", import.meta.url));
  const ids = page.split("\n").filter((line) => line.includes("--join"))
    .map((line) => [/--node-id (\d)/.exec(line)?.[1], /--data-dir node-(\d)/.exec(line)?.[1]]);
  assert.deepEqual(ids, [["2", "2"], ["3", "3"]]);
});
