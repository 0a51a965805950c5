/** `sluice work` and `sluice produce --delay`, with real commands and a real service. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { main } from "../../../src/cli/main.ts";
import { currentPlatform } from "../../../src/common/platform/adapters/current.ts";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const shared = sharedBroker();

const sluice = commands(shared).output;

/** Starts a worker whose jobs may write to the file `$LOG`. */
function startWork(...words: readonly string[]) {
  const path = `${temporaryDirectory()}/log`;
  Deno.writeTextFileSync(path, "");
  const process = new FakeProcess({
    args: ["work", "-b", bootstrapOf(shared.address), "--connect-timeout", "30s", ...words],
    environment: { PATH: Deno.env.get("PATH")!, LOG: path, SLUICE_KEY: "of an outer job" },
  });
  const log = () => Deno.readTextFileSync(path).split("\n").slice(0, -1);
  return { process, path, log, ended: main(process, currentPlatform) };
}

/** The statuses with which a service asks for a pause. */
const BUSY = [503, 429];
const script = (text: string) => ["--", "sh", "-c", text];

Deno.test("work: a command gets the record's value on stdin, and its key and headers as literal environment variables", async () => {
  const records = [
    { key: "$(echo x); `id`", value: "one", headers: { "trace-id": "a b", PATH: "/nowhere" } },
    { keyBase64: "/wA=", value: null },
    { value: "three" },
  ];
  await sluice(
    ["produce", "fields", "--format", "json"],
    records.map((one) => JSON.stringify(one)).join("\n"),
  );
  const names = ["OFFSET", "KEY", "KEY_BASE64", "HEADER_TRACE_ID", "HEADER_PATH", "TOMBSTONE"];
  const variables = names.map((name) => `$SLUICE_${name}`).join("|");
  const work = startWork("fields", "--exit", ...script(`echo "$(cat)|${variables}" >>"$LOG"`));
  assert.equal(await work.ended, 0, work.process.stderr.text);
  assert.deepEqual(work.log(), ["one|0|$(echo x); `id`||a b|/nowhere|", "|1||/wA=|||1", "three|2|||||"]);
  const again = startWork("fields", "--exit", ...script('echo again >>"$LOG"'));
  assert.deepEqual([await again.ended, again.log()], [0, []]);
});

Deno.test("work: the command's exit code decides whether the record is accepted, retried or rejected, and a timed-out job is retried", async () => {
  await sluice(["topic", "create", "dlq.codes", "-c", "errors.deadletterqueue.group.enable=true"]);
  const configs = ["topic.name=dlq.codes", "whole.record.enable=true"].map((one) =>
    `errors.deadletterqueue.${one}`
  );
  await sluice(["config", "set", "--group", "codes-workers", ...configs]);
  await sluice(["produce", "codes"], "good\nflaky\nbad\nstuck\n");
  const job = `job="$(cat) $SLUICE_DELIVERY_COUNT"; echo "$job" >>"$LOG"
    case "$job" in
      "flaky 1") exit 1;;
      "bad 1") echo "not an image" >&2; exit 65;;
      "stuck 1") sleep 600 & echo $! >"$LOG.pid"; wait;;
    esac`;
  const work = startWork("codes", "--exit", "--parallel", "2", "--timeout", "4s", ...script(job));
  assert.equal(await work.ended, 0);
  assert.deepEqual(work.log().sort(), ["bad 1", "flaky 1", "flaky 2", "good 1", "stuck 1", "stuck 2"]);
  assert.match(work.process.stderr.text, /codes-0 at offset 1, delivery 1: released: exit code 1\n/);
  assert.match(work.process.stderr.text, /offset 3, delivery 1: released: timeout after 4000 ms\n/);
  const pid = Deno.readTextFileSync(`${work.path}.pid`).trim();
  const isRunning = () =>
    Deno.readTextFile(`/proc/${pid}/stat`).then((stat) => !/\) Z/.test(stat), () => false);
  await becomes(isRunning, false);
  const letter = await sluice([
    "consume",
    "dlq.codes",
    "--from",
    "start",
    "--count",
    "1",
    "--format",
    "json",
  ]);
  assert.match(letter, /exit code 65: not an image/);
});

Deno.test("work: when a job times out, a child process of its wrapper script gets time to finish its SIGTERM handler", async () => {
  await sluice(["produce", "wrapped"], "job\n");
  const child = `trap 'sleep 0.3; echo cleaned >>"$LOG"; exit' TERM; sleep 600 & wait`;
  const wrapper = '[ "$SLUICE_DELIVERY_COUNT" = 1 ] || exit 0; sh -c "$0"; exit 1';
  const work = startWork("wrapped", "--exit", "--timeout", "2s", ...script(wrapper), child);
  assert.deepEqual([await work.ended, work.log()], [0, ["cleaned"]]);
});

Deno.test("work: a closed stdout stops the worker, and the jobs stay queued", async () => {
  await sluice(["produce", "piped"], "a\nb\n");
  const work = startWork("piped", "--exit", ...script("exit 141"));
  work.process.stdout.breaksAfter = 0;
  assert.equal(await work.ended, 1);
  assert.match(work.process.stderr.text, /standard output is closed/);
  const next = startWork("piped", "--exit", ...script('echo "$(cat)" >>"$LOG"'));
  assert.deepEqual([await next.ended, next.log().sort()], [0, ["a", "b"]]);
});

Deno.test("work: on SIGTERM the running job finishes, and queued records use up no delivery attempt", async () => {
  await sluice(["produce", "stopping"], "a\nb\n");
  const note = 'echo "$(cat) $SLUICE_DELIVERY_COUNT" >>"$LOG"';
  const work = startWork("stopping", ...script(`${note}; until [ -e "$LOG.go" ]; do sleep 0.05; done`));
  await until(() => work.log().length === 1, "the first job");
  work.process.signal("SIGTERM");
  Deno.writeTextFileSync(`${work.path}.go`, "");
  assert.deepEqual([await work.ended, work.log()], [0, ["a 1"]]);
  const next = startWork("stopping", "--exit", ...script(note));
  assert.deepEqual([await next.ended, next.log()], [0, ["b 1"]]);
});

Deno.test("work: --post delivers records once the HTTP service is up, and honors Retry-After and produce --delay", async () => {
  const dueMs = Date.now() + 2_000;
  await sluice(["produce", "posts", "-k", ":", "-H", "trace=t1"], 'é 1:{"id":1}\nk:busy\nk:flaky\nk:bad\n');
  await sluice(["produce", "posts", "--delay", "2s"], "late\n");
  const port = freePort();
  const work = startWork("posts", "--exit", "--post", `http://ann:a%40b@127.0.0.1:${port}/jobs`);
  await until(() => work.process.stderr.text.includes("cannot reach"), "the warning");
  const seen: string[] = [];
  const busyMs: number[] = [];
  await using _ = Deno.serve({ hostname: "127.0.0.1", port, onListen() {} }, async (request) => {
    const job = `${await request.text()} ${request.headers.get("sluice-delivery-count")}`;
    const names = ["content-type", "sluice-key", "sluice-header-trace", "authorization"];
    if (job.startsWith("{")) seen.push(names.map((name) => request.headers.get(name)).join(" "));
    seen.push(job.startsWith("late") && Date.now() < dueMs ? "early" : job);
    if (job === "busy 1" && busyMs.push(Date.now()) <= BUSY.length) {
      return new Response("later", { status: BUSY[busyMs.length - 1]!, headers: { "retry-after": "1" } });
    }
    return new Response("why", { status: { "flaky 1": 500, "bad 1": 422 }[job] ?? 200 });
  });
  assert.equal(await work.ended, 0);
  const fields = `application/json %C3%A9%201 t1 Basic ${btoa("ann:a@b")}`;
  assert.deepEqual(seen.sort(), [
    fields,
    "bad 1",
    ...Array(BUSY.length + 1).fill("busy 1"),
    "flaky 1",
    "flaky 2",
    "late 1",
    '{"id":1} 1',
  ]);
  assert.ok(busyMs[2]! - busyMs[0]! >= 1_990, "the worker respects Retry-After");
  assert.match(work.process.stderr.text, /responds with status 503, pausing for up to about 5s at a time\n/);
  assert.match(work.process.stderr.text, /rejected: status 422: why\n/);
});

Deno.test("work: a record that always gets status 503 does not block the other records", async () => {
  await sluice(["produce", "turns"], "poison\ngood\n");
  const seen = new Set<string>();
  await using service = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const job = `${await request.text()} ${request.headers.get("sluice-delivery-count")}`;
    seen.add(job);
    return new Response(null, { status: job.startsWith("poison") ? 503 : 200 });
  });
  const work = startWork("turns", "--post", `http://127.0.0.1:${service.addr.port}`);
  await until(() => seen.has("good 1"), "the second job");
  work.process.signal("SIGTERM");
  assert.deepEqual([await work.ended, [...seen]], [0, ["poison 1", "good 1"]]);
});

Deno.test("work: a pause requested by Retry-After is logged with its duration, and logged again if a longer pause is requested", async () => {
  await sluice(["produce", "pauses"], "job\n");
  const asked = ["0", "0", "86400"];
  await using service = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: 503, headers: { "retry-after": asked.shift()! } }),
  );
  const work = startWork("pauses", "--post", `http://127.0.0.1:${service.addr.port}`);
  await until(() => asked.length === 0, "the third request");
  work.process.signal("SIGTERM");
  assert.equal(await work.ended, 0);
  assert.deepEqual(work.process.stderr.text.match(/pausing.*/g), [
    "pausing for up to about 5s at a time",
    "pausing for 1h",
  ]);
});

Deno.test("work: a job gets the last value of a repeated header, and the worker warns once", async () => {
  await sluice(["produce", "repeated", "-H", "to=eve", "-H", "cc=eve"], "a\n");
  await sluice(["produce", "repeated", "-H", "to=ann", "-H", "to=bob"], "b\nc\n");
  const work = startWork("repeated", "--exit", ...script('echo "$SLUICE_HEADER_TO" >>"$LOG"'));
  assert.deepEqual([await work.ended, work.log()], [0, ["eve", "bob", "bob"]]);
  assert.deepEqual(work.process.stderr.text.match(/offset \d repeats .*/g), [
    'offset 1 repeats the header "to"; jobs get only the last value of a header',
  ]);
});

Deno.test("work: a worker refuses its own group's dead-letter topic, because failed jobs would be retried forever", async () => {
  await sluice(["topic", "create", "loop"]);
  const cases = [["loop", "loop", false], ["dlq.loop", "loop", true], ["dlq.loop", "other", false]] as const;
  for (const [topic, group, isRefused] of cases) {
    const work = startWork(topic, "--group", group, "--exit", "--", "true");
    assert.equal(await work.ended, Number(isRefused));
    assert.equal(work.process.stderr.text.includes("use another group"), isRefused, `${topic} in ${group}`);
  }
});

Deno.test("work: a 200 response whose body never ends times out, and the record is delivered again", async () => {
  await sluice(["produce", "cut"], "job\n");
  const deliveries: (string | null)[] = [];
  await using service = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ headers }) => {
    const count = deliveries.push(headers.get("sluice-delivery-count"));
    return new Response(
      new ReadableStream({
        start(body) {
          body.enqueue(new Uint8Array(100_000));
          if (count > 1) body.close();
        },
      }),
    );
  });
  const work = startWork(
    "cut",
    "--exit",
    "--timeout",
    "2s",
    "--post",
    `http://127.0.0.1:${service.addr.port}`,
  );
  assert.deepEqual([await work.ended, deliveries.slice(0, 2)], [0, ["1", "2"]]);
  assert.match(work.process.stderr.text, /timeout after 2000 ms/);
});

Deno.test("work: a 200 response without Content-Length that is still open at the timeout releases the record", async () => {
  await sluice(["produce", "endless"], "job\n");
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const work = startWork("endless", "--timeout", "1s", "--post", `http://127.0.0.1:${listener.addr.port}`);
  // The first connection only asks whether the service is up.
  (await listener.accept()).close();
  using connection = await listener.accept();
  await connection.read(new Uint8Array(4096));
  await connection.write(new TextEncoder().encode("HTTP/1.0 200 OK\r\n\r\nstep 1\n"));
  await until(() => work.process.stderr.text.includes("released: timeout"), "the release");
  work.process.signal("SIGTERM");
  assert.equal(await work.ended, 0);
});

Deno.test("work: a failed TLS handshake consumes no delivery attempt", async () => {
  await sluice(["produce", "plain"], "job\n");
  await using service = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response());
  const work = startWork("plain", "--post", `https://127.0.0.1:${service.addr.port}`);
  await until(() => work.process.stderr.text.includes("cannot reach"), "the pause");
  work.process.signal("SIGTERM");
  assert.equal(await work.ended, 0);
  const { jobs } = JSON.parse(await sluice(["group", "jobs", "plain-workers", "-o", "json"]));
  assert.deepEqual([jobs.length, jobs[0].deliveries], [1, 0]);
});

Deno.test("work: a worker acquires no record until its service is up, and reports a job given up at the delivery limit", async () => {
  await sluice(["topic", "create", "limit"]);
  await sluice([
    "config",
    "set",
    "--group",
    "limit-workers",
    "share.delivery.count.limit=2",
    "errors.deadletterqueue.topic.name=",
  ]);
  const post = ["limit", "--post", `http://127.0.0.1:${freePort()}`];
  assert.equal(await startWork(...post, "--exit").ended, 0);
  await sluice(["produce", "limit", "-H", "a-b=1", "-H", "a_b=2"], "job\n");
  const early = startWork(...post);
  await until(() => early.process.stderr.text.includes("cannot reach"), "the warning");
  early.process.signal("SIGTERM");
  assert.equal(await early.ended, 0);
  const job = 'echo "$SLUICE_DELIVERY_COUNT $SLUICE_HEADER_A_B $SLUICE_HEADER_A_B_2" >>"$LOG"; exit 1';
  const work = startWork("limit", "--exit", ...script(job));
  // Only a terminal gets the summary.
  Object.assign(work.process.stderr, { isTerminal: true });
  assert.deepEqual([await work.ended, work.log()], [0, ["1 1 2", "2 1 2"]]);
  assert.match(
    work.process.stderr.text,
    /delivery 2: given up at the delivery limit and dropped: exit code 1/,
  );
  assert.match(work.process.stderr.text, /0 accepted, 1 released, 0 rejected, 1 given up/);
});

Deno.test("work: produce --delay refuses a value without a unit", async () => {
  const produce = (delay: string) =>
    runCommand(["produce", "far", "--delay", delay, "-b", bootstrapOf(shared.address)], { input: "job\n" });
  assert.match((await produce("5")).stderr, /expected a number with a unit/);
  assert.doesNotMatch((await produce("1h")).stderr, /deleted/);
  const work = startWork("far", "--exit", "--", "true");
  await until(() => work.process.stderr.text.includes("waiting for unfinished records"), "the note");
  work.process.signal("SIGTERM");
  assert.equal(await work.ended, 0);
});

Deno.test("work: an invalid command line is refused before any record is acquired", async () => {
  const scriptWith = (line: string) => {
    const path = `${temporaryDirectory()}/job`;
    Deno.writeTextFileSync(path, `${line}\n`, { mode: 0o755 });
    return ["jobs", "--", path];
  };
  const cases = [
    [scriptWith("#!/no/shell -e"), 1, /its interpreter "\/no\/shell" is not/],
    [scriptWith("#!/usr/bin/env no-such-shell"), 1, /its interpreter "no-such-shell" is not/],
    [scriptWith("#!/bin/sh\r"), 1, /Windows line endings/],
    [["jobs"], 2, /missing command/],
    [["jobs", "--post", "http://127.0.0.1:1", "--", "true"], 2, /cannot be used together/],
    [["jobs", "--post", "ftp://127.0.0.1"], 2, /invalid URL/],
    [["jobs", "--", "./no-such-program"], 1, /no such executable file/],
    [["no-such-topic", "--exit", "--", "true"], 1, /no such topic/],
  ] as const;
  for (const [words, code, message] of cases) {
    const work = startWork(...words);
    assert.equal(await work.ended, code);
    assert.match(work.process.stderr.text, message);
  }
});

Deno.test("work: topics are processed in the listed priority order, and a failing job runs --attempts times under one job id", async () => {
  await sluice(["produce", "bulk"], "b1\nb2\n");
  await sluice(["produce", "urgent"], "u1\nbad\nu2\n");
  const work = startWork(
    ...["urgent,bulk", "--exit", "--attempts", "12", "--backoff", "0", "--rate", "100/s"],
    ...script('value=$(cat); echo "$value $SLUICE_JOB_ID" >>"$LOG"; test $value != bad'),
  );
  assert.equal(await work.ended, 0, work.process.stderr.text);
  const runs = work.log().map((line) => line.split(" ")[0]);
  assert.deepEqual(runs.filter((value) => value !== "bad"), ["u1", "u2", "b1", "b2"]);
  assert.deepEqual([runs.length, new Set(work.log().map((line) => line.split(" ")[1])).size], [16, 5]);
  assert.match(work.process.stderr.text, /delivery 12: given up at the delivery limit/);
  for (const words of [["a,a"], ["a", "--rate", "10"], ["a", "--backoff", "5"], ["a", "--attempts", "0"]]) {
    assert.equal(await startWork(...words, "--", "true").ended, 2, words.join(" "));
  }
});

Deno.test("work: exit code 75 retries the job without counting a delivery attempt with --postpone, and is a failure otherwise", async () => {
  await sluice(["produce", "later"], "a\n");
  const job = script('echo $SLUICE_DELIVERY_COUNT >>"$LOG"; test $(wc -l <"$LOG") = 3 || exit 75');
  const options = ["later", "--exit", "--attempts", "1"];
  const patient = startWork(...options, "--postpone", "10ms", ...job);
  assert.deepEqual([await patient.ended, patient.log()], [0, ["1", "1", "1"]]);
  await sluice(["produce", "later"], "b\n");
  const plain = startWork(...options, ...job);
  assert.deepEqual([await plain.ended, plain.log()], [0, ["1"]]);
  for (const words of [["--post", "http://127.0.0.1:1"], ["--reject-code", "75", ...job]]) {
    assert.equal(await startWork("later", "--postpone", "1s", ...words).ended, 2);
  }
});
