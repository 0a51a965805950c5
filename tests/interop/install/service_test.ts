/** The installed client in a service on Node: its spans as OpenTelemetry's own SDK records them, and its sockets. */

import { bootstrapOf, startBroker } from "../../harness/broker.ts";
import { clientTarball, emptyPlace, run } from "./place.ts";

/** One trace leads from a request through a consumer to a job that fails. */
const TRACED = `import assert from "node:assert/strict";
  import { setTimeout } from "node:timers/promises";
  import * as openTelemetry from "@opentelemetry/api";
  import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
  import { connect } from "sluice/client";

  const { SpanKind, SpanStatusCode, trace } = openTelemetry;
  const exporter = new InMemorySpanExporter();
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
  provider.register();
  const tracer = trace.getTracer("service");
  const kafka = await connect(process.argv[2], { openTelemetry, timeout: "60s", onWarning() {} });
  for (const topic of ["orders", "mails"]) await kafka.admin.createTopic({ topic });
  const spans = (name) => exporter.getFinishedSpans().filter((span) => span.name === name);

  await tracer.startActiveSpan(
    "request",
    (span) => kafka.send("orders", { value: 1 }).finally(() => span.end()),
  );
  const stop = new AbortController();
  await kafka.consume("orders", { group: "billing", signal: stop.signal }).each(async (order) => {
    await kafka.send("mails", order);
    stop.abort();
  });
  kafka.work("mails", { attempts: 1 }, async () => {
    await Promise.resolve();
    tracer.startSpan("smtp").end();
    throw new RangeError("mailbox full");
  });
  while (spans("process mails").length === 0) await setTimeout(20);

  const names = ["request", "send orders", "process orders", "send mails", "process mails", "smtp"];
  const chain = names.map((name) => spans(name)[0]);
  assert.deepEqual(
    chain.slice(1).map((span) => span.parentSpanContext?.spanId),
    chain.slice(0, -1).map((span) => span.spanContext().spanId),
  );
  const [, sent, processed, , job] = chain;
  assert.deepEqual([sent.kind, processed.kind], [SpanKind.PRODUCER, SpanKind.CONSUMER]);
  assert.deepEqual({ ...processed.attributes }, {
    "messaging.system": "kafka",
    "messaging.operation.name": "process",
    "messaging.operation.type": "process",
    "messaging.destination.name": "orders",
    "messaging.destination.partition.id": "0",
    "messaging.kafka.offset": 0,
    "messaging.consumer.group.name": "billing",
    "messaging.client.id": "sluice-client",
  });
  assert.deepEqual(job.status, { code: SpanStatusCode.ERROR, message: "mailbox full" });
  assert.deepEqual([job.attributes["error.type"], job.events[0].name], ["RangeError", "exception"]);

  await kafka.send("orders", [{ value: 2 }, { value: 3 }]);
  for await (const batch of kafka.consume("orders").batches()) if (batch.records.at(-1).offset === 2) break;
  await assert.rejects(kafka.send("no topic", { value: 4 }));
  await provider.forceFlush();
  const linked = spans("process orders").slice(1).flatMap(({ links }) =>
    links.map(({ context }) => context.spanId)
  );
  const [one, two] = spans("send orders").map((span) => span.spanContext().spanId);
  assert.deepEqual(linked, [one, two, two]);
  assert.equal(spans("send no topic")[0].attributes["error.type"], "INVALID_TOPIC_EXCEPTION");
  await kafka.close();`;

/** The sixth column of /proc/net/tcp has the kind of a socket's timer, and its rest in hundredths of a second. */
const QUIET = `import assert from "node:assert/strict";
  import { readFileSync } from "node:fs";
  import { setTimeout } from "node:timers/promises";
  import { connect } from "sluice/client";

  const kafka = await connect(process.argv[2], { timeout: "60s" });
  const port = Number(process.argv[2].split(":")[1]);
  const timers = () => readFileSync("/proc/net/tcp", "utf8").trim().split("\\n").map((line) => line.trim().split(/ +/))
    .filter(([, , remote, state]) => state === "01" && parseInt(remote.split(":")[1], 16) === port).map((row) => row[5]);
  let keepAlive;
  while (!(keepAlive = timers().find((timer) => timer.startsWith("02:")))) await setTimeout(20);
  assert(parseInt(keepAlive.slice(3), 16) <= 6000, keepAlive);
  await kafka.close();`;

Deno.test("install: in a Node.js application, the installed client emits OpenTelemetry spans and uses keep-alive on idle connections", async () => {
  await using broker = await startBroker();
  const place = emptyPlace();
  Deno.writeTextFileSync(`${place.cwd}/package.json`, '{ "private": true }');
  const client = `sluice@file:${await clientTarball()}`;
  await run(
    ["npm", "install", client, "@opentelemetry/api@1.9.1", "@opentelemetry/sdk-trace-node@2.12.2"],
    place,
  );
  for (const program of Deno.build.os === "linux" ? [QUIET, TRACED] : [TRACED]) {
    Deno.writeTextFileSync(`${place.cwd}/service.mjs`, program);
    await run(["node", "service.mjs", bootstrapOf(broker.address)], place);
  }
});
