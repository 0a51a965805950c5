/** Running nodes and clients use renewed files for their next connection. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { accessOf } from "../../../src/tools/access/access.ts";
import { ClientConfig } from "../../../src/common/config/client_config.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { currentProcess } from "../../../src/common/platform/adapters/current.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { clientNetwork } from "../../../src/common/security/client_security.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { clientOf } from "../../harness/client.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { startNode, startNodes } from "../../harness/node.ts";
import { testPlatform } from "../../harness/platform.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const storesOf = (file: string) => ({ "ssl.keystore.location": file, "ssl.truststore.location": file });
const mutualTls = (file: string) => ({
  "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:SSL",
  "ssl.client.auth": "required",
  ...storesOf(file),
});

function replaceFile(path: string, text: string): void {
  Deno.writeTextFileSync(`${path}.new`, text);
  Deno.renameSync(`${path}.new`, path);
}

Deno.test("the CA of a running cluster and client is replaced in the manual's three steps", async () => {
  const directory = temporaryDirectory();
  for (const name of ["old", "new"]) {
    await runSluice(["certificate", "127.0.0.1", "--client", "app", "--dir", `${directory}/${name}`]);
  }
  const install = (holder: string, [own, alsoTrusted]: readonly string[]) => {
    const files = [`${own}/${holder}`, ...alsoTrusted ? [`${alsoTrusted}/ca`] : []];
    replaceFile(
      `${directory}/${holder}`,
      files.map((name) => Deno.readTextFileSync(`${directory}/${name}.pem`)).join(""),
    );
  };
  for (const holder of ["127.0.0.1", "app"]) install(holder, ["old"]);
  await using cluster = await startNodes(3, mutualTls(`${directory}/127.0.0.1`));
  const { network } = await clientNetwork(
    new ClientConfig(Object.entries(storesOf(`${directory}/app`))),
    testPlatform(),
    silentLogger,
  );
  const connectAll = async () => {
    const { address, node } = cluster.nodes[0]!;
    for (const client of [clientOf([address], { network }), node.openClient("node")]) {
      await client.refresh([]);
      await Promise.all([1, 2, 3].map((id) => client.send(id, metadata, { topics: [] }))).finally(() =>
        client.close()
      );
    }
  };
  for (const [index, step] of [["old", "new"], ["new", "old"], ["new"]].entries()) {
    install("127.0.0.1", step);
    for (const { log } of cluster.nodes) {
      await becomes(() => log.filter((line) => /loaded new.*PLAINTEXT/.test(line)).length, index + 1);
    }
    await connectAll();
    install("app", step);
    await connectAll();
  }
  const outdated = [
    "--cert",
    `${directory}/old/app.pem`,
    "--ca",
    `${directory}/new/ca.pem`,
    "--timeout",
    "1s",
  ];
  assert.equal((await runCommand(["topic", "list", "-b", cluster.bootstrap, ...outdated])).code, 3);
});

Deno.test("a command names its expired certificate as the cause of a refused connection", async () => {
  const authority = await TestAuthority.make();
  const fileOf = async (name: string, days: number) => {
    const { key, certificate } = await authority.issue(name, { days });
    const path = `${temporaryDirectory()}/${name}.pem`;
    replaceFile(path, key + certificate + authority.identity.certificate);
    return path;
  };
  await using node = await startNode(mutualTls(await fileOf("node", 1)));
  const { stderr } = await runCommand([
    "topic",
    "list",
    "-b",
    bootstrapOf(node.address),
    "--cert",
    await fileOf("app", -1),
  ]);
  assert.match(stderr, /the certificate "CN=app" expired at /);
});

Deno.test("a metric has the earliest expiry in the certificate chain of a node", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node", { days: 1 });
  const chain = [certificate, authority.identity.certificate];
  const path = `${temporaryDirectory()}/node.pem`;
  replaceFile(path, key + chain.join(""));
  await using broker = await startBroker({ configs: mutualTls(path), http: "127.0.0.1:0" });
  assert.equal(
    (await Scrape.of(broker.httpUrl)).value("sluice_certificate_expiry_timestamp_seconds", {
      listener: "PLAINTEXT",
    }),
    Math.min(...chain.map((one) => Date.parse(new X509Certificate(one).validTo))) / 1000,
  );
});

Deno.test("sluice certificate issues nothing that outlives its CA", async () => {
  const directory = temporaryDirectory();
  const { identity } = await TestAuthority.make();
  replaceFile(`${directory}/ca.pem`, identity.certificate);
  replaceFile(`${directory}/ca.key`, identity.key);
  assert.match((await runSluice(["certificate", "node", "--dir", directory])).stderr, /expire then too/);
  const expiryOf = (name: string) => {
    const text = Deno.readTextFileSync(`${directory}/${name}.pem`);
    return Date.parse(new X509Certificate(text.slice(text.indexOf("-----BEGIN CERT"))).validTo);
  };
  assert.ok(expiryOf("node") <= expiryOf("ca"));
});

for (const source of ["file", "command"]) {
  Deno.test(`the login of a command follows its password ${source}, and keeps the last password while the file is missing`, async () => {
    await using node = await startNode({
      "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
      "cluster.first.users": "ann:renewed",
    });
    const passwordFile = `${temporaryDirectory()}/password`;
    replaceFile(passwordFile, "old\n");
    const options = {
      user: "ann",
      passwordFile: source === "file" ? passwordFile : undefined,
      set: source === "file" ? [] : [["sasl.password.command", `cat ${passwordFile}`] as const],
      clientConfig: undefined,
      ca: undefined,
      cert: undefined,
    };
    const { login } = await accessOf(options, {
      platform: testPlatform(),
      process: await currentProcess(),
      command: "test",
    });
    const logIn = async () => {
      using client = clientOf([node.address], { login });
      await client.refresh([]);
    };
    await assert.rejects(logIn, /cannot log in/);
    replaceFile(passwordFile, "renewed\n");
    await logIn();
    Deno.removeSync(passwordFile);
    await logIn();
  });
}
