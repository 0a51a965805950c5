/** What the configs of remote storage do. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { loadConfig } from "../../../src/common/config/sources/load.ts";
import { storeSettings } from "../../../src/features/tier_recovery/store_settings.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { offsetOf } from "../../harness/requests.ts";
import { startNode } from "../../harness/node.ts";
import { createTiered, fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

/** A service that speaks HTTP and nothing else; `answer` makes its answers. */
function fakeService(answer: () => Response | Promise<Response>) {
  const asked: string[] = [];
  const stop = new AbortController();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {}, signal: stop.signal },
    (request) => {
      asked.push(new URL(request.url).searchParams.get("prefix") ?? request.url);
      return answer();
    },
  );
  return {
    asked,
    configs: {
      "remote.storage.url": "s3://archive",
      "remote.storage.endpoint": `http://127.0.0.1:${server.addr.port}`,
      "remote.storage.access.key.id": "tester",
      "remote.storage.secret.access.key": "secret",
    },
    [Symbol.dispose]: () => stop.abort(),
  };
}

Deno.test("remote.copy.lag.*: a closed segment is uploaded only after it reaches the configured age or enough bytes follow it", async () => {
  await using node = await startNode({ ...tieredNode(), "remote.log.manager.task.interval.ms": 20 });
  using client = await WireClient.connect(node.address);
  const place = { topic: "orders" };
  const lag = { "remote.copy.lag.ms": "3600000", "remote.copy.lag.bytes": "2000" };
  await createTiered(client, place.topic, { ...lag, "local.retention.bytes": "2000" });
  await fill(client, place, 6);
  // Each segment takes somewhat less than 1000 bytes, so that three must follow.
  await becomes(() => offsetOf(client, place, -4), 30);
});

Deno.test("when remote storage never responds, a ListOffsets request that needs it times out, while local records stay readable", async () => {
  using service = fakeService(() => new Promise<Response>(() => {}));
  await using node = await startNode({
    ...tieredNode(),
    ...service.configs,
    "remote.list.offsets.request.timeout.ms": 100,
    "remote.log.manager.copier.thread.pool.size": 1,
  });
  using client = await WireClient.connect(node.address);
  for (const topic of ["one", "two"]) await createTiered(client, topic);
  await fill(client, { topic: "one" }, 5);
  assert.deepEqual(await readTiered(client, { topic: "one" }, 0), filled(0, 50));
  const { topics } = await client.send(listOffsets, 11, {
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: "one", partitions: [{ partitionIndex: 0, timestamp: -2 }] }],
    timeoutMs: 10_000,
  });
  assert.equal(topics[0]!.partitions[0]!.errorCode, ErrorCode.REQUEST_TIMED_OUT);
  // One partition has its turn, and the other waits for that.
  assert.equal(service.asked.some((prefix) => prefix.startsWith("two-")), false);
});

Deno.test("remote.log.manager.task.retry.backoff.*: a request that object storage denies with 403 is retried at the configured backoff", async () => {
  using service = fakeService(() => new Response("", { status: 403 }));
  await using node = await startNode({
    ...tieredNode(),
    ...service.configs,
    "remote.log.manager.task.retry.backoff.ms": 1,
    "remote.log.manager.task.retry.backoff.max.ms": 2,
  });
  using client = await WireClient.connect(node.address);
  await createTiered(client, "orders");
  // With Kafka's default the twentieth attempt would come after minutes. Each asks for the mark of the cluster first.
  const attempts = () => service.asked.filter((url) => url.includes("/clusters/")).length;
  await until(() => attempts() >= 20, "twenty attempts");
});

Deno.test("remote.storage.*: the endpoint and credentials are passed to the object store", () => {
  const config = BrokerConfig.of({
    "remote.storage.endpoint": "https://objects.example",
    "remote.storage.region": "eu-central-1",
    "remote.storage.path.style": false,
    "remote.storage.access.key.id": "id",
    "remote.storage.secret.access.key": "secret",
    "remote.storage.session.token": "token",
    "remote.storage.credentials.file": "/credentials",
    "remote.storage.config.file": "/config",
    "remote.storage.ca.file": "/ca.pem",
    "remote.storage.profile": "work",
  });
  const { format: _, keyPairs: __, ...where } = storeSettings(config);
  assert.deepEqual(where, {
    endpoint: "https://objects.example",
    region: "eu-central-1",
    isPathStyle: false,
    caFile: "/ca.pem",
    credentials: {
      given: { accessKeyId: "id", secretAccessKey: "secret", sessionToken: "token" },
      credentialsFile: "/credentials",
      configFile: "/config",
      tokenService: { endpoint: null, region: "eu-central-1" },
      profile: "work",
      webIdentity: null,
      container: null,
      instanceEndpoint: null,
    },
  });
});

Deno.test("remote.storage.*: the credential provider is used unless static credentials are set", () => {
  const role = {
    "remote.storage.role.arn": "arn:aws-cn:iam::1:role/archivist",
    "remote.storage.web.identity.token.file": "/token",
  };
  const services = {
    ...role,
    "remote.storage.role.session.name": "node-1",
    "remote.storage.sts.endpoint": "https://sts.example",
    "remote.storage.container.credentials.url": "http://127.0.0.1/pod",
    "remote.storage.container.token.file": "/container",
    "remote.storage.container.token": "who",
    "remote.storage.instance.metadata.endpoint": "http://127.0.0.1",
  };
  const sourcesOf = (configs: Readonly<Record<string, string>>) =>
    storeSettings(BrokerConfig.of(configs)).credentials;
  const { webIdentity, tokenService, container, instanceEndpoint } = sourcesOf(services);
  const { "remote.storage.role.arn": roleArn } = role;
  assert.deepEqual(
    { webIdentity, tokenService, container, instanceEndpoint },
    {
      webIdentity: { roleArn, tokenFile: "/token", sessionName: "node-1" },
      tokenService: { endpoint: "https://sts.example", region: null },
      container: { url: "http://127.0.0.1/pod", tokenFile: "/container", token: "who" },
      instanceEndpoint: "http://127.0.0.1",
    },
  );
  const keys = { "remote.storage.access.key.id": "id", "remote.storage.secret.access.key": "secret" };
  const withKeys = sourcesOf({ ...services, ...keys });
  assert.deepEqual([withKeys.webIdentity, withKeys.container, withKeys.instanceEndpoint], [null, null, null]);
  assert.throws(
    () => sourcesOf({ "remote.storage.web.identity.token.file": "/token" }),
    /remote\.storage\.role\.arn is not set; set it to the role to assume with the web identity token in \/token/,
  );
});

Deno.test("rsm.config.*: the configs of Aiven's tiered storage plugin map to the equivalent remote.storage.* settings", async () => {
  const content = `
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
rsm.config.storage.s3.bucket.name=archive
rsm.config.storage.s3.region=eu-central-1
rsm.config.storage.s3.endpoint.url=https://objects.example
rsm.config.storage.s3.path.style.access.enabled=false
rsm.config.storage.aws.access.key.id=id
rsm.config.storage.aws.secret.access.key=secret
rsm.config.key.prefix=kafka/tiers/
rsm.config.chunk.size=1048576
rsm.config.compression.enabled=true
rsm.config.compression.heuristic.enabled=true
rsm.config.encryption.enabled=true
rsm.config.encryption.key.pair.id=new
rsm.config.encryption.key.pairs=old,new
rsm.config.encryption.key.pairs.old.public.key.file=/keys/old.pub
rsm.config.encryption.key.pairs.old.private.key.file=/keys/old.pem
rsm.config.encryption.key.pairs.new.public.key.file=/keys/new.pub
rsm.config.encryption.key.pairs.new.private.key.file=/keys/new.pem
`;
  const { config, warnings } = await loadConfig({ file: { name: "server.properties", content } });
  assert.deepEqual(warnings, []);
  assert.equal(config.get("remote.storage.url"), "s3://archive/kafka/tiers");
  assert.deepEqual(storeSettings(config), {
    endpoint: "https://objects.example",
    region: "eu-central-1",
    isPathStyle: false,
    caFile: null,
    credentials: {
      tokenService: { endpoint: null, region: "eu-central-1" },
      given: { accessKeyId: "id", secretAccessKey: "secret", sessionToken: undefined },
      credentialsFile: null,
      configFile: null,
      profile: null,
      webIdentity: null,
      container: null,
      instanceEndpoint: null,
    },
    format: { chunkBytes: 1048576, compression: "unless-batches-are", keyPairId: "new" },
    keyPairs: new Map([
      ["old", { publicKey: "/keys/old.pub", privateKey: "/keys/old.pem" }],
      ["new", { publicKey: "/keys/new.pub", privateKey: "/keys/new.pem" }],
    ]),
  });
});

Deno.test("rsm.config.encryption.*: uploaded segments are encrypted and readable with the key, and an error lists missing configs", async () => {
  const directory = temporaryDirectory();
  const [keys] = Deno.readTextFileSync(new URL("../../golden/stored_segments.jsonl", import.meta.url)).split(
    "\n",
  );
  const { publicKey, privateKey } = JSON.parse(keys!);
  Deno.writeTextFileSync(`${directory}/public.pem`, publicKey);
  Deno.writeTextFileSync(`${directory}/private.pem`, privateKey);
  const folder = temporaryDirectory();
  const file = {
    name: "server.properties",
    content: Object.entries({
      ...tieredNode(folder),
      "listeners": "PLAINTEXT://127.0.0.1:0",
      "http.listen": "off",
      "log.dirs": temporaryDirectory(),
      "rsm.config.compression.enabled": true,
      "rsm.config.compression.heuristic.enabled": true,
      "rsm.config.chunk.size": 65536,
      "rsm.config.encryption.enabled": true,
      "rsm.config.encryption.key.pair.id": "one",
      "rsm.config.encryption.key.pairs": "one",
      "rsm.config.encryption.key.pairs.one.public.key.file": `${directory}/public.pem`,
      "rsm.config.encryption.key.pairs.one.private.key.file": `${directory}/private.pem`,
    }).map(([name, value]) => `${name}=${value}`).join("\n"),
  };
  const { config } = await loadConfig({ file });
  const place = { topic: "orders" };
  {
    await using node = await startNode(config);
    using client = await WireClient.connect(node.address);
    await createTiered(client, place.topic);
    await fill(client, place, 5);
    await becomes(() => offsetOf(client, place, -4), 40);
    assert.deepEqual(await readTiered(client, place, 0), filled(0, 50));
  }
  await using again = await startNode(config);
  using client = await WireClient.connect(again.address);
  await becomes(() => offsetOf(client, place, -2), 0);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 50));
  const [manifest] = storedFiles(folder, ".rsm-manifest");
  const { chunkIndex, compression } = JSON.parse(Deno.readTextFileSync(manifest!));
  // The batches are not compressed, so that the segments are.
  assert.deepEqual([chunkIndex.originalChunkSize, compression], [65536, true]);
  const [stored] = storedFiles(folder, ".log");
  assert.equal(Deno.readTextFileSync(stored!).includes("......"), false);
  assert.throws(
    () => storeSettings(BrokerConfig.of({ "rsm.config.encryption.enabled": true })),
    /rsm\.config\.encryption\.key\.pair\.id is not set; set it to one of/,
  );
});
