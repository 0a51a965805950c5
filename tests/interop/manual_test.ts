/**
 * Every command of the README and the manual runs, without a warning. A page without a scene gets a broker with the
 * topic `orders`; a scene adds what a page assumes, and names each command that cannot run here.
 */

import { root, runProgram } from "../../scripts/checks/check.ts";
import { manualPages } from "../../src/manual/pages.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import { commandsIn, runPage, type Scene, USER_NAMESPACES } from "../harness/manual_script.ts";
import { GO } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { JAVA_CLIENT, javaClassPath } from "./clients/java.ts";

const BROKER = "serve 'sluice broker'";
const ORDERS =
  `sluice topic create orders -p 3; echo '{"customer":"ann","total":250}' | sluice produce orders`;
const AVRO = `echo '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}' >order.avsc`;
const THREE_NODES = `${BROKER}
  for n in 2 3; do serve "sluice broker --listen 127.0.0.1:909$((n * 2)) --data-dir node-$n --join 127.0.0.1:9092"; done`;
/** For pages that show the id of a broker, or that need a single node. */
const ONE_BROKER = { SLUICE_BROKER_CORES: "1" };
const AUTHORIZER =
  "--set super.users=User:ANONYMOUS --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const OTHER_MACHINE = "needs another machine";

/** A folder takes the place of the bucket, and loopback that of other hosts. */
const EVERYWHERE = [
  [/s3:\/\/(archive\/kafka|BUCKET\/PREFIX)/g, "file://$PWD/archive"],
  [/\/var\/lib\/(sluice|kafka)/g, "sluice-data"],
  [/(broker|kafka-1)\.example/g, "localhost"],
] as const;

/** Leaves the data of a stopped node whose records are in the store. */
const STORED =
  `serve "sluice broker --set remote.storage.url=file://$PWD/archive --set remote.storage.backup.interval.ms=1000 \\
    --set remote.log.manager.task.interval.ms=200 --set log.retention.check.interval.ms=200 --set log.initial.task.delay.ms=0"
  sluice topic create old -c remote.storage.enable=true -c segment.ms=100 -c local.retention.ms=100
  echo one | sluice produce old
  eventually sh -c 'test -z "$(find sluice-data -path "*/old-0/00000000000000000000.log")"'
  eventually sh -c 'ls archive | grep -v -e clusters -e old-'
  stop`;

const SCENES: Readonly<Record<string, Scene | (() => Promise<Scene>)>> = {
  README: {
    skip: [
      [/task compile|^export PATH/, "install/fresh_clone_test.ts runs it"],
      [/task verify/, ".ci/run runs it"],
      [/task start/, "it is `sluice broker` from the sources"],
    ],
    replace: [[/--cores all/g, "--cores 2 --data-dir two"]],
  },
  tutorial: {
    env: ONE_BROKER,
    setup: `mkdir node_modules; ln -s ${root} node_modules/sluice`,
    before: [[
      // The service has left no lag.
      /--data-dir node-2/,
      `test "$(sluice group list | awk '$1 == "shipping" { print $NF }')" = 0`,
    ], [
      /^kill -9/,
      `eventually sh -c 'test "$(sluice cluster quorum -o json | grep -c "isVoter.*true")" = 3'`,
    ]],
    // A reader repeats `cluster status` until the nodes have joined, and stops node 1 with Ctrl-C.
    replace: [
      [/^echo \$! >(node-\d)\.pid/g, "$&; eventually grep -q serves $1.log"],
      [/^sluice cluster status/g, "eventually $&"],
      [/^rm -r/g, "stop; wait; $&"],
    ],
    skip: [[/^np[mx] /, "install/tarball_test.ts packs and installs the package"]],
  },
  clients: clientsScene,
  typescript: { setup: `${BROKER}; mkdir node_modules; ln -s ${root} node_modules/sluice` },
  "client-guides": clientGuidesScene,
  "managing-topics": {
    setup: BROKER,
    before: [[/delete orders --dry-run/, "echo tea | sluice produce orders --partition 0"]],
    replace: [[/topic undelete orders$/g, '$&; test "$(sluice consume orders --exit)" = tea']],
  },
  "other-tools": {
    setup: `${BROKER}; echo security.protocol=PLAINTEXT >client.properties`,
    replace: [[/^sluice produce/g, "echo ann:tea | $&"]],
  },
  installation: { skip: [[/^(?!sluice )/, "builds or installs Sluice; see the tests in install/"]] },
  workers: { setup: BROKER },
  scripting: { setup: BROKER },
  console: { setup: BROKER },
  searching: { setup: BROKER },
  "consumer-groups": { setup: BROKER, env: ONE_BROKER },
  queues: { setup: BROKER },
  "cluster-file": {
    setup: `${AVRO}; serve 'sluice broker ${AUTHORIZER}'`,
    env: { ALICE_PASSWORD: "secret" },
    before: [[/broker --apply/, "stop; rm -r sluice-data"]],
    replace: [[/broker --apply/g, `broker ${AUTHORIZER} --apply`]],
  },
  retention: { setup: BROKER },
  mirroring: {
    env: ONE_BROKER,
    setup: `${BROKER}; serve 'sluice broker --listen 127.0.0.1:9192 --data-dir source --http off'
      echo one | sluice produce orders -b 127.0.0.1:9192`,
    before: [[/mirror status/, "eventually sh -c 'sluice consume orders --from start --exit | grep one'"]],
    replace: [[/kafka\.example:9092/g, "127.0.0.1:9192"]],
  },
  testing: {
    setup:
      `mkdir node_modules; ln -s ${root} node_modules/sluice; ln -s ${root}node_modules/kafkajs node_modules`,
    skip: [[/failures\.test/, "test_kits/javascript_test.ts runs it"]],
  },
  "test-controls": { setup: "serve 'sluice broker --ephemeral'" },
  pytest: { skip: [[/./, "test_kits/python_test.ts installs the wheel, and runs the examples"]] },
  "test-fixtures": { skip: [[/./, "test_kits/fixtures_test.ts runs them"]] },
  running: {
    skip: [[/^(systemctl|journalctl)/, "needs systemd"], [/^(docker|helm)/, "needs Docker and a registry"]],
    before: [[/cluster format/, "stop; rm -r sluice-data"], [/config list/, `stop; ${BROKER}`]],
    replace: [[/--cores all/g, "--cores 2"]],
  },
  sizing: { replace: [[/--cores all/g, "--cores 2"]] },
  clustering: {
    skip: [[/--controllers 1@a:|node-\d:9092|cluster format/, "integration/hosts/manual_test.ts runs it"]],
    replace: [[/NODE/g, "4"]],
    before: [[
      /can-stop NODE/,
      "serve 'sluice broker --listen 127.0.0.1:9098 --data-dir node-4 --join 127.0.0.1:9092'",
    ]],
  },
  "remote-storage": {
    before: [[/--read-only-from/, `stop; rm -r sluice-data archive; ${STORED}`]],
    replace: [[/--read-only-from/g, "--cores 1 $&"]],
  },
  buckets: { skip: [[/\.example/, OTHER_MACHINE]] },
  teams: {
    setup: `${AVRO}; serve 'sluice broker ${AUTHORIZER}'`,
    env: { SLUICE_NEW_PASSWORD: "secret" },
    before: [[
      /user delete/,
      `echo tea | sluice produce shop.orders; sluice schema register shop.orders-value order.avsc
      sluice work shop.orders --exit -- true`,
    ]],
  },
  security: {
    setup: "echo admin:secret >users.txt",
    skip: [[/^sluice user$/, "names a group of commands"]],
    env: { SLUICE_PASSWORD: "secret", SLUICE_NEW_PASSWORD: "other" },
    replace: [
      [/,10\.0\.0\.1/g, ""],
      [
        /format sluice-data/g,
        "$&; test ! -e certificates/127.0.0.11.pem || (mkdir data; mv sluice-data data/1)",
      ],
      [
        /(:9092 --advertise node-(\d).* )(:9093.*)/g,
        "127.0.0.1$2$01127.0.0.1$2$3 --data-dir data/$2 --http off",
      ],
      [/node-(\d)/g, "127.0.0.1$1"],
    ],
    before: [
      [/certificate node-1 .* --client/, "stop; rm -r certificates data"],
      [/certificate broker\S* --client/, "stop; rm -r certificates data"],
      [
        /acl add alice/,
        `stop; rm -r sluice-data; serve 'sluice broker --set super.users=User:ANONYMOUS \\
        --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'`,
      ],
    ],
  },
  monitoring: { setup: BROKER, skip: [[/^docker/, "needs Docker and a registry"]] },
  backup: {
    setup: `${BROKER}; ${ORDERS}; sluice consume orders --group billing --exit
      ${AVRO}; sluice schema register bills-value order.avsc`,
    replace: [[/\/mnt\/backup/g, "backup"]],
    before: [
      [/--data-dir restored$/, "stop"],
      [/consume orders --from start/, `stop; ${BROKER}`],
      [/schema import/, `stop; rm -r sluice-data; ${BROKER}`],
      [/cluster recover/, `stop; rm -r sluice-data; ${STORED}; rm -r sluice-data`],
    ],
  },
  upgrading: {
    setup: BROKER,
    skip: [[/can-stop/, "integration/hosts/manual_test.ts runs it"]],
    replace: [[/^systemctl stop sluice/g, "stop"], [/^systemctl start sluice/g, BROKER]],
  },
  troubleshooting: {
    setup: `${THREE_NODES}; ${ORDERS}`,
    replace: [
      [/^sluice broker .*/g, "serve '$& --data-dir alone --http off'"],
      [/format sluice-data/g, "format alone"],
      [/:9092/g, ":9192"],
      [/DIRECTORY\/meta/g, "empty/meta"],
      [/DIRECTORY/g, "sluice-data"],
      [/FILE/g, "$(ls sluice-data/__cluster_metadata-0/*.log)"],
    ],
    before: [
      [
        /cluster remove 3$/,
        `serve "sluice broker --listen 127.0.0.1:9098 --data-dir node-4 --join 127.0.0.1:9092"
        eventually sh -c 'sluice cluster quorum -o json | grep -q "isVoter.*false"'`,
      ],
      [/^touch/, "mkdir empty"],
      [/accept-loss/, ORDERS],
      [/verify s3:/, `stop; rm -r sluice-data node-?; ${STORED}; rm -r sluice-data; ${THREE_NODES}`],
      [
        /cluster recover DIRECTORY$/,
        `eventually sh -c 'test "$(sluice cluster quorum -o json | grep -c "isVoter.*true")" = 3'; crash`,
      ],
    ],
  },
  migrating: {
    env: ONE_BROKER,
    setup: "echo log.dirs=sluice-data >server.properties",
    skip: [[/^kafka-server-stop/, "kafka_takeover_test.ts stops a real Kafka"]],
    before: [[/cluster handover/, `sluice topic create __remote_log_metadata; stop; ${STORED}`]],
  },
  "exactly-once": {
    setup: `${BROKER}; (echo one; sleep infinity) | sluice produce orders --transaction &
      eventually sh -c 'sluice transaction list | grep Ongoing'`,
    replace: [[/ ID$/g, ' "$(sluice transaction list | cut -f1)"']],
  },
  streams: {
    setup: BROKER,
    replace: [[/^curl /g, "curl -sS --fail-with-body "]],
    before: [[
      /stream query/,
      `echo 'import { stream } from "sluice/stream";
        stream("views").groupByKey().count({ store: "counts" }).to("totals");' >visits.ts
      sluice topic create views totals; echo home:1 | sluice produce views -k :
      sluice stream run visits.ts & sluice consume totals --committed --count 1`,
    ]],
  },
  "stream-reference": {
    setup: `${BROKER}; ${ORDERS}; sluice topic create large-orders failed-orders
      echo 'import { stream } from "sluice/stream"; stream("orders").mapValues((one) => one).to("large-orders");' >large.ts
      sluice stream run large.ts & sluice consume large-orders --committed --count 1; kill $!; wait $!`,
    before: [
      [
        /consume failed-orders/,
        "echo torn | sluice produce orders; sluice stream run large.ts --dead-letter-topic failed-orders &",
      ],
    ],
  },
  rest: { setup: BROKER, replace: [[/curl (?!-s )/g, "curl -sS --fail-with-body "]] },
  "schema-registry": {
    setup: AVRO,
    replace: [[/curl /g, "curl -sS --fail-with-body "]],
    before: [[/topic create orders/, "sluice topic delete orders"]],
  },
};

/** Installs OpenTelemetry beforehand, because the commands of a page have no network. */
async function clientGuidesScene(): Promise<Scene> {
  const directory = temporaryDirectory();
  const packages = ["@opentelemetry/api@1.9.1", "@opentelemetry/sdk-trace-node@2.12.2"];
  const { success, output } = await runProgram("npm", [
    "install",
    "--no-audit",
    "--prefix",
    directory,
    ...packages,
  ], { cwd: directory });
  if (!success) throw new Error(output);
  return { setup: `${BROKER}; mv ${directory}/node_modules .; ln -s ${root} node_modules/sluice` };
}

/** Installs nothing: the clients are those of the other tests. */
async function clientsScene(): Promise<Scene> {
  const jars = requires(JAVA_CLIENT).areAvailable() ? (await javaClassPath())! : "";
  const franz = `${root}tests/interop/secure/franz`;
  const hasGo = requires(GO).areAvailable();
  if (hasGo) {
    const { success, output } = await runProgram("go", ["mod", "download"], { cwd: franz });
    if (!success) throw new Error(output);
  }
  const python = Deno.env.get("SLUICE_PYTHON") ?? "/usr/bin/python3";
  return {
    setup: `${BROKER}; mkdir libs node_modules; ln -s ${root}node_modules/kafkajs node_modules
      for jar in ${jars.replaceAll(":", " ")}; do ln -s "$jar" libs; done
      ${hasGo ? `cp ${franz}/go.mod ${franz}/go.sum .` : ""}`,
    env: { GOTOOLCHAIN: "local", GOPROXY: "off" },
    // Java's logging library says that it has no backend.
    replace: [[/^python3/g, python], [/Hello\.java$/g, "$& 2>/dev/null"]],
    skip: [
      ...(jars === "" ? [[/^java/, "needs Maven"] as const] : []),
      ...(hasGo ? [] : [[/^go/, "needs Go"] as const]),
    ],
  };
}

for (const name of ["README", ...manualPages.map(({ name }) => name)]) {
  const page = Deno.readTextFileSync(name === "README" ? `${root}README.md` : `${root}src/manual/${name}.md`);
  // The generated references have only independent examples, which unit tests parse.
  if (name === "configs" || name === "cli" || commandsIn(page).length === 0) continue;
  requires(USER_NAMESPACES).test(`the commands in ${name} run successfully`, async () => {
    const given = SCENES[name] ?? { setup: `${BROKER}; ${ORDERS}` };
    const scene = typeof given === "function" ? await given() : given;
    await runPage(page, { ...scene, replace: [...scene.replace ?? [], ...EVERYWHERE] });
  });
}
