/**
 * A cluster goes from plain text to TLS and logins, and then to a new authority, by the steps and with the configs that
 * src/manual/security.md has, while clients write and read. Nothing that was acknowledged is lost, and nobody is refused.
 */

import assert from "node:assert/strict";
import { freePorts } from "../../../scripts/testing/free_ports.ts";
import { createTopics } from "../../../src/client/admin/topics.ts";
import { kafkaJsConsumer, kafkaJsProducer, type Target } from "../../chaos/clients.ts";
import { isWell } from "../../chaos/faults.ts";
import { History } from "../../chaos/history.ts";
import { readLogs } from "../../chaos/read_logs.ts";
import { temporaryDirectory, TestCluster } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { Secured } from "../../harness/secured.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const TOPIC = "steps";
const IDS = [1, 2, 3];
/** The listener for brokers and clients, and that of the controllers. */
const LISTENERS = 2;

const page = Deno.readTextFileSync(new URL("../../../src/manual/security.md", import.meta.url));
const written = page.slice(
  page.indexOf("## From plain text to TLS"),
  page.indexOf("## Renew and rotate certificates"),
);

/** The configs of the page's block, or of a sentence that begins with `name`. */
function configsIn(text: string): [string, string][] {
  return [...text.matchAll(/([a-z.]+)=([^\s`]+)/g)].map(([, name, value]) => [name!, value!]);
}

function sentence(name: string, value: RegExp): [string, string] {
  const found = configsIn(written).find((one) => one[0] === name && value.test(one[1]));
  assert.ok(found, `the page sets ${name}`);
  return found;
}

/** Three nodes whose configs are in files, as operators have them. */
class Nodes {
  readonly cluster: TestCluster;
  readonly directory = temporaryDirectory();
  readonly #ports = freePorts(6);
  readonly #configs = new Map<number, Map<string, string>>();

  constructor() {
    this.cluster = new TestCluster({
      node: (id) => ({ listensAsConfigured: true, args: ["--config", this.#file(id)] }),
    });
  }

  #file(id: number): string {
    return `${this.directory}/${id}.properties`;
  }

  /** Where clients with TLS find the nodes. */
  get secureBootstrap(): string {
    return IDS.map((id) => `127.0.0.1:${this.#ports[id + 2]}`).join(",");
  }

  /** Adds configs of the page to a node's file: with this machine's addresses and paths in the place of the page's. */
  set(id: number, configs: readonly (readonly [string, string])[]): void {
    const known = this.#configs.get(id) ?? new Map<string, string>();
    this.#configs.set(id, known);
    for (const [name, value] of configs) {
      const here = value.replaceAll(/(?<=\/\/)(node-1)?(?=:)/g, "127.0.0.1")
        .replaceAll(":9092", `:${this.#ports[id - 1]}`).replaceAll(":9192", `:${this.#ports[id + 2]}`)
        .replaceAll("/etc/sluice/node-1.pem", this.identityOf(id)).replaceAll("/etc/sluice", this.directory);
      known.set(name, here);
    }
    Deno.writeTextFileSync(this.#file(id), [...known].map(([name, value]) => `${name}=${value}\n`).join(""));
  }

  identityOf(id: number): string {
    return `${this.directory}/node-${id}.pem`;
  }

  /** Takes a listener out of both lists of a node. */
  withoutPlaintext(id: number): [string, string][] {
    const known = this.#configs.get(id)!;
    return ["listeners", "advertised.listeners"].map((name) => [
      name,
      known.get(name)!.split(",").filter((one) => !one.startsWith("PLAINTEXT")).join(","),
    ]);
  }

  /** Restarts one node after the other with further configs; waits for all to be well in between. */
  async roll(configsOf: (id: number) => readonly (readonly [string, string])[]): Promise<void> {
    for (const id of IDS) {
      this.set(id, configsOf(id));
      await this.cluster.restart(id);
      await eventually(() => isWell(this.cluster), 60_000);
    }
  }

  /** Writes what each node shows and whom it trusts. */
  async certify(authority: TestAuthority, trusted: readonly TestAuthority[]): Promise<void> {
    for (const id of IDS) {
      const { key, certificate } = await authority.issue(`node-${id}`, { hosts: ["127.0.0.1"] });
      const authorities = trusted.map((one) => one.identity.certificate).join("");
      Deno.writeTextFileSync(this.identityOf(id), key + certificate + authorities);
    }
  }

  /** The same while the nodes run: resolves when all their listeners use it. */
  async renew(authority: TestAuthority, trusted: readonly TestAuthority[]): Promise<void> {
    const running = IDS.map((id) => this.cluster.node(id));
    const before = running.map(({ stderr }) => stderr.length);
    await this.certify(authority, trusted);
    await until(() =>
      running.every(({ stderr }, index) => {
        const said = stderr.slice(before[index]).match(/loaded new certificates/g) ?? [];
        return said.length >= LISTENERS;
      }), "the new certificates to be in use");
  }
}

Deno.test({
  name:
    "security: a cluster migrates from plaintext to TLS and SASL, and rotates certificates, without downtime",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    const nodes = new Nodes();
    await using cluster = nodes.cluster;
    const [old, next] = [await TestAuthority.make("Old"), await TestAuthority.make("New")];
    await nodes.certify(old, [old]);
    for (const id of IDS) {
      nodes.set(id, [["listeners", "PLAINTEXT://:9092"], ["http.listen", "off"]]);
      await cluster.add();
    }
    const shape = { partitions: 3, replicationFactor: 3, configs: [["min.insync.replicas", "2"]] as const };
    await createTopics(cluster.client(), [{ name: TOPIC, ...shape }]);
    const history = new History();
    const target: Target = {
      bootstrap: cluster.bootstrap,
      topic: TOPIC,
      partitions: 3,
      rate: 100,
      secured: null,
    };
    const before = [await kafkaJsProducer(target, history), await kafkaJsConsumer(target, history)];

    // The users, who are those of the harness.
    const secured = await Secured.make(["127.0.0.1"], [old, next]);
    const { user, password } = secured.access;
    const made = await runSluice(["user", "create", user, "-b", cluster.bootstrap], {
      env: { SLUICE_NEW_PASSWORD: password },
    });
    assert.equal(made.code, 0, made.stderr);
    Deno.writeTextFileSync(`${nodes.directory}/users.txt`, `${user}:${password}\n`);

    const block = configsIn(/```properties([^`]*)```/.exec(written)![1]!);
    await nodes.roll(() => block);
    const secureTarget = { ...target, bootstrap: nodes.secureBootstrap, secured };
    for (const client of before) assert.equal(await client.stop(), null);
    const producer = await kafkaJsProducer(secureTarget, history, "tls");
    const consumer = await kafkaJsConsumer(secureTarget, history);
    await nodes.roll(() => [sentence("inter.broker.listener.name", /^SASL_SSL$/)]);
    // From here on tests have to log in, too.
    cluster.secured = secured;
    await nodes.roll((id) => nodes.withoutPlaintext(id));
    for (const id of IDS) nodes.set(id, [sentence("listener.security.protocol.map", /CONTROLLER/)]);
    await Promise.all(IDS.map((id) => cluster.restart(id)));
    await eventually(() => isWell(cluster), 60_000);

    for (const [shown, trusted] of [[old, [old, next]], [next, [next, old]], [next, [next]]] as const) {
      await nodes.renew(shown, trusted);
    }
    const { port } = cluster.node(1).address;
    const caCerts = [next.identity.certificate];
    (await Deno.connectTls({ hostname: "127.0.0.1", port, caCerts })).close();
    // Connections between brokers are made anew with the new certificates.
    await cluster.restart(2);
    await eventually(() => isWell(cluster), 60_000);
    assert.equal(await producer.stop(), null);
    const logs = await readLogs(cluster, TOPIC);
    await eventually(() => history.verifyReaders(logs));
    await consumer.stop();
    history.verify(logs);
    assert.ok(history.acknowledged > 200, `${history.acknowledged} records`);
  },
});
