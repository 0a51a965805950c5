/** Requests to a schema registry, which may be any server. */

import assert from "node:assert/strict";
import { RegistryClient } from "../../../../src/tools/access/schemas/registry_client.ts";
import { CommandError } from "../../../../src/common/core/command_error.ts";
import type { Platform } from "../../../../src/common/platform/platform.ts";
import { runningTime } from "../../../harness/running_time.ts";
import { basicAuthOf } from "../../../../src/tools/admin/schemas/http_registry.ts";
import { ClientConfig } from "../../../../src/common/config/client_config.ts";

function clientOf(response: Response): RegistryClient {
  const platform = { timers: runningTime, http: { fetch: () => Promise.resolve(response) } };
  return new RegistryClient(
    { url: "http://registry", login: null, credentials: null },
    platform as unknown as Platform,
  );
}

Deno.test("the registry client returns the JSON numbers of a response as plain numbers", async () => {
  assert.deepEqual(await clientOf(new Response("[1,2]")).ask("GET", "/schemas"), [1, 2]);
});

Deno.test("the registry client refuses an oversized response", async () => {
  const endless = new Response("[]", { headers: { "content-length": String(2 ** 40) } });
  await assert.rejects(
    clientOf(endless).ask("GET", "/schemas"),
    (error) =>
      error instanceof CommandError && /^http:\/\/registry: .*at most 268435456$/.test(error.message),
  );
});

Deno.test("the registry client waits 30 s for a response, or for a longer --timeout", async () => {
  const timers = { after: (_: number, task: () => void) => (queueMicrotask(task), { cancel() {} }) };
  const fetch = ({ signal }: Request) =>
    new Promise((_, reject) => signal.onabort = () => reject(signal.reason));
  for (const [timeoutMs, waitMs] of [[undefined, 30_000], [500, 30_000], [120_000, 120_000]]) {
    const access = { url: "http://registry", login: null, credentials: null, timeoutMs };
    const client = new RegistryClient(access, { timers, http: { fetch } } as unknown as Platform);
    await assert.rejects(client.ask("GET", "/schemas"), new RegExp(`no response within ${waitMs} ms`));
  }
});

Deno.test("the registry client ignores basic.auth.user.info if basic.auth.credentials.source is sasl_inherit, even in lower case", () => {
  const config = new ClientConfig([
    ["basic.auth.credentials.source", "sasl_inherit"],
    ["basic.auth.user.info", "ann:secret"],
  ]);
  assert.equal(basicAuthOf(config), null);
});
