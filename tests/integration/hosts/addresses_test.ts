/** The addresses that nodes bind and advertise on separate hosts, and what `sluice doctor` says about them. */

import assert from "node:assert/strict";
import { NETWORK_LAB } from "../../chaos/namespaces.ts";
import { openMachines } from "../../harness/machines.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { programs } from "../../harness/runtimes.ts";
import { sluiceProgram } from "../../harness/sluice_command.ts";

const { test } = requires(...NETWORK_LAB, debianPackage("curl"));

for (
  const [runtime, program] of Object.entries({
    executable: sluiceProgram(),
    node: programs["node"]!,
    deno: programs["deno"]!,
  })
) {
  test(`${runtime}: listeners accept both IP versions or a name, and a client tries all addresses of a name`, async () => {
    await using machines = await openMachines(1, { names: ["a a."] });
    const { lab, client } = machines;
    const server = machines.servers[0]!;
    server.install(program);
    await server.run("sluice certificate a; sluice cluster format named");
    await server.start("sluice broker --listen a:9092 --tls certificates/a.pem --data-dir named");
    await client.until(
      `sluice cluster status -b a.:9092 --cert ${server.directory}/certificates/a.pem`,
      /\ba:9092/,
    );
    await server.stop();

    await server.start("sluice broker --listen :9092 --http :8080 --set http.allow.remote=true");
    for (const host of [lab.hostOf(1, 4), `[${lab.hostOf(1, 6)}]`]) {
      await client.until(`sluice topic list -b ${host}:9092; curl -gf http://${host}:8080/health/live`);
    }
    client.install(program);
    // Whichever address comes first: once it is slow and the only one that works, and once it is silent.
    await lab.shape(1, { delayMs: 160 });
    for (const blocked of ["ipv4", "ipv6"]) {
      await lab.firewall(1, `meta nfproto ${blocked} tcp dport 9092 drop`);
      await client.run("sluice topic list -b a:9092 --timeout 20s");
      await lab.clearFirewall(1);
    }
  });
}

test("a broker on loopback names the missing flag if its quorum is on other machines", async () => {
  await using machines = await openMachines(1, { names: ["a", "b"] });
  await machines.servers[0]!.start(
    "sluice broker --controllers 1@a:9093,2@b:9093",
    /WARN.*loopback.*--listen/,
  );
});

test("a controller keeps the name of its machine only if other nodes have used it with an earlier release", async () => {
  await using machines = await openMachines(2, { names: ["a machine-1", "b"] });
  const { servers: [first, second], client } = machines;
  for (const [directory, expected] of [["alone", "a"], ["corrected", "a"], ["upgraded", "machine-1"]]) {
    const command = `sluice broker --data-dir ${directory} --listen :9092 --controller-listen :9093`;
    await first!.run(`sluice cluster format ${directory}`);
    await first!.start(command);
    if (directory !== "alone") await second!.start(`${command} --advertise b:9092 --join a:9092`);
    await second!.stop();
    await first!.stop();
    // The notes of an earlier release do not say that the node derives its hosts.
    if (directory === "upgraded") await first!.run("rm upgraded/sluice.properties");
    await first!.start(`${command} --advertise a:9092`);
    await client.until("sluice cluster quorum -b a:9092", new RegExp(`\\b${expected}:9093`));
    await first!.stop();
  }
});

test("all brokers of a machine advertise its host in the list of controllers", async () => {
  await using machines = await openMachines(1, { names: ["a"] });
  const server = machines.servers[0]!;
  await server.run("sluice certificate a; sluice cluster format sluice-data");
  await server.start(
    "sluice broker --cores 2 --listen :9092 --controllers 1@a:9093 --tls certificates/a.pem",
  );
  await machines.client.until(
    `sluice doctor -b a:9092 --cert ${server.directory}/certificates/a.pem`,
    /a:9092[^]*a:9094/,
  );
  await server.stop();
});

test("doctor names blocked UDP and unreachable addresses, and waits for each address once", async () => {
  await using machines = await openMachines(2, { names: ["a", "b"], families: [4] });
  const { lab, servers: [first, second], client } = machines;
  const doctor = "sluice doctor -b a:9092";
  await lab.firewall(2, "meta l4proto udp drop");
  const command = "sluice broker --listen :9092 --advertise a:9092 --http off";
  await first!.run(
    `! ${command} 2>refusal; grep -e '--join.*sluice cluster format' refusal; sluice cluster format sluice-data`,
  );
  await first!.start(command);
  await second!.start("sluice broker --listen :9092 --advertise b:9092 --join a:9092");
  await client.until(doctor, /note +gossip of broker 1: node 2 .* UDP at b:9092/);
  await lab.clearFirewall(2);
  await client.until(doctor, /^(?![^]*UDP)/);

  await lab.firewall(2, `ip saddr ${lab.hostOf(1)} tcp dport 9092 drop`);
  await client.until(`! ${doctor}`, /wrong +network of broker 1: it cannot reach broker 2 .* b:9092/);
  await lab.clearFirewall(2);

  await lab.firewall(2, `ip saddr ${lab.hostOf(3)} tcp dport 9092 drop`);
  const startMs = performance.now();
  const findings = await client.run(doctor, { code: 1 });
  assert.ok(performance.now() - startMs < 25_000);
  assert.match(findings, /wrong +broker 2: it advertises b:9092, which is not reachable/);
  for (const check of ["disk of broker 2", "groups", "mirrors", "records"]) {
    assert.match(findings, new RegExp(`note +${check}: not run, because broker 2`));
  }
});

test("a member of a static quorum names itself as the list does, whatever address the client has used", async () => {
  await using machines = await openMachines(2, { names: ["a", "b"] });
  await Promise.all(
    machines.servers.map((server, index) =>
      server.start(
        `sluice broker --node-id ${
          index + 1
        } --controllers 1@a:9093,2@b:9093 --listen :9092 --controller-listen :9093`,
      )
    ),
  );
  await machines.client.until(
    `sluice doctor -b ${machines.lab.hostOf(1)}:9092`,
    /address a:9092[^]*address b:9092/,
  );
});
