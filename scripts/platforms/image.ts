/** The image in podman. No base image can be pulled, so the stage that compiles is replaced by the release's file. */

import assert from "node:assert/strict";
import { root } from "../checks/check.ts";
import { eventually } from "../trial/session.ts";
import { BITNAMI_WITH_LOGINS, COMPOSE_SERVICES, TESTCONTAINERS } from "./kafka_containers.ts";
import { type Podman, RUN, withPodman } from "./podman.ts";
import { NATIVE, run, shell, trialWords } from "./tools.ts";

const HEALTH = "/usr/local/lib/sluice/health";

export function image(folder: string): Promise<void> {
  return withPodman(folder, async (podman) => {
    const stage = "FROM scratch AS build\nCOPY sluice /sluice\n\n";
    const file = Deno.readTextFileSync(`${root}scripts/deploy/Dockerfile`).replace(
      /^FROM .* AS build\n[^]*?\n\n/m,
      stage,
    );
    await shell(
      'mkdir "$1"; cp --parents -r scripts/deploy/image "$1"; cp "$2" "$1/sluice"',
      `${folder}/context`,
      NATIVE,
    );
    Deno.writeTextFileSync(`${folder}/context/Dockerfile`, file);
    await podman(
      "build",
      "--format=docker",
      "--pull-never",
      "--build-arg=BASE=localhost/debian",
      "-t",
      "sluice",
      `${folder}/context`,
    );

    const mounts = ["-v", `${Deno.execPath()}:/deno:ro`, "-v", `${root}:/sources:ro`];
    await podman(
      ...RUN,
      "--rm",
      "--env=TRIAL_LIMIT_MS",
      ...mounts,
      "sluice",
      "/deno",
      ...trialWords("/sources"),
      "sluice",
    );
    await plainRun(podman, folder);
    await publishedPorts(podman);
    await composeFiles(podman);
    await bitnamiWithLogins(podman, folder);
    await testcontainers(podman, folder);
  });
}

/** Starts the container `kafka`, and waits for the health check of the image. */
async function start(
  podman: Podman,
  options: readonly string[],
  words: readonly string[] = [],
): Promise<void> {
  await podman("rm", "--force", "--ignore", "--volumes", "--time=20", "kafka");
  const names = ["--name=kafka", "--hostname=kafka", "--add-host=kafka:127.0.0.2"];
  const hasNetwork = options.includes("--network=bridge");
  const first = RUN.filter((word) => !hasNetwork || word !== "--network=none");
  await podman(...first, "--detach", "--no-healthcheck", ...names, ...options, "sluice", ...words);
}

async function waitUntil(podman: Podman, line: string): Promise<void> {
  await eventually(async () => {
    if (await podman("inspect", "--format={{.State.Running}}", "kafka") === "true") {
      await podman("exec", "kafka", "sh", "-c", line);
    }
  }).catch(() => {});
  await podman("exec", "kafka", "sh", "-c", line).catch(async (cause) => {
    throw new Error(`${cause.message}\n${await podman("logs", "kafka")}`);
  });
}

const variablesOf = (text: string) => text.trim().split(/\s+/).map((one) => `--env=${one}`);

async function plainRun(podman: Podman, folder: string): Promise<void> {
  // As OpenShift and the "restricted" standard run it.
  await start(
    podman,
    ["--user=123456:0", "--passwd=false", "--read-only", "--cap-drop=all", "--cpus=1"],
    ["broker", "--cores", "all"],
  );
  await waitUntil(podman, `[ -e "$SLUICE_IMAGE" ] && ${HEALTH} && echo a | sluice produce t`);
  assert.match(await podman("logs", "kafka"), / as node 1, http:..0.0.0.0:8080, data in .data,/);

  Deno.mkdirSync(`${folder}/of-root`);
  await assert.rejects(
    podman(...RUN, "--rm", "-v", `${folder}/of-root:/data`, "sluice"),
    /User 10001 cannot write to .data. Mount the volume writable/,
  );
}

async function publishedPorts(podman: Podman): Promise<void> {
  await start(podman, [
    "--network=bridge",
    "--publish=127.0.0.1:9092:9092",
    "--publish=127.0.0.1:18080:8080",
  ]);
  await waitUntil(podman, `[ -e "$SLUICE_IMAGE" ] && ${HEALTH}`);
  const page = await run(
    "curl",
    "-fs",
    "--noproxy",
    "*",
    "-H",
    "accept: text/html",
    "http://localhost:18080/",
  );
  assert.match(page, /<script/);
  assert.doesNotMatch(await podman("logs", "kafka"), /warn/i);
  await shell('echo a | "$1" produce t --timeout 60s', NATIVE);
}

/** Its users are variables, and its certificates are files with fixed names. */
async function bitnamiWithLogins(podman: Podman, folder: string): Promise<void> {
  await shell(
    `mkdir "$1"; cd "$1"; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kafka \\
      -addext subjectAltName=DNS:kafka -keyout kafka.keystore.key -out kafka.keystore.pem
    cp kafka.keystore.pem kafka.truststore.pem; chmod a+r *`,
    `${folder}/certificates`,
  );
  const inside = "/opt/bitnami/kafka/config/certs";
  await start(podman, [...variablesOf(BITNAMI_WITH_LOGINS), "-v", `${folder}/certificates:${inside}:ro`]);
  await waitUntil(podman, `[ -e "$SLUICE_IMAGE" ] && ${HEALTH}`);
  const produce = (password: string) =>
    podman(
      ...["exec", `--env=SLUICE_PASSWORD=${password}`, "kafka", "sh", "-c"],
      `echo a | sluice produce t -b kafka:9092 --ca ${inside}/kafka.truststore.pem --user bob --timeout 60s`,
    );
  await produce("second");
  await assert.rejects(produce("first"), /cannot log in/);
}

async function composeFiles(podman: Podman): Promise<void> {
  for (const [index, service] of COMPOSE_SERVICES.entries()) {
    const { variables, volume, health, bootstrap, user, command, advertised } = service;
    const options = [
      ...variablesOf(variables),
      "-v",
      `data-${index}:${volume}`,
      ...user ? [`--user=${user}`] : [],
    ];
    await start(podman, options, command);
    await waitUntil(podman, `(${health}) && ${HEALTH}`);
    if (advertised !== undefined) {
      const status = await podman("exec", "kafka", "sluice", "cluster", "status", "-b", "127.0.0.3:9092");
      assert.ok(status.includes(advertised), status);
    }
    await podman("exec", "kafka", "sh", "-c", `echo kept | sluice produce t -b ${bootstrap} --timeout 30s`);
    await start(podman, options, command);
    await waitUntil(podman, `[ "$(sluice consume t --from start --exit -b ${bootstrap})" = kept ]`);
  }
}

/** Each module starts the container with a loop that waits for a script, and copies the script when it knows the port. */
async function testcontainers(podman: Podman, folder: string): Promise<void> {
  for (const { variables, script, hasEntrypoint, line, port, ports = [] } of TESTCONTAINERS) {
    const loop = ["-c", "while [ ! -f /tmp/start.sh ]; do sleep 0.1; done; /tmp/start.sh"];
    const options = variablesOf(variables);
    await (hasEntrypoint
      ? start(podman, [...options, "--entrypoint=sh"], loop)
      : start(podman, options, ["sh", ...loop]));
    await assert.rejects(podman("exec", "kafka", HEALTH));
    Deno.writeTextFileSync(`${folder}/start.sh`, `#!/bin/bash\n${script}\n`, { mode: 0o755 });
    await podman("cp", `${folder}/start.sh`, "kafka:/tmp/start.sh");
    await waitUntil(podman, [HEALTH, ...ports.map((one) => `nc -z localhost ${one}`)].join(" && "));
    if (line !== undefined) await eventually(async () => assert.match(await podman("logs", "kafka"), line));
    const use =
      `echo a | sluice produce t -b localhost:${port} && sluice consume t --group g -n 1 -b localhost:${port}`;
    await podman("exec", "kafka", "sh", "-c", use);
    await podman("kill", "kafka");
  }
}
