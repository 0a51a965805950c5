/** The completions in the shells that they are for; shells that are not installed are left out. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";

const completions = fileURLToPath(new URL("../../../completions/", import.meta.url));

/** Names that others chose for their groups: a shell would take most of them for something else. */
const groups = [
  ...[
    "billing",
    "my group",
    "it's",
    'say "hi"',
    "co:lon:x",
    "DOMAIN\\user",
    "team@eu",
    "*",
    "~",
    "-n",
    "é ü",
  ],
  ...["$(touch ran)", "`touch ran`", "$(touch${IFS}ran)", ";touch ran", "{a,b}", "<(touch ran)"],
];

/** A `sluice` that knows two topics and the groups, for the completion of their names. */
const stub = `#!/bin/sh
case "$*" in
  "topic list --timeout 500ms --config $HOME/c --set a=b --ca ca --cert me --user u --password-file p -b h") echo secured ;;
  "topic list --timeout 500ms --command-config c") echo configured ;;
  "mirror status"*) printf 'east\\th:1\\torders\\neast\\th:1\\tpayments\\n' ;;
  "topic list"*) printf 'orders\\t3\\t1\\t0\\npayments\\t1\\t1\\t0\\n' ;;
  "context list") printf '*\\tproduction\\tkafka-1:9092\\n\\ttrial\\tkafka-2:9092\\n' ;;
  "schema list"*"--context trial") printf 'bills-value\\t1\\t1\\tAVRO\\n' ;;
  "schema list"*) printf 'orders-value\\t1\\t1\\tAVRO\\n' ;;
  "stream list"*) printf 'large\\trunning\\n' ;;
  "user list"*) printf 'alice\\tSCRAM-SHA-256\\n' ;;
  "group list"*) cat <<'END'
${groups.map((name) => `${name}\tStable\tconsumer\tclassic\t1`).join("\n")}
END
esac
`;

/** What each shell must offer: a part of a line, and words that must be among the candidates. */
const cases: readonly (readonly [line: string, wanted: readonly string[], unwanted: readonly string[]])[] = [
  ["sluice ", ["broker", "consume", "produce", "topic", "completions"], ["create"]],
  ["sluice topic ", ["create", "describe", "trim"], ["broker"]],
  ["sluice topic create --re", ["--replication-factor"], ["--partitions"]],
  ["sluice topic list -o ", ["json", "table"], ["orders"]],
  ["sluice broker --log-level ", ["debug", "warning"], ["json"]],
  ["sluice consume ", ["orders", "payments"], ["create"]],
  ["sluice context use ", ["production", "trial"], ["orders"]],
  ["sluice topic list --context ", ["production", "trial"], ["orders"]],
  ["sluice schema show ", ["orders-value"], ["orders"]],
  ["sluice schema show --context trial ", ["bills-value"], ["orders-value"]],
  ["sluice stream pause ", ["large"], ["orders"]],
  ["sluice user delete ", ["alice"], ["orders"]],
  ["sluice group reset g --topic ", ["orders", "payments"], ["billing"]],
  ["sluice cluster elect --partition ", ["orders", "payments"], ["billing"]],
  ["sluice produce orders --schema ", ["orders-value"], ["payments"]],
  ["sluice topic create t --config retention.", ["retention.ms", "retention.bytes"], ["cleanup.policy"]],
  [
    "sluice topic alter t --delete-config retention.",
    ["retention.ms", "retention.bytes"],
    ["cleanup.policy"],
  ],
  ["sluice broker --set log.retention.", ["log.retention.ms", "log.retention.bytes"], ["retention.ms"]],
  ["sluice topic list --set ssl.truststore.", ["ssl.truststore.location"], ["retention.ms"]],
  ["sluice consume t --format ", ["json", "raw"], ["orders"]],
  ["sluice consume t --from ", ["start", "end"], ["orders"]],
  ["sluice consume t -o ", ["json", "start"], ["orders"]],
  ["sluice mirror promote ", ["east"], ["orders"]],
  ["sluice mirror pause ", ["east"], ["orders"]],
  [
    "sluice consume --config ~/c --set a=b --ca=ca --cert me --user u --password-file p --registry r -bh ",
    ["secured"],
    ["orders"],
  ],
  ["sluice topic alter --config retention.ms=1 --command-config c ", ["configured"], ["orders"]],
  ["sluice --context trial ", ["consume", "topic"], ["create"]],
  ["sluice --co", ["--config", "--context"], ["consume"]],
  ["sluice --context ", ["production", "trial"], ["consume"]],
  ["sluice --context=trial -b h topic ", ["create", "describe"], ["broker"]],
  ["sluice --context trial schema show ", ["bills-value"], ["orders-value"]],
  ["sluice produce --format json ", ["orders", "payments"], ["create"]],
  ["sluice schema register ", ["orders-value"], ["orders"]],
  ["./download/sluice consume ", ["downloaded"], ["orders"]],
  ["sluice completions ", ["bash", "fish", "powershell", "zsh"], ["orders"]],
];

async function inShell(shell: string, script: string): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-test-" });
  try {
    await Deno.writeTextFile(`${directory}/sluice`, stub, { mode: 0o755 });
    await Deno.mkdir(`${directory}/download`);
    await Deno.writeTextFile(`${directory}/download/sluice`, "#!/bin/sh\necho downloaded\n", { mode: 0o755 });
    await Deno.writeTextFile(`${directory}/script`, script);
    const { stdout, stderr } = await new Deno.Command(shell, {
      cwd: directory,
      args: shell === "fish" ? ["--no-config", `${directory}/script`] : [`${directory}/script`],
      env: { PATH: `${directory}:${Deno.env.get("PATH")}`, TERM: "dumb" },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).output();
    const errors = new TextDecoder().decode(stderr);
    assert.equal(errors, "", `${shell} says`);
    const left = [...Deno.readDirSync(directory)].map((one) => one.name).sort();
    assert.deepEqual(left, ["download", "script", "sluice"], `${shell} ran a command that stands in a name`);
    return new TextDecoder().decode(stdout);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

function assertOffers(printed: string, [line, wanted, unwanted]: (typeof cases)[number]): void {
  const words = printed.split(/\s+/);
  for (const word of wanted) {
    assert.ok(words.includes(word), `"${line}" offers ${word}, not only: ${printed}`);
  }
  for (const word of unwanted) {
    assert.ok(!words.includes(word), `"${line}" does not offer ${word}: ${printed}`);
  }
}

requires(debianPackage("bash")).test({
  name: "completions: bash offers commands, options, values and topics",
  fn: async () => {
    for (const one of cases) {
      const words = one[0].split(" ").map((word) => `"${word}"`).join(" ");
      assertOffers(
        await inShell(
          "bash",
          `source ${completions}sluice.bash
           COMP_WORDS=(${words}) COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)) COMP_LINE="${one[0]}"
           _sluice
           printf '%s\\n' "\${COMPREPLY[@]}"`,
        ),
        one,
      );
    }
  },
});

/** What bash puts in the place of the last part of a line. */
async function bashReplies(line: string): Promise<string> {
  return await inShell(
    "bash",
    `source ${completions}sluice.bash
     COMP_WORDBREAKS=$' \\t\\n"\\'@><=;|&(:'
     IFS= read -r COMP_LINE <<'END'
${line}
END
     COMP_POINT=\${#COMP_LINE}
     _sluice
     printf '%s\\n' "\${COMPREPLY[@]}"`,
  );
}

requires(debianPackage("bash")).test({
  name: "completions: bash quotes resource names, and never executes their content",
  fn: async () => {
    const all = await bashReplies("sluice group describe ''");
    const read = await inShell("bash", `printf '%s\\n' ${all.trim().replaceAll("\n", " ")}`);
    assert.deepEqual(read.trimEnd().split("\n"), groups);
    for (
      const [typed, wanted] of [
        ["my", "my\\ group"],
        ["my\\ g", "my\\ group"],
        ['"my g', "my group"],
        ["'my g", "my group"],
        ["'it", "''it\\'s''"],
        // Readline keeps what is before a colon.
        ["co:l", "lon:x"],
        ["'co:l", "co:lon:x"],
        ["team@", "@eu"],
        ["'DOM", "DOMAIN\\user"],
        ["\\$\\(touch\\$", "\\$\\(touch\\$\\{IFS\\}ran\\)"],
        ["-g bil", "billing"],
        ["--group=co:", "lon:x"],
      ]
    ) {
      const command = typed!.includes("-g") ? "consume orders" : "group describe";
      assert.equal(await bashReplies(`sluice ${command} ${typed}`), `${wanted}\n`, typed);
    }
  },
});

requires(debianPackage("fish")).test({
  name: "completions: fish offers resource names unchanged",
  fn: async () => {
    const script =
      `source ${completions}sluice.fish; complete -C "sluice group describe " | string split -f1 \\t`;
    const offered = (await inShell("fish", script)).trimEnd().split("\n");
    assert.deepEqual(offered.sort(), [...groups].sort());
  },
});

requires(debianPackage("zsh")).test({
  name: "completions: zsh quotes resource names",
  fn: async () => {
    const offered = await inShell("zsh", zshScript(["sluice group describe ", ["billing", "co:lon:x"], []]));
    for (const quoted of ["my\\ group", "it\\'s", "\\$\\(touch\\ ran\\)", "\\;touch\\ ran", "\\*"]) {
      assert.ok(offered.includes(quoted), `${quoted} is not in ${offered}`);
    }
  },
});

requires(debianPackage("fish")).test({
  name: "completions: fish offers commands, options, values and topics",
  fn: async () => {
    for (const one of cases) {
      const script = `source ${completions}sluice.fish; complete -C "${one[0]}" | string split -f1 \\t`;
      assertOffers(await inShell("fish", script), one);
    }
  },
});

requires(debianPackage("zsh")).test({
  name: "completions: zsh offers commands, options, values and topics",
  fn: async () => {
    await Promise.all(cases.map(async (one) => assertOffers(await inShell("zsh", zshScript(one)), one)));
  },
});

/** Lines whose last word is the beginning of the file "script". */
const AT_FILES = [
  "sluice produce orders scr",
  "sluice produce -k : orders first.txt scr",
  "sluice schema register orders-value scr",
  "sluice consume orders --value-as scr",
  "sluice stream test app.ts --schema orders-value=scr",
];

requires(debianPackage("bash")).test({
  name: "completions: bash leaves the word to its own completion of files wherever a command takes a file",
  fn: async () => {
    for (const line of [...AT_FILES, "sluice produce orders ord"]) {
      assert.equal(await bashReplies(line), "\n", line);
    }
  },
});

requires(debianPackage("fish")).test({
  name: "completions: fish offers a file wherever a command takes one",
  fn: async () => {
    for (const line of AT_FILES) {
      assert.match(
        await inShell("fish", `source ${completions}sluice.fish; complete -C "${line}"`),
        /script/,
        line,
      );
    }
  },
});

requires(debianPackage("zsh")).test({
  name: "completions: zsh offers a file wherever a command takes one",
  fn: async () => {
    for (const line of AT_FILES) {
      assert.match(await inShell("zsh", zshScript([line, ["ipt"], []])), /ipt/, line);
    }
  },
});

/** What zsh completes shows only at a terminal: one inside zsh, with Tabs behind the line, until all is there. */
function zshScript([line, wanted]: (typeof cases)[number]): string {
  return `zmodload zsh/zpty
zpty z "PATH=$PATH zsh -f -i"
zpty -w z 'PROMPT=; stty -echo cols 200; setopt no_list_beep; fpath=(${completions} $fpath)'
zpty -w z 'autoload -U compinit; compinit -u -D; bindkey "^I" complete-word; echo REA""DY'
while zpty -r z out; do [[ $out == *READY* ]] && break; done
zpty -n -w z "${line}"$'\\t\\t'
all=
for try in {1..200}; do
  sleep 0.05
  while zpty -rt z out; do all+=$out; done
  missing=0
  for word in ${wanted.join(" ")}; do [[ $all == *$word* ]] || missing=1; done
  ((missing)) || break
done
zpty -d z
print -r -- \${all//=/ }
`;
}
