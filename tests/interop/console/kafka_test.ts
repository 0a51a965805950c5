/** All operations and the pages of `sluice dashboard`, and `sluice/client`, against one Apache Kafka with SASL_SSL. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { smallBroker, startRealKafka } from "../../../scripts/golden/real_kafka.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../../harness/browser.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { eventually } from "../../harness/eventually.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { checkClient } from "../../harness/library/cases.ts";
import { CASE_CONFIGS } from "../../harness/library/target.ts";
import { checkOfflinePartition } from "../../harness/library/reading.ts";
import { checkOperations } from "../../harness/operations.ts";
import { checkPlansOfFiles, checkResultsOfFailures } from "../../harness/plan_properties.ts";
import { checkExports, checkSearches } from "../../harness/record_properties.ts";
import { requires } from "../../harness/requires.ts";
import { Rest } from "../../harness/rest.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";
import { checkClusterFile } from "./cluster_file.ts";
import { checkPages } from "./pages.ts";
import { admitBob, NODE_CONFIGS } from "./scene.ts";

const tools = await kafkaTools();
const browserPath = findBrowser();

requires(KAFKA_TOOLS).test(
  "the dashboard, the CLI and the client library pass their end-to-end checks against an Apache Kafka broker",
  async (t) => {
    const directory = temporaryDirectory();
    const authority = await TestAuthority.make();
    const { key, certificate } = await authority.issue("kafka", { hosts: ["127.0.0.1"] });
    Deno.writeTextFileSync(`${directory}/node.pem`, key + certificate);
    Deno.writeTextFileSync(`${directory}/ca.pem`, authority.identity.certificate);
    const secure = `127.0.0.1:${freePort()}`;
    const kafka = await startRealKafka(tools!, {
      name: "console",
      listener: `SASL_SSL://${secure}`,
      properties: {
        ...smallBroker,
        ...CASE_CONFIGS,
        "super.users": "User:ANONYMOUS;User:admin",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": `${directory}/node.pem`,
        "sasl.enabled.mechanisms": "SCRAM-SHA-512",
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config":
          "org.apache.kafka.common.security.scram.ScramLoginModule required;",
      },
    });
    await using _ = { [Symbol.asyncDispose]: kafka.kill };
    const created = await runCommand(["user", "create", "admin", "-b", `127.0.0.1:${kafka.port}`], {
      env: { SLUICE_NEW_PASSWORD: "a" },
    });
    assert.equal(created.code, 0, created.stderr);
    // Kafka has no schema registry, so a node of Sluice with the same users is one.
    await using registry = await startBroker({ http: "127.0.0.1:0", configs: NODE_CONFIGS });
    await admitBob(new Rest(registry.httpUrl, "admin:a"));
    await using dashboard = await startDashboard([
      "-b",
      secure,
      "--ca",
      `${directory}/ca.pem`,
      "--login",
      "--registry",
      registry.httpUrl,
      "--set",
      "basic.auth.credentials.source=SASL_INHERIT",
    ]);
    const rest = new Rest(dashboard.url, "admin:a");
    await eventually(async () =>
      assert.equal((await rest.done("GET", "/cluster/status")).quorum.leaderId, 1)
    );
    await checkOperations(t, rest, { keepsTopics: false });
    if (requires(BROWSER).areAvailable()) {
      await using browser = await TestBrowser.open(browserPath!);
      await checkPages(t, browser, {
        url: dashboard.url,
        broker: { host: "127.0.0.1", port: kafka.port },
        isKafka: true,
        colours: "light",
      });
    }
    const login = ["-b", secure, "--ca", `${directory}/ca.pem`, "--user", "admin"];
    await t.step(
      "a declarative cluster file can be applied to Apache Kafka and exported from it",
      () => checkClusterFile(login, { SLUICE_PASSWORD: "a" }),
    );
    const plain = { host: "127.0.0.1", port: kafka.port };
    await t.step(
      "on Apache Kafka, the plan for a random cluster file lists exactly the changes that applying the file makes",
      () => checkPlansOfFiles(plain, 3, { comparesPasswords: false }),
    );
    await t.step(
      "when applying a cluster file to Apache Kafka fails midway, the result lists exactly the changes that were made",
      () => checkResultsOfFailures(plain, 5),
    );
    await t.step(
      "a record search on Apache Kafka returns the same records as a reference implementation of the filter",
      () => checkSearches(plain, rest, 3),
    );
    await t.step(
      "records that are exported from Apache Kafka and produced again keep the same bytes",
      () => checkExports(plain, rest, 2),
    );
    const options = {
      tls: { ca: authority.identity.certificate },
      sasl: { username: "admin", password: "a" },
    };
    await checkClient(t, { bootstrap: secure, options });
    // Kafka reports the lag of a share group in its own way.
    const work =
      `work lib-jobs -b 127.0.0.1:${kafka.port} --connect-timeout 30s --timeout 1m --group all --exit`;
    const worked = await runCommand([...work.split(" "), "--parallel", "4", "--", "/bin/true"]);
    assert.equal(worked.code, 0);
    assert.match(
      worked.stderr,
      /^dead letters lack the job's headers.*retried at once: these brokers lack[^\n]*\n$/,
    );
    await t.step(
      "on Apache Kafka, a partition without a leader does not block the client's access to the other partitions",
      async () => {
        const second = await startRealKafka(tools!, {
          name: "console-2",
          format: [],
          properties: {
            "process.roles": "broker",
            "node.id": "2",
            "controller.quorum.bootstrap.servers": `127.0.0.1:${kafka.controllerPort}`,
          },
        });
        let stopping: Promise<void> | undefined;
        const stop = () => stopping ??= second.stop();
        await using _ = { [Symbol.asyncDispose]: stop };
        await checkOfflinePartition({ bootstrap: `127.0.0.1:${kafka.port}` }, { brokers: 2, stop });
      },
    );
  },
);
