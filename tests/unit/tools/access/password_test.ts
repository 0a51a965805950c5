import assert from "node:assert/strict";
import { jaasOfUser, jaasWithPassword } from "../../../../src/tools/access/login.ts";
import type { AccessOptions } from "../../../../src/tools/access/options.ts";
import { ClientConfig } from "../../../../src/common/config/client_config.ts";
import { readPassword } from "../../../../src/tools/access/password.ts";
import { FakeProcess, platformWith } from "../../cli/fake_process.ts";

/** The passwords that one command reads from the same standard input. */
async function passwordsIn(input: string | Uint8Array, count: number): Promise<string[]> {
  const process = new FakeProcess({ args: [], input });
  const context = { process, platform: platformWith(), command: "sluice" };
  const place = { file: "-", flag: "--password-file", variable: "SLUICE_PASSWORD", question: "" };
  const found: string[] = [];
  while (found.length < count) found.push(await readPassword(place, context));
  return found;
}

Deno.test("passwords on standard input are read one per line, from UTF-8 or UTF-16 input and with CRLF line endings", async () => {
  assert.deepEqual(await passwordsIn("first\r\nsecond\r\n", 2), ["first", "second"]);
  assert.deepEqual(await passwordsIn("\ufeffpäss", 1), ["päss"]);
  const wide = new Uint16Array([..."\ufeffpäss\r\n"].map((one) => one.charCodeAt(0)));
  assert.deepEqual(await passwordsIn(new Uint8Array(wide.buffer), 1), ["päss"]);
});

Deno.test("a password on standard input that is not valid text is refused, not altered", async () => {
  await assert.rejects(passwordsIn(new Uint8Array([0x70, 0xe4, 0x73, 0x73]), 1), /neither UTF-8 nor UTF-16/);
});

Deno.test("a password read from standard input is reused for the same client context, and read anew for another", async () => {
  const process = new FakeProcess({ args: [], input: "first\nsecond\n" });
  const context = { process, platform: platformWith(), command: "sluice" };
  const config = new ClientConfig(new Map([["sasl.jaas.config", jaasOfUser("ann")]]));
  const found = [];
  for (const clientConfig of ["production", "staging", "production"]) {
    const options = { clientConfig, passwordFile: "-" } as AccessOptions;
    found.push((await jaasWithPassword(config, options, context))!.options.get("password"));
  }
  assert.deepEqual(found, ["first", "second", "first"]);
});
