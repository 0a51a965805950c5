import assert from "node:assert/strict";
import { LogOutput, type LogOutputOptions } from "../../../../src/common/platform/log_output.ts";

const clock = { wallMs: () => 1767225600000, monotonicMs: () => 0 };

class Stream {
  readonly lines: string[] = [];
  /** Resolves the writes when given; otherwise they are done at once. */
  blocked: Promise<void> | undefined;
  readonly isTerminal = false;
  columns = () => null;
  writeNow = () => {};

  async write(bytes: Uint8Array): Promise<void> {
    const line = new TextDecoder().decode(bytes);
    await this.blocked;
    this.lines.push(line);
  }
}

function output(options: Partial<LogOutputOptions> = {}) {
  const stream = new Stream();
  return { stream, output: new LogOutput({ stream, clock, level: "info", format: "text", ...options }) };
}

Deno.test("a log line has the time, the level, the message and the fields, quoted where necessary", async () => {
  const { stream, output: log } = output();
  log.logger.with({ node: 1 }).warn("cannot write", { path: "a b", left: 0, why: undefined });
  await log.flush();
  assert.deepEqual(stream.lines, [
    '2026-01-01T00:00:00.000Z WARNING cannot write node=1 path="a b" left=0\n',
  ]);
});

Deno.test("a client id cannot add lines or terminal control sequences to the log", async () => {
  const { stream, output: log } = output();
  log.logger.info("a\x1b[2Jb", { client: "x\x1b[31m", user: "a\n2026 INFO fake\x9b", topic: "\u202eabc" });
  await log.flush();
  assert.deepEqual(stream.lines, [
    "2026-01-01T00:00:00.000Z INFO    a\\u001b[2Jb client=x\\u001b[31m " +
    'user="a\\n2026 INFO fake\\u009b" topic=\\u202eabc\n',
  ]);
});

Deno.test("the JSON log has one object per line", async () => {
  const { stream, output: log } = output({ format: "json" });
  log.logger.error("two\nlines", { node: 1 });
  await log.flush();
  assert.equal(stream.lines.length, 1);
  assert.deepEqual(JSON.parse(stream.lines[0]!), {
    time: "2026-01-01T00:00:00.000Z",
    level: "error",
    message: "two\nlines",
    node: 1,
  });
});

Deno.test("messages below the log level are omitted", async () => {
  const { stream, output: log } = output({ level: "warning" });
  log.logger.debug("a");
  log.logger.info("b");
  log.logger.warn("c");
  await log.flush();
  assert.equal(stream.lines.length, 1);
  const { threshold } = log.logger.with({ node: 1 });
  threshold!.level = "debug";
  log.logger.debug("d");
  threshold!.level = "fatal";
  log.logger.error("e");
  await log.flush();
  assert.equal(stream.lines.length, 2, "the level is changed for all loggers of the output");
});

Deno.test("when the log output stalls, buffered lines are bounded and a later line reports how many were dropped", async () => {
  const { stream, output: log } = output();
  const gate = Promise.withResolvers<void>();
  stream.blocked = gate.promise;
  const text = "x".repeat(1000);
  for (let index = 0; index < 5000; index++) log.logger.info(text);
  gate.resolve();
  await log.flush();
  assert.ok(stream.lines.length < 1100, `${stream.lines.length} lines were kept`);
  const kept = stream.lines.length;
  log.logger.info("again");
  await log.flush();
  assert.match(
    stream.lines[kept]!,
    /dropped log messages, because the output was not read fast enough lines=\d+\n/,
  );
  assert.equal(Number(/lines=(\d+)/.exec(stream.lines[kept]!)![1]), 5000 - kept);
  assert.match(stream.lines[kept + 1]!, /again/);
});
