/** SeaweedFS with the bucket `archive`, where SLUICE_SEAWEEDFS names its program. It binds and asks this machine only. */

import { rmSync } from "node:fs";
import { freePorts } from "../../scripts/testing/free_ports.ts";
import { temporaryDirectory } from "./broker.ts";
import { until } from "./eventually.ts";
import { S3_KEYS, sendSigned } from "./s3_server.ts";

const program = Deno.env.get("SLUICE_SEAWEEDFS");

/** `headers` are those of the request that makes the bucket. */
export async function startSeaweed(
  headers: Readonly<Record<string, string>> = {},
): Promise<{ readonly endpoint: string } & AsyncDisposable> {
  if (program === undefined) throw new Error("SLUICE_SEAWEEDFS: wanted the path of weed");
  const folder = temporaryDirectory();
  const credentials = [{ accessKey: S3_KEYS.accessKeyId, secretKey: S3_KEYS.secretAccessKey }];
  const identities = [{ name: "tester", credentials, actions: ["Admin", "Read", "Write", "List"] }];
  Deno.writeTextFileSync(`${folder}/s3.json`, JSON.stringify({ identities }));
  const portFlags = ["s3", "master", "volume", "filer"].flatMap((
    part,
  ) => [`${part}.port`, `${part}.port.grpc`]);
  const ports = freePorts(portFlags.length);
  const server = new Deno.Command(program, {
    args: [
      ...["server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", `-dir=${folder}`],
      ...["-s3", `-s3.config=${folder}/s3.json`, "-s3.port.iceberg=0"],
      ...[`-s3.localSocket=${folder}/s3.sock`, `-filer.localSocket=${folder}/filer.sock`],
      ...["-master.peers=none", "-master.volumeSizeLimitMB=128", "-volume.max=32", "-volume.minFreeSpace=0"],
      ...portFlags.map((flag, at) => `-${flag}=${ports[at]}`),
    ],
    cwd: folder,
    clearEnv: true,
    env: { HOME: folder, AWS_EC2_METADATA_DISABLED: "true" },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    server.kill("SIGKILL");
    await server.status;
    // It has no flag for the place of these.
    for (const [at, flag] of portFlags.entries()) {
      const socket = `/tmp/seaweedfs-${flag.split(".")[0]}-grpc-${ports[at]}.sock`;
      rmSync(socket, { force: true });
    }
  });
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const isMade = () =>
    sendSigned("PUT", `${endpoint}/archive`, { headers }).then(({ ok }) => ok, () => false);
  await until(isMade, "the bucket of SeaweedFS", 120_000);
  const running = stack.move();
  return { endpoint, [Symbol.asyncDispose]: () => running.disposeAsync() };
}
