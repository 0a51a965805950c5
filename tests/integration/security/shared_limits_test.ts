/** One user alone can fill each limit of a broker, other users are still served, and the operator sees who uses what. */

import { produce as produceApi } from "../../../src/common/protocol/messages/00_produce.ts";
import { batch } from "../../harness/batches.ts";
import assert from "node:assert/strict";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch as fetchApi } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { shareFetch } from "../../../src/common/protocol/messages/78_share_fetch.ts";
import { type BrokerOptions, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";

const SETUP = `
topics: { loud.t: {}, calm.t: {} }
users: { loud: { password: loud }, calm: { password: calm } }
acls:
  - { user: loud, operations: [all], resources: ["topic:loud.*", "group:loud.*"] }
  - { user: calm, operations: [all], resources: ["topic:calm.*", "group:calm.*"] }
`;

async function startShared(configs: BrokerOptions["configs"] = {}) {
  await using stack = new AsyncDisposableStack();
  const users = `${temporaryDirectory()}/users`;
  Deno.writeTextFileSync(users, "admin:admin");
  const broker = stack.use(
    await startBroker({
      http: "127.0.0.1:0",
      args: ["--users", users],
      configs: {
        "super.users": "User:admin",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ...configs,
      },
    }),
  );
  const as = (user: string) => commands(broker, { flags: ["--user", user], env: { SLUICE_PASSWORD: user } });
  await as("admin").succeed("apply -", SETUP);
  const resources = stack.move();
  return {
    broker,
    as,
    rest: (user: string) => new Rest(broker.httpUrl, `${user}:${user}`),
    /** Opens a connection, and sends a first request as the user. */
    async connect(user: string): Promise<ClientConnection> {
      using cluster = clientOf([broker.address], { login: loginOf(user) });
      const connection = await ClientConnection.open(broker.address, cluster.options);
      resources.defer(() => connection.close());
      await connection.send(metadata, { topics: [] });
      return connection;
    },
    async metric(series: string): Promise<number> {
      const page = await fetch(`${broker.httpUrl}/metrics`, { headers: { authorization: basic("admin") } });
      const line = (await page.text()).split("\n").find((one) => one.startsWith(`${series} `));
      return Number(line?.split(" ").at(-1));
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

const basic = (user: string) => `Basic ${btoa(`${user}:${user}`)}`;

/** Repeats `take` until it is refused, and returns how often it succeeded. */
async function fill(take: () => Promise<boolean>): Promise<number> {
  let count = 0;
  while (count < 1_000 && await take()) count++;
  return count;
}

Deno.test("at max.connections, a connection of the user who has the most gives way to another user", async () => {
  await using shared = await startShared({ "max.connections": 10 });
  await becomes(() => shared.metric('sluice_user_connections{user="admin"}'), 0);
  const connects = (user: string) => fill(() => shared.connect(user).then(() => true, () => false));
  assert.deepEqual([await connects("loud"), await connects("calm"), await connects("loud")], [10, 5, 0]);
  for (const user of ["loud", "calm"]) {
    await becomes(() => shared.metric(`sluice_user_connections{user="${user}"}`), 5);
  }
});

Deno.test("a user gets fetch sessions and share sessions although another has used them up", async () => {
  await using shared = await startShared({
    "max.incremental.fetch.session.cache.slots": 6,
    "group.share.max.share.sessions": 6,
    "group.share.max.size": 6,
  });
  const counts = [];
  for (const user of ["loud", "calm"]) {
    const connection = await shared.connect(user);
    const openFetch = () =>
      connection.send(fetchApi, { maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics: [] });
    const openShare = () =>
      connection.send(shareFetch, {
        groupId: `${user}.workers`,
        memberId: crypto.randomUUID(),
        shareSessionEpoch: 0,
        maxWaitMs: 0,
        minBytes: 0,
        maxRecords: 1,
        batchSize: 1,
        topics: [],
        forgottenTopicsData: [],
      });
    counts.push(
      await fill(async () => (await openFetch()).sessionId !== 0),
      await fill(async () => (await openShare()).errorCode !== ErrorCode.SHARE_SESSION_LIMIT_REACHED),
    );
  }
  assert.deepEqual(counts, [6, 6, 3, 3]);
});

Deno.test("a user can register schemas although another has filled the registry", async () => {
  await using shared = await startShared({ "schema.registry.max.bytes": 100_000 });
  let subjects = 0;
  const registers = (user: string) =>
    fill(async () => {
      const name = `E${subjects++}`;
      const schema = JSON.stringify({ type: "enum", name, symbols: ["A"], doc: "x".repeat(4_000) });
      const path = `/subjects/${user}.${name}-value/versions`;
      return (await shared.rest(user).ask("POST", path, { body: { schema } })).status === 200;
    });
  const [loud, calm] = [await registers("loud"), await registers("calm")];
  assert.ok(loud > 4 && calm > 0 && calm <= loud / 2 + 1, `${loud} and ${calm}`);
  assert.deepEqual([await registers("loud"), await registers("admin")], [0, 0]);
});

Deno.test("metrics, quota list and doctor show who uses what, and who is throttled", async () => {
  await using shared = await startShared();
  const admin = shared.as("admin");
  await admin.succeed("quota add --for * producer_byte_rate=10000");
  await shared.as("calm").succeed("produce calm.t", `${"x".repeat(5_000)}\n`);
  await shared.as("calm").succeed("consume calm.t --from start --exit");
  await shared.as("loud").succeed("produce loud.t", `${"x".repeat(400_000)}\n`);
  const row = (await admin.succeed("quota list")).stdout.trim();
  assert.match(row, /^\*\t-\t-\tproducer_byte_rate\t10000\t4\d{4}\tloud\tloud$/);
  const [{ uses }] = JSON.parse((await admin.succeed("quota list -o json")).stdout);
  assert.deepEqual(uses.map(({ user }: { user: string }) => user).slice(0, 1), ["loud"]);
  const findings = (await admin.succeed("doctor")).stdout;
  assert.deepEqual(findings.match(/quotas of broker 1: .*/g), [
    'quotas of broker 1: user "loud" is throttled by producer_byte_rate; see "sluice quota list"',
  ]);
  assert.deepEqual(findings.match(/open files.*?:/g), ["open files of broker 1:"]);
  const of = (user: string, name: string) => shared.metric(`sluice_user_${name}_total{user="${user}"}`);
  const inRange = (value: number, least: number) =>
    assert.ok(value >= least && value < 2 * least, `${value}`);
  inRange(await of("loud", "bytes_in"), 400_000);
  inRange(await of("calm", "bytes_in"), 5_000);
  inRange(await of("calm", "bytes_out"), 5_000);
  inRange(await of("loud", "throttle_seconds"), 29);
  assert.equal(await of("calm", "throttle_seconds"), 0);
  const requests = await of("calm", "requests");
  await shared.rest("calm").done("POST", "/topics/calm.t/produce", { value: "y".repeat(20_000) });
  assert.ok(await of("calm", "requests") > requests);
  inRange(await of("calm", "bytes_in"), 25_000);
});

Deno.test("the users beyond metrics.max.users are summed", async () => {
  await using shared = await startShared({ "metrics.max.users": 1 });
  await shared.as("loud").succeed("produce loud.t", `${"x".repeat(400_000)}\n`);
  await shared.as("calm").succeed("produce calm.t", `${"x".repeat(100_000)}\n`);
  const bytesOf = (user: string) => shared.metric(`sluice_user_bytes_in_total{user="${user}"}`);
  const hundreds = [await bytesOf("loud"), await bytesOf("calm"), await bytesOf("(others)")];
  assert.deepEqual(hundreds.map((bytes) => Math.floor(bytes / 100_000)), [4, NaN, 1]);
});

Deno.test("correcting a quota ends the pause that it has caused", async () => {
  await using shared = await startShared();
  await shared.as("admin").succeed("quota add --for loud producer_byte_rate=1");
  const connection = await shared.connect("loud");
  const topicData = [{
    topicId: (await connection.send(metadata, { topics: null })).topics[0]!.topicId,
    partitionData: [{ index: 0, records: batch(["x".repeat(100_000)]) }],
  }];
  const { throttleTimeMs } = await connection.send(produceApi, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 1_000,
    topicData,
  });
  assert.ok(throttleTimeMs > 3_600_000);
  await shared.as("admin").succeed("quota add --for loud producer_byte_rate=10MiB");
  assert.equal((await connection.send(metadata, { topics: [] })).throttleTimeMs, 0);
  assert.doesNotMatch((await shared.as("admin").succeed("doctor")).stdout, /throttled/);
});

Deno.test("pruning keeps the configs that a group's workers have set, until the group is deleted", async () => {
  await using shared = await startShared({ "group.initial.rebalance.delay.ms": 0 });
  const team = shared.as("loud");
  await shared.as("admin").succeed("acl add loud all topic:dlq.loud.*");
  await team.succeed("produce loud.t", "job\n");
  await commands(shared.broker, { usesVariable: true, isProcess: true, env: { SLUICE_PASSWORD: "loud" } })
    .succeed("work loud.t -g loud.workers --exit --user loud -- true");
  const configsAfterPruning = async () => {
    await team.succeed("apply - --prune --scope loud.* --yes", "groups: {}");
    return (await shared.as("admin").succeed("export --only groups")).stdout;
  };
  const configs = (await shared.as("admin").succeed("export --only groups")).stdout;
  assert.match(configs, /dlq.loud.workers[^]*read_committed/);
  assert.equal(await configsAfterPruning(), configs);
  await team.succeed("group delete loud.workers");
  assert.doesNotMatch(await configsAfterPruning(), /deadletterqueue/);
});

Deno.test("a REST request does not wait behind the 400 requests that another user has sent just before", async () => {
  await using shared = await startShared();
  const { hostname, port } = new URL(shared.broker.httpUrl);
  using stack = new DisposableStack();
  const clients = [];
  for (const user of [...Array<string>(400).fill("loud"), "admin"]) {
    const socket = stack.use(await Deno.connect({ hostname, port: Number(port) }));
    const body = JSON.stringify({ value: user });
    const request =
      "POST /topics/loud.t/produce HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n" +
      `authorization: ${basic(user)}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
    const send = () => socket.write(new TextEncoder().encode(request));
    const offset = async () => {
      const reader = socket.readable.getReader();
      for (let text = "";;) {
        const { value } = await reader.read();
        assert.ok(value, text);
        const found = /"offset":\s*(\d+),/.exec(text += new TextDecoder().decode(value));
        if (found === null) continue;
        reader.releaseLock();
        return Number(found[1]);
      }
    };
    await send();
    await offset();
    clients.push({ send, offset });
  }
  // The frozen broker finds all requests at once.
  Deno.kill(shared.broker.pid, "SIGSTOP");
  for (const { send } of clients) await send();
  Deno.kill(shared.broker.pid, "SIGCONT");
  const offsets = await Promise.all(clients.map(({ offset }) => offset()));
  const overtaken = offsets.filter((offset) => offset > offsets.at(-1)!).length;
  assert.ok(overtaken >= 100, `the request has overtaken ${overtaken} others`);
});
