/** Words, help pages and exit codes. */

import assert from "node:assert/strict";
import { catalog } from "../../../src/cli/catalog.ts";
import { type Leaf, route } from "../../../src/cli/command_tree.ts";
import { translated } from "../../../src/cli/other_tools.ts";
import { syntaxOf } from "../../../src/cli/shared/parser_docs.ts";
import { VERSION } from "../../../src/common/core/version.ts";
import { MemoryNetwork } from "../../../src/common/platform/network/memory_network.ts";
import { leavesOf, sluiceCommandsIn } from "./command_lines.ts";
import { runProgram } from "./fake_process.ts";

const run = (line: string, environment: Record<string, string> = {}) =>
  runProgram({ args: line === "" ? [] : line.split(" "), environment });

const syntaxOfCommand = async (name: string) =>
  syntaxOf(await (route([name], catalog).target as Leaf).load());
const [BROKER, CONSUME] = [await syntaxOfCommand("broker"), await syntaxOfCommand("consume")];

Deno.test("--version prints the version and nothing else", async () => {
  assert.deepEqual(await run("--version"), { code: 0, stdout: `sluice ${VERSION}\n`, stderr: "" });
});

Deno.test("a missing command is a usage error, and the help goes to standard error", async () => {
  const { code, stdout, stderr } = await run("");
  assert.equal(code, 2);
  assert.equal(stdout, "");
  assert.match(stderr, /Usage: sluice COMMAND/);
});

Deno.test("an unknown command exits with 2 and suggests the most similar command", async () => {
  const top = await run("brokr");
  assert.equal(top.code, 2);
  assert.match(top.stderr, /^sluice: unknown command "brokr"; did you mean "sluice broker"\?\n/);
  const nested = await run("topic crate");
  assert.match(
    nested.stderr,
    /^sluice topic: unknown command "crate"; did you mean "sluice topic create"\?\n/,
  );
});

Deno.test("a Kafka tool name such as kafka-topics.sh exits with 2 and suggests the equivalent sluice command", async () => {
  for (
    const [line, wanted] of [
      ["kafka-topics.sh --list", "sluice topic"],
      ["kafka-dump-log --files x", "sluice log dump"],
      ["server", "sluice broker"],
      ["help kafka-topics", "topic"],
    ] as const
  ) {
    const { code, stderr } = await run(line);
    assert.equal(code, 2, line);
    assert.ok(stderr.includes(`did you mean "${wanted}"?`), stderr);
  }
});

Deno.test("sluice broker accepts a positional properties file and --override, as kafka-server-start does", async () => {
  assert.deepEqual(
    translated(["server.properties", "--override", "log.dirs=d"], BROKER),
    ["--config", "server.properties", "--set", "log.dirs=d"],
  );
  const wrong = await run("broker --override log.segment.byte=1");
  assert.match(wrong.stderr, /did you mean log\.segment\.bytes\?/);
});

Deno.test("parse.key, print.key and key.separator of Kafka's console tools are translated to --key-separator and --format", () => {
  const separator = ["--property", "key.separator=:"];
  const words = (first: string) => translated(["t", "--property", first, ...separator], CONSUME);
  assert.deepEqual(words("parse.key=true"), ["t", "--key-separator", ":"]);
  assert.deepEqual(words("print.key=true"), ["t", "--format", "%k:%v"]);
  assert.deepEqual(words("parse.key=false"), ["t"]);
  assert.deepEqual(translated(["t", "--reader-property", "parse.key=true"], CONSUME), [
    "t",
    "--key-separator",
    "\\t",
  ]);
  assert.deepEqual(translated(["t", "--property", "linger.ms=5"], CONSUME), ["t", "--set", "linger.ms=5"]);
});

Deno.test("an unknown option exits with 2 and suggests the most similar option", async () => {
  const { code, stderr } = await run("consume t --form start");
  assert.equal(code, 2);
  assert.match(stderr, /^sluice consume: .*"--form"/);
  assert.match(stderr, /--from/);
  assert.match(stderr, /Try "sluice consume --help"\.\n$/);
});

Deno.test("an option other than a connection option before the command name is a usage error with exit code 2", async () => {
  const { code, stderr } = await run("--output json topic list");
  assert.equal(code, 2);
  assert.match(stderr, /unexpected "--output" before the command/);
});

Deno.test("an invalid option value exits with 2, and the error states the option, the value and the expected format", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["broker --listen nowhere", /--listen.*invalid address "nowhere"; expected HOST:PORT/],
    ["broker --log-level loud", /--log-level.*"loud"/],
    [
      "broker --set log.segment.byte=1",
      /log\.segment\.byte: unknown config; did you mean log\.segment\.bytes\?/,
    ],
    ["broker --set x", /--set.*invalid setting "x"; expected KEY=VALUE/],
    ["broker --node-id -1", /--node-id/],
    ["broker --ephemeral --data-dir d", /--ephemeral and --data-dir/],
    ["topic create t --partitions none", /--partitions.*"none"/],
    ["topic create t -c retention.ms=soon", /retention\.ms: "soon" is not a duration; expected/],
    ["topic create t --config cleanup.policy", /invalid setting "cleanup\.policy"; expected KEY=VALUE/],
    [
      "topic create t --config a --config b",
      /only one client config file is allowed, but "b" is a second one/,
    ],
    ["topic trim t", /--before/],
    ["topic create", /Expected the name of at least one topic/],
    ["topic alter t", /missing option; pass --partitions, --replication-factor, --config or --delete-config/],
    ["consume t --from yesterday", /--from.*invalid position "yesterday"; expected start, end/],
    ["consume t --format %x", /--format: unknown placeholder "%x" in "%x"/],
    ["consume t --count 0", /--count/],
    ["produce t --rate fast", /--rate.*invalid rate "fast"/],
    ["produce t --acks 2", /--acks.*"2"/],
    ["produce t --format json --tombstone", /cannot be used with JSON input/],
    ["completions tcsh", /"tcsh"/],
  ];
  for (const [line, wanted] of cases) {
    const { code, stdout, stderr } = await run(line);
    assert.equal(code, 2, `${line}: ${stderr}`);
    assert.equal(stdout, "", line);
    assert.match(stderr, wanted, line);
  }
});

Deno.test("an empty --config is ignored, as when a script passes an unset variable", async () => {
  const args = ["topic", "list", "--timeout", "1ms", "--config", ""];
  const { code, stderr } = await runProgram({ args, environment: { SLUICE_BOOTSTRAP: "broker.test:7" } });
  assert.equal(code, 3, stderr);
});

Deno.test("an unreachable cluster makes a command exit with 3 and print the address and a hint about SLUICE_BOOTSTRAP", async () => {
  const { code, stderr } = await run("topic list --timeout 1ms", { SLUICE_BOOTSTRAP: "broker.test:7" });
  assert.equal(code, 3);
  assert.match(stderr, /no broker can be reached at broker\.test:7/);
  assert.match(stderr, /SLUICE_BOOTSTRAP/);
});

Deno.test("a bootstrap port that accepts connections but never responds exits with 3 and a hint that the port may be an HTTP port", async () => {
  const network = new MemoryNetwork();
  const { address: { port } } = network.listen({ host: "127.0.0.1", port: 0 });
  const args = ["topic", "list", "--timeout", "100ms", "-b", `127.0.0.1:${port}`];
  const { code, stderr } = await runProgram({ args }, network);
  assert.equal(code, 3);
  assert.match(stderr, /no response within .*\n.*the Kafka port \(9092.* HTTP uses/);
});

Deno.test("a misspelled config name is refused with a suggestion of the correct name, before any broker is contacted", async () => {
  const cases: readonly (readonly [string, string])[] = [
    [
      "topic create t -c cleanup.polisy=compact",
      "cleanup.polisy: unknown config; did you mean cleanup.policy?",
    ],
    ["topic alter t -d retension.ms", "retension.ms: unknown config; did you mean retention.ms?"],
    [
      "config set retension.ms=1h --topic t",
      "retension.ms: unknown config; did you mean retention.ms?",
    ],
    ["config set retension.ms --topic t", "retension.ms: unknown config; did you mean retention.ms?"],
  ];
  for (const [line, wanted] of cases) {
    const command = line.split(" ").slice(0, 2).join(" ");
    assert.deepEqual(await run(line), { code: 1, stdout: "", stderr: `sluice ${command}: ${wanted}\n` });
  }
});

Deno.test("when --timeout 1 expires, the error explains that the value means 1 ms and suggests --timeout 1s", async () => {
  const short = await run("topic list -b 127.0.0.1:1 --timeout 1");
  assert.equal(short.code, 3);
  assert.match(short.stderr, /^The --timeout of 1 ms expired; for seconds, write "--timeout 1s"\.$/m);
  assert.doesNotMatch((await run("topic list -b 127.0.0.1:1 --timeout 200ms")).stderr, /ms expired/);
});

Deno.test("an invalid address in SLUICE_BOOTSTRAP exits with 2 and an error that includes the variable's name", async () => {
  const { code, stderr } = await run("topic list", { SLUICE_BOOTSTRAP: "a:b:c" });
  assert.equal(code, 2);
  assert.match(stderr, /SLUICE_BOOTSTRAP: invalid address "a:b:c"/);
});

Deno.test("every command has a help page of at most 80 columns with a usage line and examples", async () => {
  for (const [path] of leavesOf(catalog)) {
    const name = `sluice ${path.join(" ")}`;
    const { code, stdout, stderr } = await runProgram({ args: [...path, "--help"] });
    assert.equal(code, 0, name);
    assert.equal(stderr, "", name);
    assert.ok(stdout.startsWith(`Usage: ${name}`), name);
    assert.match(stdout, /\nExamples:\n {2}#/, name);
    for (const line of stdout.split("\n")) assert.ok(line.length <= 80, `${name}: ${line}`);
    assert.doesNotMatch(stdout, /\.{4}/, `${name}: what may be repeated is marked once`);
    for (const line of stdout.split("\n")) assert.equal(line, line.trimEnd(), `${name}: ${line}`);
    const asked = await runProgram({ args: ["help", ...path] });
    assert.equal(asked.stdout, stdout, `sluice help ${path.join(" ")}`);
  }
});

Deno.test("every example on a help page is accepted by its command's parser", async () => {
  const { parseOptions } = await import("../../../src/cli/parse.ts");
  for (const [, leaf] of leavesOf(catalog)) {
    const command = await leaf.load();
    for (const [line] of command.examples) {
      for (const words of sluiceCommandsIn(line)) {
        const found = route(words, catalog);
        assert.ok("load" in found.target, line);
        parseOptions(await found.target.load(), found.rest);
      }
    }
  }
});

Deno.test("an empty SLUICE_BOOTSTRAP or SLUICE_CONTEXT is refused, and selects no other cluster", async () => {
  for (const name of ["SLUICE_BOOTSTRAP", "SLUICE_CONTEXT"]) {
    const { code, stderr } = await run("topic list --timeout 1ms", { [name]: "" });
    assert.deepEqual([code, stderr.includes(`${name} is empty`)], [2, true], stderr);
  }
});
