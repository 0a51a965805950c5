/**
 * The manual's procedures for several machines, with the commands of its pages, on separate hosts. Each procedure runs
 * with one or two kinds of addresses, and with all three if LONG_TESTS is set.
 */

import assert from "node:assert/strict";
import { NETWORK_LAB } from "../../chaos/namespaces.ts";
import { type Machine, openMachines } from "../../harness/machines.ts";
import { firstCommands, found, section } from "../../harness/manual_text.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { programs } from "../../harness/runtimes.ts";

const NAMES = ["node-1 a kafka.example", "node-2 b", "node-3 c", "node-4"];
const NETWORKS = { names: { names: NAMES }, IPv4: { families: [4] }, IPv6: { families: [6] } } as const;
type Addressing = keyof typeof NETWORKS;

interface Site {
  readonly nodes: readonly Machine[];
  readonly spare: Machine;
  readonly client: Machine;
  /** Replaces the host names in a page's text with IP addresses, if the network has no names. */
  localized(text: string): string;
}

function procedure(name: string, sample: readonly Addressing[], run: (site: Site) => Promise<void>): void {
  for (const addressing of Deno.env.get("LONG_TESTS") ? Object.keys(NETWORKS) as Addressing[] : sample) {
    requires(...NETWORK_LAB, debianPackage("curl")).test(`hosts with ${addressing}: ${name}`, async () => {
      await using machines = await openMachines(NAMES.length, NETWORKS[addressing]);
      const { lab, servers, client } = machines;
      const ipOf = (host: string) =>
        lab.hostOf(1 + NAMES.findIndex((names) => names.split(" ").includes(host)));
      const localized = (text: string) =>
        addressing === "names" ? text : text
          .replace(
            /\b(node-\d|[abc]|kafka\.example)(?=:\d)/g,
            (host) => addressing === "IPv6" ? `[${ipOf(host)}]` : ipOf(host),
          )
          .replace(/(?<=^sluice certificate .*)node-\d/g, (host) => `${host},${ipOf(host)}`);
      client.profile = localized("export SLUICE_BOOTSTRAP=node-1:9092 SLUICE_NEW_PASSWORD=secret");
      await run({ nodes: servers.slice(0, 3), spare: servers[3]!, client, localized });
    });
  }
}

/** Runs a section's first block, each command on its machine. Returns the commands that start the nodes. */
async function formCluster({ nodes, client, localized }: Site, text: string): Promise<string[]> {
  const commands = firstCommands(text).map(localized);
  const starts = commands.filter((one) => one.startsWith("sluice broker"));
  assert.equal(starts.length, nodes.length);
  for (const command of commands) {
    if (command.startsWith("export")) nodes.forEach((node) => node.profile = command);
    else if (command.startsWith("sluice cluster format")) await nodes[0]!.run(command);
    else if (command === starts[0]) {
      const started: Promise<void>[] = [];
      for (const [index, node] of nodes.entries()) {
        const certificate = /--tls (\S+)/.exec(starts[index]!)?.[1];
        if (certificate) await client.run(`cp --parents ${certificate} ${node.directory}`);
        started.push(node.start(starts[index]!));
        if (!command.includes("--controllers")) await started.at(-1);
      }
      await Promise.all(started);
    } else if (command.startsWith("sluice doctor")) await client.until(command);
    else if (!starts.includes(command)) {
      await client.run(`${command}${command.includes("--bootstrap") ? " --timeout 30s" : ""}`);
    }
  }
  return starts;
}

const formByJoining = (site: Site) => formCluster(site, section("clustering", "On separate machines"));

/** Waits for three voters, complete replicas, and working TCP and UDP between the nodes. */
const untilHealthy = (client: Machine, flags = "") =>
  client.until(`sluice doctor ${flags}`, /^(?![^]*UDP)[^]*leader of 3 voters/);

/** Writes a record to three replicas, and reads it. */
async function checkServes(client: Machine, flags = ""): Promise<void> {
  await untilHealthy(client, flags);
  const value = crypto.randomUUID();
  await client.run(`sluice produce orders --value ${value} --timeout 30s ${flags}`);
  await client.until(`sluice consume orders --from start --exit ${flags}`, new RegExp(value));
}

procedure("the executable, Node.js and Deno form a static quorum", ["names", "IPv6"], async (site) => {
  site.nodes[1]!.install(programs["node"]!);
  site.nodes[2]!.install(programs["deno"]!);
  await formCluster(site, section("clustering", "The controller quorum"));
  await checkServes(site.client);
});

procedure("a cluster with TLS", ["IPv4"], async (site) => {
  await formCluster(site, section("security", "A cluster with TLS\n"));
  await checkServes(site.client, "--cert certificates/alice.pem");
});

procedure("a cluster with TLS and passwords", ["names", "IPv6"], async (site) => {
  for (const node of site.nodes) await node.run("umask 077; echo admin:secret >users.txt");
  site.client.profile += " SLUICE_PASSWORD=secret";
  await formCluster(site, section("security", "A cluster with TLS and passwords"));
  await checkServes(site.client, "--ca certificates/ca.pem --user app");
});

procedure("a cluster is upgraded, grows and shrinks", ["IPv4"], async (site) => {
  const { nodes, spare, client, localized } = site;
  const starts = await formByJoining(site);
  const upgrade = section("upgrading", "Rolling upgrade");
  for (const [index, node] of nodes.entries()) {
    await checkServes(client);
    // The hosts have no systemd, so the test stops and starts the node.
    await node.run(`${firstCommands(upgrade)[0]!.replace("1", String(index + 1))} --timeout 30s`);
    await node.stop();
    await node.start(starts[index]!);
    await node.run(found(upgrade, /until curl .*/));
  }
  for (const command of firstCommands(section("upgrading", "Finalize"))) await client.until(command);
  await spare.start(
    starts[2]!.replace("--node-id 3", "--node-id 4").replace(
      localized("node-3:9092"),
      localized("node-4:9092"),
    ),
  );
  await client.until(found(section("clustering", "Add a broker"), /`(sluice cluster balance)`/));
  await spare.until("ls sluice-data", /orders-/);
  await client.until(found(section("clustering", "Decommission"), /`(sluice cluster remove) NODE`/) + " 4");
  await spare.stop();
  await checkServes(client);
});

procedure("a cluster is mirrored, and the mirror is promoted", ["IPv6"], async (site) => {
  const { spare, client, localized } = site;
  const [first] = await formByJoining(site);
  await checkServes(client);
  const consume = "sluice consume orders --from start --exit --timeout 30s";
  const records = new RegExp(`^${await client.run(consume)}$`);
  await spare.run("sluice cluster format sluice-data");
  await spare.start(
    first!.replace(/ --join .*/, "").replace(localized("node-1:9092"), localized("node-4:9092")),
  );
  client.profile = localized("export SLUICE_BOOTSTRAP=node-4:9092");
  for (const heading of ["Create a mirror", "Migrate with a promotion"]) {
    for (const command of firstCommands(section("mirroring", heading))) {
      await client.until(localized(command));
    }
    await client.until(consume, records);
  }
  await client.run("sluice produce orders --value promoted --timeout 30s");
});

procedure("a running cluster moves from plain text to TLS", ["IPv6"], async (site) => {
  const { nodes, client, localized } = site;
  await formByJoining(site);
  await checkServes(client);
  const steps = section("security", "From plain text to TLS");
  await client.run(localized(firstCommands(section("security", "A cluster with TLS and passwords"))[0]!));
  await client.run(`${found(steps, /`(sluice user create \w+)`/)} --timeout 30s`);
  for (const [index, node] of nodes.entries()) {
    const name = `node-${index + 1}`;
    const configs = found(steps, /```properties\n([^]*?) *```/).replaceAll(/^ +|\/etc\/sluice\//gm, "")
      .replaceAll("node-1", name);
    await node.run(`cp ${client.directory}/certificates/${name}.pem .; echo node:secret >users.txt`);
    await node.run(`echo '${localized(configs)}' >node.properties`);
  }
  let flags = "";
  const restart = async (node: Machine, edit: string) => {
    await node.run(edit);
    await node.stop();
    await node.start("sluice broker --config node.properties --controller-listen :9093");
  };
  const roll = async (edit = "") => {
    for (const node of nodes) {
      await restart(node, edit).then(() =>
        client.until(`sluice cluster status -o json ${flags}`, /"underReplicated": 0/)
      );
    }
  };
  const set = (config: RegExp) => `echo ${found(steps, config)} >>node.properties`;
  await roll();
  client.profile = localized(
    `export SLUICE_PASSWORD=secret SLUICE_BOOTSTRAP=node-1:${found(steps, /to port (\d+)/)}`,
  );
  flags = "--ca certificates/ca.pem --user node";
  await roll(set(/inter\.broker\.listener\.name=SASL_SSL/));
  await roll(`sed -i 's/=PLAINTEXT:[^,]*,/=/' node.properties; ${set(/http\.login=true/)}`);
  await Promise.all(nodes.map((node) => restart(node, set(/listener\.security\.protocol\.map=[\w:,]+/))));
  await checkServes(client, flags);
});
