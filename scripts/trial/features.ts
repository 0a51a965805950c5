/**
 * One short use of each feature. A build can lose any of them without a compiler noticing: they load their code late,
 * start processes or threads, or need something of the runtime.
 */

import assert from "node:assert/strict";
import { join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { httpClient } from "../../src/common/platform/adapters/http/http_client.ts";
import { eventually, IS_EMULATED, type Session, TIMEOUT } from "./session.ts";

/** A broker without TLS that most features share. It has a folder as its store, and runs deployed applications. */
export interface Bench {
  readonly session: Session;
  /** Runs a command against the broker. */
  run(line: string, input?: string): Promise<string>;
  readonly bootstrap: string;
  readonly httpUrl: string;
}

export function benchFlags({ folder }: Session): string {
  const settings = [
    `remote.storage.url=${pathToFileURL(`${folder}/store`)}`,
    "remote.log.manager.task.interval.ms=200",
    "log.retention.check.interval.ms=200",
    "log.initial.task.delay.ms=0",
    "stream.deploy.enable=true",
  ];
  return `--data-dir ./data --http 127.0.0.1:0 --set ${settings.join(" --set ")}`;
}

/** The body of a page. */
async function page(url: string): Promise<string> {
  const response = await httpClient.fetchDirect(new Request(url, { headers: { accept: "text/html,*/*" } }));
  const text = await response.text();
  assert(response.ok, `${url} answered ${response.status}: ${text}`);
  return text;
}

async function codecs({ run }: Bench): Promise<void> {
  const lineOf = (codec: string) => `${`${codec} `.repeat(100)}\n`;
  const names = ["none", "gzip", "snappy", "lz4", "zstd"];
  for (const codec of names) await run(`produce codecs -z ${codec}`, lineOf(codec));
  assert.equal(await run("consume codecs --from start --exit"), names.map(lineOf).join(""));
  assert.equal(await run("consume codecs --exit --filter /^gz/.test(value)"), lineOf("gzip"));
}

/** The paths have the separator of the system. */
async function filesAndLock({ session }: Bench): Promise<void> {
  const partition = join(session.folder, "data", "codecs-0");
  const dumped = await session.run(["log", "dump", join(partition, `${"0".repeat(20)}.log`)]);
  assert.match(dumped, /snappy/);
  await session.run(["log", "verify", partition + sep]);
  await assert.rejects(
    session.run("broker --listen 127.0.0.1:0 --http off --data-dir ./data"),
    /is using it/,
  );
}

async function clusterFileAndCsv({ session, run }: Bench): Promise<void> {
  session.write("cluster.yaml", "topics:\n  rows: { configs: { retention.ms: 1d } }\n");
  await run("apply cluster.yaml");
  assert.match(await run("export --only topics"), /retention.ms: 86400000/);
  await run("produce rows --format csv", "id;name\n7;tea\n");
  assert.equal(await run("consume rows --from start --exit"), '{"id":"7","name":"tea"}\n');
}

async function groupAndTransaction({ run }: Bench): Promise<void> {
  await run("produce bills --transaction", "one\ntwo\n");
  assert.equal(await run("consume bills --group billing --committed --from start -n 1"), "one\n");
  assert.equal(await run("consume bills --group billing --committed -n 1"), "two\n");
}

async function queue({ session, run, bootstrap }: Bench): Promise<void> {
  await run("produce jobs --delay 1ms", "job\n");
  const copy = Deno.build.os === "windows" ? "sort" : "/bin/cat";
  const printed = await session.run(
    `work jobs -b ${bootstrap} --connect-timeout ${TIMEOUT} --exit -- ${copy}`,
  );
  assert.equal(printed.trim(), "job");
}

const SCHEMAS = {
  "order.avsc": '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}',
  "order.json":
    '{"type":"object","properties":{"id":{"type":"integer"},"code":{"type":"string","pattern":"^a+$"}}}',
  "order.proto": 'syntax = "proto3"; message Order { int32 id = 1; }',
};

async function registry({ session, bootstrap }: Bench): Promise<void> {
  // The first request waits until the broker has started a helper.
  const run = (line: string, input = "") =>
    session.run(`${line} -b ${bootstrap} --timeout ${TIMEOUT}`, { input });
  const topics = Object.keys(SCHEMAS);
  await run(
    `topic create ${
      topics.join(" ")
    } -c confluent.value.schema.validation=true -c schema.data.validation=true`,
  );
  for (const [name, text] of Object.entries(SCHEMAS)) {
    session.write(name, text);
    await run(`produce ${name} --schema ${name}`, '{"id":7}\n');
  }
  assert.equal(await run(`consume ${topics.join(" ")} --from start --exit`), '{"id":7}\n'.repeat(3));
  session.write("next.proto", SCHEMAS["order.proto"].replace("}", "string note = 2; }"));
  await run("schema check order.proto-value next.proto");
  if (IS_EMULATED) return;
  // Only the limit of memory ends this record's job; the next record needs a new helper.
  session.write("empty.json", '{"type":"array","items":{"pattern":"^a+$"}}');
  await run("topic create empty -c max.message.bytes=16MiB");
  await run("produce empty", `[${"{},".repeat(4_000_000)}{}]\n[{}]\n`);
  const env = { SLUICE_SCHEMA_JOB_MAX_MEMORY_BYTES: "48MiB", SLUICE_SCHEMA_JOB_MAX_MS: "60s" };
  const shown = await session.run(
    `consume empty --exit --value-as empty.json --format json -b ${bootstrap} --timeout ${TIMEOUT}`,
    { env },
  );
  const [first, second] = shown.trim().split("\n").map((line) => JSON.parse(line));
  assert.match(first.valueProblem, /schema.job.max.memory.bytes/);
  assert.deepEqual(second.decodedValue, [{}]);
}

async function folderAsStore({ session, run }: Bench): Promise<void> {
  await run("topic create old -c remote.storage.enable=true -c segment.ms=100 -c local.retention.ms=100");
  await run("produce old", "stored\n");
  await eventually(() =>
    assert.throws(() => Deno.statSync(`${session.folder}/data/old-0/${"0".repeat(20)}.log`))
  );
  assert.equal(await run("consume old --from start --exit"), "stored\n");
}

/** The bucket is a server of the trial that refuses everything. Only the signature of its first request counts. */
async function bucketCredentials({ session }: Bench): Promise<void> {
  const signatures: (string | null)[] = [];
  await using bucket = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ headers }) => {
    signatures.push(headers.get("authorization"));
    return new Response("<Error><Code>AccessDenied</Code></Error>", { status: 403 });
  });
  const env = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${bucket.addr.port}`,
    AWS_CONFIG_FILE: session.write("aws/config", "[default]\nregion = eu-west-1\n"),
    AWS_SHARED_CREDENTIALS_FILE: session.write(
      "aws/credentials",
      "[default]\naws_access_key_id = TRIAL\naws_secret_access_key = x\n",
    ),
  };
  await assert.rejects(session.run("log verify s3://archive/trial", { env }), /AccessDenied/);
  assert.match(signatures[0] ?? "", /Credential=TRIAL\//);
}

async function dashboardAndManual({ session, httpUrl }: Bench): Promise<void> {
  const script = /<script[^>]* src="([^"]+)"/.exec(await page(`${httpUrl}/`))?.[1];
  assert(script, "the dashboard has no script");
  assert(
    (await page(new URL(script, httpUrl).href)).length > 10_000,
    "the script of the dashboard is too short",
  );
  assert.match(await page(`${httpUrl}/metrics`), /^sluice_/m);
  assert.match(await page(`${httpUrl}/openapi.json`), /"\/topics"/);
  assert.match(await session.run("help limits"), /^Limits\n/);
  assert.match(await session.run("completions bash"), /complete /);
}

const PROGRAM = `import { stream } from "sluice/stream";
import { split } from "words";
import { normalized } from "./normalized";

stream("lines", { value: "text" }).flatMapValues(split).groupBy(normalized).count().to("counts");
`;

async function streamApplication({ session, run, bootstrap }: Bench): Promise<void> {
  session.write("node_modules/words/package.json", '{ "name": "words", "main": "lib/words.js" }');
  session.write("node_modules/words/lib/words.js", 'exports.split = (line) => line.split(" ");');
  session.write("normalized.ts", "export const normalized = (word: string): string => word.toLowerCase();");
  session.write("count.ts", PROGRAM);
  const tested = await session.run("stream test count.ts --format %k=%v", { input: '{"value":"To to"}\n' });
  assert.equal(tested, "to=1\nto=2\n");

  await run("topic create lines counts");
  await run("produce lines", "Be\n");
  const counts = (count: number) => run(`consume counts --from start --committed -n ${count} --format %k=%v`);
  const running = session.start(`stream run count.ts -b ${bootstrap}`);
  // A program that has failed explains why there are no counts.
  assert.equal(await counts(1).finally(() => running.stop()), "be=1\n");
  // The deployed application has the same name, so it goes on with the same state.
  await run("stream deploy count.ts");
  await run("produce lines", "be\n");
  assert.equal(await counts(2), "be=1\nbe=2\n");
}

async function coresWithTlsAndLogin({ session }: Bench): Promise<void> {
  await session.run("certificate 127.0.0.1 --dir ./certificates");
  session.write("users.txt", "ann:secret\n");
  const flags = "--cores 2 --tls ./certificates/127.0.0.1.pem --users users.txt --ephemeral --http off";
  const broker = await session.startBroker(flags);
  assert.deepEqual(broker.ready.nodes, [1, 2]);
  const run = (line: string, { input = "", password = "secret" } = {}) =>
    session.run(`${line} -b ${broker.bootstrap} --ca ./certificates/ca.pem --user ann --timeout ${TIMEOUT}`, {
      input,
      env: { SLUICE_PASSWORD: password },
    });
  await run("topic create safe --replication-factor 2 -c min.insync.replicas=2");
  await run("produce safe", { input: "copied\n" });
  assert.equal(await run("consume safe --from start -n 1"), "copied\n");
  await assert.rejects(run("topic list", { password: "wrong" }), /password|authentication/i);
  await broker.stop();
}

async function mirror({ session, run, bootstrap }: Bench): Promise<void> {
  await run("produce mirrored", "copied\n");
  const broker = await session.startBroker(`--http off --data-dir ./mirror --mirror ${bootstrap}`);
  const consume = `consume mirrored --from start --exit -b ${broker.bootstrap} --timeout ${TIMEOUT}`;
  await eventually(async () => assert.equal(await session.run(consume), "copied\n"));
  await broker.stop();
}

/** Windows has rules of its own for open files, and every stop there is a kill. */
async function killAndDeletion({ session }: Bench): Promise<void> {
  const flags = "--http off --data-dir ./killed --set log.segment.delete.delay.ms=0";
  let broker = await session.startBroker(flags);
  const run = (line: string, input = "") =>
    session.run(`${line} -b ${broker.bootstrap} --timeout ${TIMEOUT}`, { input });
  // CON is the name of a device there, and a file's name cannot end with a dot.
  await run("topic create kept gone con dot.");
  for (const topic of ["kept", "gone", "con", "dot."]) await run(`produce ${topic}`, "old\n");
  await run("topic delete gone --yes");
  await run("produce gone", "new\n");
  await broker.stop();
  broker = await session.startBroker(flags);
  assert.equal(await run("consume kept con dot. --from start --exit"), "old\n".repeat(3));
  assert.equal(await run("consume gone --from start --exit"), "new\n");
  await run("topic delete kept gone con dot. --yes");
  const folders = () => Array.from(Deno.readDirSync(join(session.folder, "killed")), ({ name }) => name);
  await eventually(() =>
    assert.deepEqual(folders().filter((name) => /^(kept|gone|con|dot)\b/.test(name)), [])
  );
  await broker.stop();
}

export const FEATURES: Readonly<Record<string, (bench: Bench) => Promise<void>>> = {
  "records with each codec": codecs,
  "the files of a log, and the lock of their directory": filesAndLock,
  "a cluster file and CSV": clusterFileAndCsv,
  "a group and a transaction": groupAndTransaction,
  "a worker with a command": queue,
  "Avro, JSON Schema and Protobuf": registry,
  "a mirror": mirror,
  "a folder as store": folderAsStore,
  "credentials for S3": bucketCredentials,
  "the dashboard and the manual": dashboardAndManual,
  "a stream program with a package": streamApplication,
  "two cores with TLS and a login": coresWithTlsAndLogin,
  ...Deno.build.os === "windows" ? { "a kill and a deleted topic": killAndDeletion } : {},
};
