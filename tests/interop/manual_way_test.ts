/**
 * The pages of the manual work together. One cluster follows them with their own commands, configs and ports: a first
 * node, three, TLS and logins, a bucket, an upgrade, and a restore after all disks are lost.
 */

import { runPage, USER_NAMESPACES } from "../harness/manual_script.ts";
import { firstCommands, found, section } from "../harness/manual_text.ts";
import { requires } from "../harness/requires.ts";

/** A folder takes the place of the bucket. */
const inFolder = (text: string) => text.replace("s3://archive/kafka", "file://$PWD/archive");

const DOLLAR = "$";

function script(): string {
  const [first, second, third, ...use] = firstCommands(section("clustering", "Create a cluster"));
  const steps = section("security", "From plain text to TLS");
  const storage = section("remote-storage", "Tiered storage");
  const [recover] = firstCommands(section("backup", "Rebuild a cluster"));
  // The page has one machine for each node. Here they share one, as in `clustering`, so their ports are two apart.
  const listeners = found(steps, /```properties\n([^]*?) *```/).replaceAll(/^ +/gm, "")
    .replaceAll(/(?<=\/\/)(node-1)?(?=:)/g, "127.0.0.1")
    .replaceAll(/:(\d+)/g, ":$(($1 + 2 * (n - 1)))")
    .replace(/\/etc\/sluice\/node-1/g, "certificates/127.0.0.1").replace("/etc/sluice/", "");
  const controllerPort = found(section("clustering", "Create a cluster"), /--controller-listen :(\d+)/);
  const securePort = found(steps, /Move the clients to port (\d+)/);
  return String.raw`
directories=("" sluice-data node-2 node-3)
well() { eventually sh -c 'sluice cluster status -o json | grep -q "\"underReplicated\": 0"'; }
flags() {
  echo --data-dir ${DOLLAR}{directories[$1]} --config $1.properties --controller-listen 127.0.0.1:$((${controllerPort} + 2 * ($1 - 1)))
}
start() { serve "sluice broker $(flags $1)"; }
# Restarts the node that has run for longest.
restart() { kill "${DOLLAR}{nodes[2]}"; wait "${DOLLAR}{nodes[2]}"; unset 'nodes[2]'; start "$1"; well; }
roll() { for n in 1 2 3; do restart $n; done; }
configure() { for n in 1 2 3; do echo "$1" >>$n.properties; done; }

echo a first node, and three
${[first, second, third].map((command) => `serve '${command}'`).join("\n")}
${use.join("\n")}
echo before | sluice produce orders
eventually sh -c 'test "$(sluice cluster quorum -o json | grep -c "isVoter.*true")" = 3'

echo TLS and logins, and a bucket
sluice certificate 127.0.0.1
${found(steps, /`(sluice user create \w+)`/)}
echo node:secret >users.txt
for n in 1 2 3; do echo "${listeners}" >$n.properties; done
configure "${inFolder(found(storage, /remote\.storage\.url=\S+/))}"
for config in remote.storage.backup.interval.ms=1000 remote.log.manager.task.interval.ms=200 \
  log.retention.check.interval.ms=200 log.initial.task.delay.ms=0; do configure $config; done
roll
sluice context set secure --bootstrap 127.0.0.1:${securePort} --ca certificates/ca.pem --user node
configure ${found(steps, /inter\.broker\.listener\.name=SASL_SSL/)}
roll
sed -i 's/=PLAINTEXT:[^,]*,/=/' ?.properties
configure ${found(steps, /http\.login=true/)}
roll
configure ${found(steps, /listener\.security\.protocol\.map=[\w:,]+/)}
kill "${DOLLAR}{nodes[@]}"; wait
nodes=()
for n in 1 2 3; do sluice broker $(flags $n) >$n.log 2>&1 & nodes+=($!); done
well
${found(storage, /sluice topic create .*/).replace("orders", "archived")} -c segment.ms=100 -r 3
echo stored | sluice produce archived

echo an upgrade
${firstCommands(section("upgrading", "Finalize the metadata version")).join("\n")}
test "$(sluice consume orders --from start --exit)" = before

echo a restore
eventually sh -c 'find archive -name "*.rsm-manifest" | grep -q archived-'
eventually grep -rq archived archive/backup
crash
rm -r ${DOLLAR}{directories[@]}
${inFolder(recover!).replace("/var/lib/sluice", "sluice-data")}
start 1
test "$(sluice consume archived --from start --count 1)" = stored
`;
}

requires(USER_NAMESPACES).test(
  "the manual's commands, from starting the first node to a restore, succeed in sequence on one cluster",
  () =>
    runPage("", {
      setup: script(),
      env: { SLUICE_PASSWORD: "secret", SLUICE_NEW_PASSWORD: "secret", SLUICE_BROKER_CORES: "1" },
    }),
);
