/** The processes of `sluice work`'s jobs, on each runtime, because each starts commands in its own way. */

import assert from "node:assert/strict";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { freshTopic } from "../../harness/requests.ts";
import { programs } from "../../harness/runtimes.ts";

const shared = sharedBroker();

const sluice = commands(shared).output;

/** Runs a worker whose command is a file with the content `script`, in a directory of its own. */
async function work(program: readonly string[], script: string, { input = "job\n", flags = [""] } = {}) {
  const [topic, cwd] = [freshTopic(), temporaryDirectory()];
  const group = `${topic}-workers`;
  await sluice(["produce", topic], input);
  await sluice(["config", "set", "--group", group, "share.retry.backoff.ms=1"]);
  Deno.writeTextFileSync(`${cwd}/job`, script, { mode: 0o755 });
  const words = ["work", topic, "-b", bootstrapOf(shared.address), "--exit", ...flags.filter(Boolean)];
  const worker = new Deno.Command(program[0]!, {
    args: [...program.slice(1), ...words, "--", "./job"],
    env: {
      "odd.name": "kept",
      SLUICE_PASSWORD: "of-worker",
      SLUICE_KEY_PASSWORD: "of-key",
      DB_PASSWORD: "of-job",
    },
    cwd,
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  Deno.writeTextFileSync(`${cwd}/worker`, String(worker.pid));
  const { code, stdout, stderr } = await worker.output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, stdout: text(stdout), stderr: text(stderr), group };
}

/** Starts a script. The second delivery prints the processes in the file `pids` that still run, and ends them. */
const RETRY = `#!/bin/bash
if [ $SLUICE_DELIVERY_COUNT != 1 ]; then
  for pid in $(cat pids); do grep -qs '^State:.[^Z]' /proc/$pid/status && echo running && kill -9 $pid; done
  echo "checked $(wc -l <pids)"; exit 0
fi
child='echo $$ >>pids; exec sleep 60'; touch pids
started() { until [ $(wc -l <pids) = $1 ]; do sleep 0.02; done; }
`;

for (const [runtime, program] of Object.entries(programs)) {
  const test = (name: string, body: () => Promise<void>) =>
    Deno.test(`work on ${runtime}: ${name}`, { ignore: Deno.build.os !== "linux" }, body);

  test("a job script can open /dev/stdin and /dev/stderr, and a job killed by a real-time signal is retried", async () => {
    const script = `#!/bin/bash
      sleep 0.1; wc -c </dev/stdin; printenv odd.name; kill -0 -- -$$ && echo leader
      [ $SLUICE_DELIVERY_COUNT != 1 ] || { echo why >/dev/stderr; kill -35 $$; }`;
    const { code, stdout, stderr } = await work(program, script, { input: `${"x".repeat(300_000)}\n` });
    assert.deepEqual([code, stdout], [0, "300000\nkept\nleader\n".repeat(2)], stderr);
    assert.match(stderr, /released: (ended by signal 35|exit code 163): why\n/);
  });

  test("a job inherits its own secrets, and none of the worker's", async () => {
    const { stdout, stderr } = await work(program, "#!/bin/sh\nenv | grep PASSWORD=of-");
    assert.equal(stdout, "DB_PASSWORD=of-job\n", stderr);
  });

  test("the children of a failed or timed-out job are terminated before the retry", async () => {
    const children = `sh -c "$child" & timeout 60 sh -c "trap '' TERM; $child" &`;
    const failed = await work(program, `${RETRY} ${children} started 2; kill -9 $$`);
    assert.equal(failed.stdout, "checked 2\n", failed.stderr);
    assert.match(failed.stderr, /released: (ended by SIGKILL|exit code 137)\n/);
    const late = await work(program, `${RETRY} ${children} setsid sh -c "$child" & wait`, {
      flags: ["--timeout", "2s"],
    });
    assert.equal(late.stdout, "checked 3\n", late.stderr);
    assert.doesNotMatch(failed.stderr + late.stderr, /still running/);
  });

  test("a daemon left by a failed job is reported, and a child of an accepted job keeps running", async () => {
    const { stdout, stderr } = await work(program, `${RETRY} setsid sh -c "$child" & started 1; exit 1`);
    assert.equal(stdout, "running\nchecked 1\n");
    assert.match(stderr, /offset 0 has started is still running/);
    const accepted = await work(program, "#!/bin/sh\n(sleep 1; echo later) &");
    assert.equal(accepted.stdout, "later\n");
  });

  test("a job script runs without a #! line, and a job whose command cannot start uses up no delivery attempt", async () => {
    const { code, stdout, stderr, group } = await work(program, "cat; chmod -x job", { input: "a\nb\n" });
    assert.deepEqual([code, stdout], [1, "a"], stderr);
    assert.match(stderr, /cannot run ".\/job"/);
    const { jobs } = JSON.parse(await sluice(["group", "jobs", group, "-o", "json"]));
    assert.deepEqual([jobs.length, jobs[0].deliveries], [1, 0]);
  });

  test("SIGUSR2 pauses the worker until SIGCONT", async () => {
    const script = `#!/bin/bash
      if [ $(cat) = b ]; then ls resumed; exit; fi
      until [ -s worker ]; do sleep 0.02; done
      kill -USR2 $(cat worker); (sleep 1; touch resumed; kill -CONT $(cat worker)) >/dev/null 2>&1 &
      sleep 0.3`;
    const { code, stdout, stderr } = await work(program, script, {
      input: "a\nb\n",
      flags: ["--attempts", "1"],
    });
    assert.deepEqual([code, stdout], [0, "resumed\n"], stderr);
    assert.match(stderr, /paused until SIGCONT.*\n.*resumed\n/);
  });

  test("a job script with trailing binary data runs, and a --timeout without a unit is refused", async () => {
    const { code, stdout, stderr } = await work(program, "cat; exit\n\0", { flags: ["--timeout", "1m"] });
    assert.deepEqual([code, stdout], [0, "job"], stderr);
    assert.match(
      (await work(program, "cat", { flags: ["--timeout", "60000"] })).stderr,
      /expected a number with a unit/,
    );
  });
}
