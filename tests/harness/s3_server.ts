/** A real S3 server for tests (versitygw, which serves a folder), where SLUICE_S3_SERVER names the program. */

import { freePort } from "../../scripts/testing/free_ports.ts";
import { openStore } from "../../src/engine/tier/store/open_store.ts";
import type { ObjectStore } from "../../src/engine/tier/store/object_store.ts";
import type { CredentialSources } from "../../src/common/security/aws/credential_sources.ts";
import { signedHeaders } from "../../src/common/security/aws/signature.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { temporaryDirectory } from "./broker.ts";
import { until } from "./eventually.ts";

const program = Deno.env.get("SLUICE_S3_SERVER");

export const S3_KEYS = { accessKeyId: "tester", secretAccessKey: "secret-of-tester" };

export interface S3Server extends AsyncDisposable {
  readonly endpoint: string;
  /** The folder of the bucket `archive`. */
  readonly folder: string;
}

export async function startS3Server(): Promise<S3Server> {
  if (program === undefined) throw new Error("SLUICE_S3_SERVER: wanted the path of versitygw");
  const [root, metadata] = [temporaryDirectory(), temporaryDirectory()];
  Deno.mkdirSync(`${root}/archive`);
  const port = freePort();
  const server = new Deno.Command(program, {
    args: ["--port", `127.0.0.1:${port}`, "posix", "--sidecar", metadata, root],
    env: { ROOT_ACCESS_KEY: S3_KEYS.accessKeyId, ROOT_SECRET_KEY: S3_KEYS.secretAccessKey },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  const endpoint = `http://127.0.0.1:${port}`;
  await until(
    () => fetch(endpoint).then((answer) => answer.body?.cancel().then(() => true) ?? true, () => false),
    endpoint,
  );
  return {
    endpoint,
    folder: `${root}/archive`,
    async [Symbol.asyncDispose]() {
      server.kill("SIGTERM");
      await server.status;
    },
  };
}

/** What a node is told to use that bucket. */
export function bucketConfigs({ endpoint }: Pick<S3Server, "endpoint">): Readonly<Record<string, string>> {
  return {
    "remote.storage.url": "s3://archive/kafka",
    "remote.storage.endpoint": endpoint,
    "remote.storage.access.key.id": S3_KEYS.accessKeyId,
    "remote.storage.secret.access.key": S3_KEYS.secretAccessKey,
  };
}

/** No source of credentials at all. */
export const NO_SOURCES: CredentialSources = {
  given: null,
  webIdentity: null,
  container: null,
  instanceEndpoint: null,
  credentialsFile: null,
  configFile: null,
  profile: null,
  tokenService: { endpoint: null, region: null },
};

/** A store in the bucket `archive` of a server, below a prefix. Its warnings go to `warnings`. */
export function s3StoreAt(
  endpoint: string,
  warnings: string[] = [],
  platform = denoPlatform(),
): Promise<ObjectStore> {
  const settings = {
    url: "s3://archive/some/prefix",
    endpoint,
    region: null,
    isPathStyle: true,
    caFile: null,
    credentials: { ...NO_SOURCES, given: S3_KEYS },
    format: { chunkBytes: 1_000_000, compression: "never", keyPairId: null },
    keyPairs: new Map(),
  } as const;
  return openStore(settings, platform, {
    info() {},
    warn: (message, fields) => warnings.push(`${message}: ${fields?.["reason"]}`),
  });
}

/** Sends a request that a store does not send, such as one that makes a bucket. */
export async function sendSigned(method: string, url: string, { headers = {}, body }: {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
} = {}) {
  const request = { method, url: new URL(url), headers, hasBody: body !== undefined };
  const signed = await signedHeaders(request, {
    credentials: S3_KEYS,
    region: "us-east-1",
    nowMs: Date.now(),
  });
  const answer = await fetch(url, { method, headers: signed, body: body ?? null });
  return { ok: answer.ok, text: await answer.text() };
}
