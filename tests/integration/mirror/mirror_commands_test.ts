/** The mirror commands between two real nodes: credentials, schemas, previews, the cluster file and metrics. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { commandsFor, CONFIGS, PASSWORD } from "../../harness/mirror_commands.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { Rest } from "../../harness/rest.ts";
import { runSluice } from "../../harness/sluice_command.ts";

Deno.test("a mirror copies records, offsets and schemas over SASL, and never shows its password", async () => {
  await using source = await startNode({
    ...CONFIGS,
    "listeners": "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "cluster.first.users": `reader:${PASSWORD}`,
    "http.login": false,
  });
  await using target = await startNode(CONFIGS);
  const { run, done } = commandsFor(target);
  const sourceRest = new Rest(source.node.httpAddress!);
  const targetRest = new Rest(target.node.httpAddress!);
  await commandsFor(source).done("produce orders", "a\nb\nc\n");
  await commandsFor(source).done("group reset billing --topic orders --to 2");
  await sourceRest.done("POST", "/subjects/orders-value/versions", { schema: '"int"' });

  const create =
    `mirror create production --source ${bootstrapOf(source.node.addresses.get("SASL_PLAINTEXT")!)} ` +
    `--source-registry http://${bootstrapOf(source.node.httpAddress!)} --source-user`;
  assert.match((await run(`${create} stranger`)).stderr, /SASL_AUTHENTICATION_FAILED/);
  const preview = await done(`${create} reader --dry-run`);
  assert.match(preview, /1 topic: orders/);
  assert.equal(await done("mirror status"), "");
  await done(`${create} reader`);
  await eventually(async () => assert.match(await done("mirror status"), /orders\tmirroring\t1\t0\t0/));
  assert.equal(await done("mirror verify production"), "orders\t0\tequal\t3\t0\n");
  const metrics = await (await targetRest.request("GET", "/metrics")).text();
  assert.match(metrics, /sluice_mirror_copied_bytes_total\{mirror="production"\} [1-9]/);

  const status = await done("mirror status -o json");
  for (const action of ["pause", "resume", "promote", "delete", "alter --rate 1MiB"]) {
    assert.equal(
      JSON.parse(await done(`mirror ${action} production --dry-run -o json`))[0].outcome,
      "planned",
    );
  }
  assert.equal(await done("mirror status -o json"), status);
  const shown = [
    preview,
    status,
    metrics,
    await done("export"),
    await done("config list --broker 1"),
    ...target.log,
  ];
  assert(!shown.join().includes(PASSWORD));

  const { id } = await sourceRest.done("POST", "/subjects/orders-value/versions", { schema: '"long"' });
  assert.match((await run("mirror promote production")).stderr, /add --yes/);
  await done("mirror promote production --yes --quiet-period 0");
  assert.equal((await targetRest.done("GET", `/schemas/ids/${id}`)).schema, '"long"');
  await done("produce orders --schema orders-value", "4\n");
  assert.equal(await done("consume orders --group billing --exit"), "c\n4\n");
});

Deno.test("a share group that finished all jobs at the source repeats none of them after the mirror is promoted", async () => {
  const configs = { ...CONFIGS, "share.coordinator.state.topic.num.partitions": 1 };
  await using source = await startNode(configs);
  await using target = await startNode(configs);
  const { done } = commandsFor(target);
  await commandsFor(source).done("produce jobs", "a\nb\nc\n");
  await commandsFor(source).done("group reset workers --share --topic jobs --to start");
  const work = ({ address }: TestNode) =>
    runSluice(`work jobs --group workers --exit -b ${bootstrapOf(address)} --timeout 30s -- cat`.split(" "));
  assert.equal((await work(source)).stdout, "abc");
  await done(`mirror create production --source ${bootstrapOf(source.address)}`);
  await done("mirror promote production --yes --quiet-period 0");
  await done("produce jobs", "d\n");
  assert.equal((await work(target)).stdout, "d");
});

Deno.test("apply creates and changes a mirror, and mirrored topics are neither deleted by --prune nor listed by export", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const { done } = commandsFor(target);
  await commandsFor(source).done("produce orders", "a\n");
  const file = (rate: string) =>
    `topics:\nmirrors:\n  copy: { source: "${bootstrapOf(source.address)}", rate: ${rate} }\n`;
  await done("apply -", file("1MiB"));
  await becomes(() => done("consume orders --from start --exit"), "a\n");
  assert.equal(await done("apply - --prune --yes", file("1MiB")), "");
  await done("apply -", file("2MiB"));
  const exported = await done("export");
  assert.match(exported, /rate: 2097152/);
  assert.doesNotMatch(exported, /orders/);
  assert.equal(await done("apply -", exported), "");
  assert.match(
    (await commandsFor(target).run("topic describe orders")).stderr,
    /read-only until mirror "copy"/,
  );
  await done("mirror promote copy --yes --quiet-period 0");
  assert.equal(await done("apply - --prune --yes", file("2MiB")), "");
  assert.equal(JSON.parse(await done("topic describe orders -o json"))[0].mirror, undefined);
});

Deno.test("creating a mirror is refused if it would use the broker's files, commands or AWS credentials, or copy its own cluster", async () => {
  await using source = await startNode({
    "listeners": "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
    "sasl.enabled.mechanisms": "OAUTHBEARER",
    "sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
  });
  await using target = await startNode(CONFIGS);
  const refusalOf = async (clientConfigs: object, address = source.node.addresses.get("SASL_PLAINTEXT")!) => {
    const body = { mirror: "copy", source: bootstrapOf(address), clientConfigs };
    return await (await new Rest(target.node.httpAddress!).request("POST", "/mirrors", { body })).text();
  };
  const oauth = { "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER" };
  assert.match(await refusalOf({ "ssl.truststore.location": import.meta.filename }), /may not read a file/);
  assert.match(
    await refusalOf({ ...oauth, "sasl.oauthbearer.token.endpoint.url": import.meta.url }),
    /may not read a file/,
  );
  assert.match(await refusalOf({ "sasl.oauthbearer.token.command": "echo token" }), /may not run a command/);
  assert.match(await refusalOf({ "sasl.password.command": "echo secret" }), /unsupported client configs/);
  assert.match(
    await refusalOf({ "sasl.mechanism": "AWS_MSK_IAM" }),
    /may not use the broker's AWS credentials/,
  );
  assert.match(await refusalOf({}, target.address), /cannot mirror itself/);
});

Deno.test("with mirror.credential.sources=files, a mirror's client config may read a file on the broker", async () => {
  await using target = await startNode({ ...CONFIGS, "mirror.credential.sources": "files" });
  const clientConfigs = { "ssl.truststore.location": import.meta.filename, "ssl.truststore.type": "PEM" };
  const body = { mirror: "copy", source: bootstrapOf(target.address), clientConfigs };
  const response = await new Rest(target.node.httpAddress!).request("POST", "/mirrors", { body });
  assert.match(await response.text(), /the file is not a PEM file/);
});

Deno.test("the metrics of a mirror show missed records, lag and an unreachable source", async () => {
  await using target = await startNode(CONFIGS);
  const { done } = commandsFor(target);
  const rest = new Rest(target.node.httpAddress!);
  const untilPositive = (...names: string[]) =>
    eventually(async () => {
      const page = await (await rest.request("GET", "/metrics")).text();
      for (const name of names) {
        const value = new RegExp(`^sluice_mirror_${name}\\S+ (\\S+)`, "m").exec(page)?.[1];
        assert(Number(value) > 0, `${name} is ${value}`);
      }
    }, 120_000);
  const untilAbsent = (pattern: RegExp) =>
    eventually(
      async () => assert.doesNotMatch(await (await rest.request("GET", "/metrics")).text(), pattern),
      120_000,
    );
  {
    await using source = await startNode(CONFIGS);
    const atSource = commandsFor(source).done;
    await atSource("produce orders", "a\n");
    await done(`mirror create m --source ${bootstrapOf(source.address)} --rate 1KiB`);
    await untilPositive("copied_bytes_total");
    await done("mirror pause m");
    await done("mirror status");
    await untilAbsent(/^sluice_mirror_lag_/m);
    await atSource("produce orders", "b\n");
    await new Rest(source.node.httpAddress!).done("POST", "/topics/orders/trim", { before: "latest" });
    await done("mirror resume m");
    await untilPositive("missed_records");
    for (let batch = 0; batch < 4; batch++) await atSource("produce orders", `${"x".repeat(900_000)}\n`);
    await untilPositive("lag_records", "lag_seconds");
  }
  await untilPositive("stalled_partitions", "failed_tasks");
  await untilAbsent(/^sluice_mirror_lag_records/m);
  // A resumed mirror has forgotten its progress, like a restarted broker.
  await done("mirror pause m");
  await done("mirror resume m");
  await untilPositive("stalled_partitions");
  await untilAbsent(/^sluice_mirror_lag_/m);
});

Deno.test("deleting a mirror with an incomplete copy needs --force, and on a terminal a confirmation", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const { done } = commandsFor(target);
  await commandsFor(source).done("produce orders", "a\n");
  await done(`mirror create m --source ${bootstrapOf(source.address)}`);
  await becomes(() => done("consume orders --from start --exit"), "a\n");
  await done("mirror pause m");
  await assert.rejects(done("mirror delete m --yes"), /the mirror is paused/);
  const answer = (input: string) =>
    runCommand(["mirror", "delete", "m", "--force", "-b", bootstrapOf(target.address)], {
      isTerminal: true,
      input,
    });
  assert.match((await answer("n\n")).stderr, /forced promotion[^]*not confirmed/);
  assert.match((await answer("y\n")).stderr, /Deleted mirror m/);
});

Deno.test("a broker with --mirror starts while the source cluster is down, and creates the mirror once the source is reachable", async () => {
  await using source = await startBroker();
  await commandsFor(source).done("produce orders", "a\n");
  await source.stop();
  await using target = await startBroker({ args: ["--mirror", bootstrapOf(source.address)] });
  await eventually(() => assert.match(target.stderr, /cannot set up a mirror; retrying/));
  await source.start();
  await eventually(() => assert.match(target.stderr, /a mirror has caught up.*100% copied/), 120_000);
  assert.equal(await commandsFor(target).done("consume orders --from start --exit"), "a\n");
});
