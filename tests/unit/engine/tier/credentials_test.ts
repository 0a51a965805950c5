/** The choice and renewal of credentials for S3. No provider here sends a request. */

import assert from "node:assert/strict";
import { loadConfig } from "../../../../src/common/config/sources/load.ts";
import { awsProviders } from "../../../../src/common/platform/adapters/aws_providers.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import type { IssuedCredentials } from "../../../../src/common/platform/aws.ts";
import type { CredentialSources } from "../../../../src/common/security/aws/credential_sources.ts";
import { CredentialFinder } from "../../../../src/common/security/aws/credentials.ts";
import { contentOf } from "../../../../src/engine/tier/store/object_store.ts";
import type { FetchOptions } from "../../../../src/common/platform/http.ts";
import { openBucket } from "../../../../src/engine/tier/s3/s3_store.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";
import { mockBucket } from "../../../harness/bucket_mock.ts";
import { until } from "../../../harness/eventually.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import { NO_SOURCES } from "../../../harness/s3_server.ts";

const HOUR_MS = 3_600_000;
const CONTAINER = { container: { url: "http://127.0.0.1/pod", token: null, tokenFile: null } };

/** All sources answer with `source.answer`; only the parser of profiles is AWS's. */
function finderOf(sources: Partial<CredentialSources>) {
  const time = new ManualTime();
  const source = {
    asked: 0,
    answer: (): Promise<IssuedCredentials> =>
      Promise.resolve({
        accessKeyId: String(source.asked),
        secretAccessKey: "secret",
        expiration: new Date(time.clock.wallMs() + HOUR_MS),
      }),
  };
  const ask = () => {
    source.asked++;
    return source.answer();
  };
  const warnings: string[] = [];
  const finder = new CredentialFinder(
    { ...NO_SOURCES, ...sources },
    {
      disk: denoPlatform().disk,
      clock: time.clock,
      timers: time,
      aws: { ...awsProviders, ofProfile: ask, ofWebIdentity: ask, ofContainer: ask, ofInstance: ask },
      logger: { warn: (message) => warnings.push(message) },
    },
  );
  return { finder, time, source, warnings, now: async () => (await finder.find()).accessKeyId };
}

function fileWith(text: string): string {
  const file = `${temporaryDirectory()}/config`;
  Deno.writeTextFileSync(file, text);
  return file;
}

Deno.test("s3: credentials are renewed in the background before they expire", async () => {
  const { now, time, source, warnings } = finderOf(CONTAINER);
  assert.deepEqual(await Promise.all([now(), now(), now()]), ["1", "1", "1"]);
  time.advance(HOUR_MS - 6 * 60_000);
  assert.equal(await now(), "1");
  assert.equal(source.asked, 1);
  time.advance(2 * 60_000);
  const { answer } = source;
  const held = Promise.withResolvers<IssuedCredentials>();
  source.answer = () => held.promise;
  assert.deepEqual([await now(), await now()], ["1", "1"]);
  await until(() => source.asked === 2, "the second request");
  held.reject(new Error("403"));
  await until(() => warnings.length === 1, "the warning");
  // After a refusal the old ones go on, and the source is asked again only after a while.
  source.answer = answer;
  assert.equal(await now(), "1");
  time.advance(10_000);
  await until(async () => await now() === "3", "the next credentials");
  source.answer = () => held.promise;
  time.advance(HOUR_MS + 1000);
  await assert.rejects(now(), /^StoreError: credentials of the container from http:\S+: 403$/);
});

Deno.test("s3: a credentials lookup fails after 30 s if the credential source does not respond", async () => {
  const { now, time, source } = finderOf(CONTAINER);
  source.answer = () => new Promise(() => {});
  const found = now();
  await until(() => source.asked === 1, "the request");
  time.advance(30_000);
  await assert.rejects(found, /no response within 30000 ms/);
});

Deno.test("s3: a profile is reloaded when its file changes, or when the bucket reports expired credentials", async () => {
  const credentialsFile = fileWith("[default]\naws_access_key_id = one\n");
  const { now, finder } = finderOf({ credentialsFile });
  assert.deepEqual([await now(), await now()], ["1", "1"]);
  Deno.writeTextFileSync(credentialsFile, "[default]\naws_access_key_id = two\n");
  assert.equal(await now(), "2");
  finder.renew();
  assert.equal(await now(), "3");
});

Deno.test("s3: an invalid AWS profile fails the credentials lookup, without falling back to another credential source", async () => {
  const keys = "[default]\naws_access_key_id = one\n";
  const ofInstance = "[default]\nrole_arn = a\nsource_profile = b\n[profile b]\nrole_arn = b\n" +
    "credential_source = Ec2InstanceMetadata\n";
  const unusable = [
    [{ configFile: fileWith(keys), profile: "other" }, /profile "other" has no credentials in .*config$/],
    [{ configFile: fileWith([...keys].join("\0")) }, /config is not UTF-8/],
    [{ configFile: fileWith(keys.replaceAll("\n", "\r")) }, /has CR line endings/],
    [{ configFile: temporaryDirectory() }, /^StoreError: credentials for remote storage: /],
    [{ configFile: fileWith(ofInstance) }, /instance metadata service is disabled/],
  ] as const;
  for (const [sources, reason] of unusable) {
    const { now, source } = finderOf({ ...CONTAINER, ...sources });
    await assert.rejects(now(), reason);
    assert.equal(source.asked, 0);
  }
});

Deno.test("s3: the endpoint and region of the AWS profile are used unless the broker config sets them", async () => {
  await using bucket = mockBucket();
  const platform = denoPlatform();
  const onlyBucket = (request: Request, options?: FetchOptions) => {
    assert.equal(new URL(request.url).origin, bucket.endpoint);
    return platform.http!.fetch(request, options);
  };
  const put = (region: string | null, settings: string) => {
    const configFile = fileWith(
      `[default]\naws_access_key_id=a\naws_secret_access_key=b\nregion=auto\n${settings}`,
    );
    const credentials = { ...NO_SOURCES, configFile };
    return openBucket(
      { url: "s3://archive", region, endpoint: null, isPathStyle: true, credentials },
      { ...platform, http: { ...platform.http!, fetch: onlyBucket } },
      { authorities: null, logger: null },
    ).put("a", contentOf(new Uint8Array(1)));
  };
  const url = `endpoint_url = ${bucket.endpoint}`;
  await put(null, url);
  await put("set", `services = own\n[services own]\ns3 =\n  ${url}`);
  await assert.rejects(
    put(null, `${url}/path`),
    /endpoint_url of the profile "default": invalid URL ".*path", expected/,
  );
  assert.deepEqual([...bucket.signers], ["a auto", "a set"]);
});

Deno.test("s3: AWS_* environment variables set the container and instance metadata URLs, with 169.254.170.2 for a relative URI", async () => {
  const configIn = async (environment: Readonly<Record<string, string>>) => {
    const { config } = await loadConfig({ environment, flags: [["remote.storage.url", "s3://archive"]] });
    return config;
  };
  const container = await configIn({
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: "/v2/credentials/1",
    AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://localhost/other",
    AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE: "IPv6",
  });
  const url = "remote.storage.container.credentials.url";
  const metadata = "remote.storage.instance.metadata.endpoint";
  assert.equal(container.get(url), "http://169.254.170.2/v2/credentials/1");
  assert.equal(container.get(metadata), "http://[fd00:ec2::254]");
  assert.equal((await configIn({})).get(metadata), "http://169.254.169.254");
  assert.equal((await configIn({ AWS_EC2_METADATA_DISABLED: "TRUE" })).get(metadata), null);
  assert.equal(
    (await loadConfig({ flags: [["remote.storage.url", "s3://archive"]] })).config.get(metadata),
    null,
  );
  await assert.rejects(
    configIn({ AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://127.0.0.1.example/x" }),
    /remote\.storage\.container\.credentials\.url: .*expected https:\/\/HOST\/PATH/,
  );
});
