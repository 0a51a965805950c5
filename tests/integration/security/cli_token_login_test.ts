/** Commands log in with the token of Amazon MSK, and with that of a script, at a mock that notes the tokens. */

import assert from "node:assert/strict";
import { mskLogin, mskToken, settingsOfEnvironment } from "../../../src/client/msk/msk_login.ts";
import { ClientConfig } from "../../../src/common/config/client_config.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { connect } from "../../../src/package/client/client.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { oauthBearerExchange } from "../../../src/common/security/sasl/oauth/oauth_bearer.ts";
import { handlerTable } from "../../../src/engine/server/shared_apis/api_versions.ts";
import { handler } from "../../../src/engine/server/handlers.ts";
import { Server } from "../../../src/engine/server/server.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "AKID", AWS_SECRET_ACCESS_KEY: "secret", AWS_REGION: "eu-west-1" };
const NO_INSTANCE = { AWS_EC2_METADATA_DISABLED: "true" };
const urlOf = (token: string) => new URL(atob(token.replaceAll("-", "+").replaceAll("_", "/")));

/** Runs `use` against a mock; the result has the token that the mock got. */
async function withMock<T extends object>(use: (bootstrap: string) => Promise<T>) {
  const limits = {
    maxRequestBytes: 100_000,
    maxConnections: 9,
    maxConnectionsPerIp: 9,
    maxIdleMs: 0,
    maxInFlight: 8,
  };
  const server = new Server({ ...denoPlatform(), logger: silentLogger, limits });
  const address = server.bind("MOCK", { host: "127.0.0.1", port: 0 });
  const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: -1 });
  let token = "";
  const check = (given: string) => {
    token = given;
    return Promise.resolve({ principal: { type: "User", name: "alice" }, expiresAtMs: null });
  };
  server.serve(
    "MOCK",
    handlerTable([handler(metadata, () => ({ brokers: [], topics: [] }))], features),
    {
      login: {
        mechanisms: ["OAUTHBEARER"],
        maxTokenBytes: 4_096,
        refusalDelayMs: 0,
        maxSessionMs: () => 0,
        begin: () => oauthBearerExchange(check),
      },
    },
  );
  try {
    return { ...await use(bootstrapOf(address)), token };
  } finally {
    await server.stop(0);
  }
}

/** Runs `topic list` with client configs. */
function loginWith(configs: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const flags = ["security.protocol=SASL_PLAINTEXT", ...configs].flatMap((one) => ["--set", one]);
  return withMock((bootstrap) =>
    runCommand(["topic", "list", "-b", bootstrap, ...flags], { env: { ...NO_INSTANCE, ...env } })
  );
}

Deno.test("client: a sasl.token function supplies the OAuth token, and its exception becomes SASL_AUTHENTICATION_FAILED", async () => {
  const connectWith = (token: () => string) =>
    withMock(async (bootstrap) => {
      await using _ = await connect(bootstrap, { sasl: { token, extensions: { logicalCluster: "a" } } });
      return {};
    });
  assert.equal((await connectWith(() => "mine")).token, "mine");
  await assert.rejects(connectWith(() => assert.fail("no token today")), {
    code: "SASL_AUTHENTICATION_FAILED",
    message: /no token today/,
  });
});

Deno.test("an MSK IAM token has the same signature as computed by aws-msk-iam-sasl-signer-js 1.0.3", async () => {
  const credentials = { accessKeyId: "AKIDEXAMPLE", secretAccessKey: "secret", sessionToken: "a/b+c=" };
  const url = urlOf(
    await mskToken({ credentials, region: "eu-west-1", nowMs: Date.parse("2026-01-31T12:00:00Z") }),
  );
  url.searchParams.delete("User-Agent");
  assert.equal(url.host, "kafka.eu-west-1.amazonaws.com");
  assert.deepEqual(Object.fromEntries(url.searchParams), {
    "Action": "kafka-cluster:Connect",
    "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
    "X-Amz-Credential": "AKIDEXAMPLE/20260131/eu-west-1/kafka-cluster/aws4_request",
    "X-Amz-Date": "20260131T120000Z",
    "X-Amz-Expires": "900",
    "X-Amz-Security-Token": "a/b+c=",
    "X-Amz-Signature": "e772f97177319e0c50d8b4327f76baf60deda1671e24f1a1efbfd030193951a7",
    "X-Amz-SignedHeaders": "host",
  });
});

Deno.test("Java client configs for MSK IAM, with AWS_MSK_IAM or OAUTHBEARER, authenticate with AWS keys or a profile", async () => {
  const credentialOf = async (configs: readonly string[], env: Record<string, string>) => {
    const { code, stderr, token } = await loginWith(configs, env);
    assert.deepEqual([code, stderr], [0, ""]);
    return urlOf(token).searchParams.get("X-Amz-Credential")!;
  };
  const iam = "software.amazon.msk.auth.iam";
  const handler = `sasl.login.callback.handler.class=${iam}.IAMOAuthBearerLoginCallbackHandler`;
  assert.match(await credentialOf(["sasl.mechanism=OAUTHBEARER", handler], KEYS), /^AKID\/\d+\/eu-west-1\//);
  const file = `${temporaryDirectory()}/config`;
  Deno.writeTextFileSync(
    file,
    "[profile team]\nregion=us-east-2\naws_access_key_id=TEAM\naws_secret_access_key=x\n",
  );
  const withOption = (option: string) => [
    "sasl.mechanism=AWS_MSK_IAM",
    `sasl.jaas.config=${iam}.IAMLoginModule required ${option};`,
  ];
  const env = { ...KEYS, AWS_REGION: "", AWS_CONFIG_FILE: file };
  assert.match(await credentialOf(withOption('awsProfileName="team"'), env), /^TEAM\/\d+\/us-east-2\//);
  assert.match((await loginWith(withOption('awsRoleArn="a"'), KEYS)).stderr, /unsupported option awsRoleArn/);
  assert.match(
    (await loginWith(withOption(""), { AWS_REGION: "eu-west-1" })).stderr,
    /no credentials for Amazon MSK/,
  );
  assert.match((await loginWith(withOption(""), { ...KEYS, AWS_REGION: "" })).stderr, /set AWS_REGION/);
});

Deno.test("an MSK IAM token is signed for the region in the broker's host name, rather than the environment's region", async () => {
  const process = new FakeProcess({ args: [], environment: { ...KEYS, ...NO_INSTANCE } });
  const login = mskLogin(new ClientConfig([]), {
    platform: denoPlatform(),
    settings: settingsOfEnvironment(process),
  });
  const said = await login.begin({ host: "b-1.a.b.c2.kafka.ap-south-1.amazonaws.com", port: 9098 }).step(
    null,
  );
  assert.equal(
    urlOf(/Bearer ([\w-]+)/.exec(new TextDecoder().decode(said!))![1]!).host,
    "kafka.ap-south-1.amazonaws.com",
  );
});

Deno.test("sasl.oauthbearer.token.command supplies the token, and a failing command is reported with its exit code and stderr", async () => {
  const { code, token } = await loginWith(["sasl.oauthbearer.token.command=echo abc.def"]);
  assert.deepEqual([code, token], [0, "abc.def"]);
  const { stderr } = await loginWith(["sasl.oauthbearer.token.command=echo expired >&2; exit 3"]);
  assert.match(stderr, /the command failed with 3: expired/);
});
