/** Identity providers that do not give what they are asked for: the error names the URL, and what is wrong. */

import assert from "node:assert/strict";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { logIn } from "../../../../../../src/client/connection/log_in.ts";
import { encodeUtf8 } from "../../../../../../src/common/core/bytes/bytes.ts";
import { denoPlatform } from "../../../../../../src/common/platform/adapters/deno/deno.ts";
import { askProvider } from "../../../../../../src/common/security/sasl/oauth/identity_provider.ts";
import { parseJaas } from "../../../../../../src/common/security/sasl/jaas.ts";
import { oauthLogin } from "../../../../../../src/common/security/sasl/oauth/oauth_login.ts";
import { TestAuthority } from "../../../../../harness/certificates.ts";
import { CrashDisk } from "../../../../../harness/crash_disk.ts";
import { manualPlatform, ManualTime } from "../../../../../harness/log_world.ts";

const platform = denoPlatform();

/** A login with a token of the provider at `url`. */
function tokenFrom(url: string) {
  const settings = { url, clientId: "app", clientSecret: "s3cret", scope: null };
  return Promise.resolve(oauthLogin(settings, null, platform)!.begin().step(null));
}

async function closedPort(): Promise<number> {
  const listener = await platform.network.listen({ host: "127.0.0.1", port: 0 });
  const { port } = listener.address;
  listener.close();
  return port;
}

Deno.test("provider: the error for an unreachable OAuth token endpoint includes its URL and the cause", async () => {
  const url = `http://127.0.0.1:${await closedPort()}/token`;
  const asked = askProvider({ url, wanted: "a token", maxBytes: 100 }, platform);
  await assert.rejects(asked, (error: Error) => {
    assert.ok(error.message.startsWith(`failed to get a token from ${url}: `), error.message);
    assert.match(error.message, /: connection refused/i);
    return true;
  });
});

const answers: readonly [string, () => Response, RegExp][] = [
  [
    "a status",
    () => new Response("", { status: 401 }),
    /^failed to get a token from http.*\/token: the identity provider responded with status 401$/,
  ],
  [
    "too much",
    () => new Response("x".repeat(100_000)),
    /^failed to get a token from http.*: the response exceeds 65536 bytes$/,
  ],
  [
    "an OAuth error",
    () => Response.json({ error: "invalid_scope", error_description: "no\nscope" }, { status: 400 }),
    /status 400: invalid_scope: no scope$/,
  ],
  ["a page", () => new Response("<html>"), /^the response from http.*\/token has no access_token$/],
  ["null", () => new Response("null"), /^the response from http.*\/token has no access_token$/],
];

for (const [name, answer, message] of answers) {
  Deno.test(`provider: a response that is ${name} is not accepted as a token`, async () => {
    const server = await platform.http!.serve(
      { host: "127.0.0.1", port: 0 },
      () => Promise.resolve(answer()),
    );
    try {
      await assert.rejects(tokenFrom(`http://127.0.0.1:${server.address.port}/token`), { message });
    } finally {
      await server.stop(0);
    }
  });
}

Deno.test("provider: an outage is a connection error once a client has had a token, and a refusal never is", async () => {
  const statuses = [503, 200, 503, 429, 401];
  const fetch = () =>
    Promise.resolve(Response.json({ access_token: "opaque" }, { status: statuses.shift()! }));
  const settings = { url: "http://127.0.0.1/token", clientId: "app", clientSecret: "s3cret", scope: null };
  const login = oauthLogin(settings, null, { ...platform, http: { ...platform.http!, fetch } })!;
  const send = () => Promise.resolve({ errorCode: 0, authBytes: new Uint8Array(0) } as never);
  const results = [];
  while (statuses.length > 0) results.push(await logIn(login, send).then(() => "ok", (error) => error.name));
  assert.deepEqual(results, ["BrokerError", "ok", "NetworkError", "NetworkError", "BrokerError"]);
});

Deno.test("provider: the token endpoint's certificate is verified with the trust store in sasl.jaas.config, or else the runtime's", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("provider");
  const server = createServer(
    { key, cert: certificate },
    (_, answer) => answer.end('{"access_token": "a.b.c"}'),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const file = await Deno.makeTempFile({ suffix: ".pem" });
  try {
    await Deno.writeTextFile(file, authority.identity.certificate);
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/token`;
    const settings = { url, clientId: "app", clientSecret: "s3cret", scope: null };
    const login = (options: string) => {
      const jaas = parseJaas(`OAuthBearerLoginModule required ${options};`, "sasl.jaas.config");
      return Promise.resolve(oauthLogin(settings, jaas, platform)!.begin().step(null));
    };
    const said = await login(`ssl.truststore.location=${JSON.stringify(file)} ssl.truststore.type=PEM`);
    assert.match(new TextDecoder().decode(said!), /Bearer a\.b\.c/);
    await assert.rejects(login(""), /a token from https:/);
    await assert.rejects(login('ssl.truststore.location="nowhere.jks"'), /ssl\.truststore\.location/);
  } finally {
    await Deno.remove(file);
    await new Promise((resolve) => server.close(resolve));
  }
});

Deno.test("provider: during an outage, the last token is used until it expires", async () => {
  const time = new ManualTime();
  const disk = new CrashDisk();
  const expiresMs = time.nowMs + 100_000;
  const token = `a.${btoa(JSON.stringify({ exp: expiresMs / 1000 })).replaceAll("=", "")}.b`;
  await disk.writeFileAtomic("/token", encodeUtf8(token));
  const settings = { url: "file:///token", clientId: null, clientSecret: null, scope: null };
  const login = oauthLogin(settings, null, manualPlatform(disk, time))!;
  const said = async () => new TextDecoder().decode((await login.begin().step(null))!);
  assert.ok((await said()).includes(token));
  disk.remove("/token");
  time.nowMs = expiresMs - 1_000;
  assert.ok((await said()).includes(token));
  time.nowMs = expiresMs;
  await assert.rejects(said, /token/);
});

Deno.test("provider: sasl.oauthbearer.header.urlencode encodes the client id and secret", async () => {
  let credentials = "";
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ headers }) => {
    credentials = atob(headers.get("authorization")!.split(" ")[1]!);
    return Response.json({ access_token: "token" });
  });
  const url = `http://127.0.0.1:${server.addr.port}`;
  await oauthLogin(
    { url, clientId: "a:b", clientSecret: "c+d e", scope: null, encodesHeader: true },
    null,
    platform,
  )!.begin().step(null);
  assert.equal(credentials, "a%3Ab:c%2Bd+e");
});
