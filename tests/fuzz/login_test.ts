/**
 * Logins of all kinds, whole and corrupt, at a server whose listener asks for one: only who knows the password gets an
 * answer to anything else, and the server goes on. SLUICE_FUZZ_SEED sets another seed.
 */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { heartbeat } from "../../src/common/protocol/messages/12_heartbeat.ts";
import { saslHandshake } from "../../src/common/protocol/messages/17_sasl_handshake.ts";
import { apiVersions } from "../../src/common/protocol/messages/18_api_versions.ts";
import { saslAuthenticate } from "../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { startLoginServer } from "../harness/login_server.ts";
import { corruptBytes } from "../harness/mutate.ts";
import { encodeRequest, framed } from "../harness/wire.ts";
import { TEST_SEED } from "../harness/sample.ts";

const seed = Number(Deno.env.get("SLUICE_FUZZ_SEED") ?? TEST_SEED);
const runs = Number(Deno.env.get("SLUICE_FUZZ_RUNS") ?? 1_500);

const software = { clientSoftwareName: "fuzz", clientSoftwareVersion: "1" };
const beat = { groupId: "g", generationId: 1, memberId: "m", groupInstanceId: null };
const plain = (text: string) => new TextEncoder().encode(`\0${text}`);

Deno.test(`fuzz authentication: no client is served without the password (seed ${seed})`, async () => {
  const { timers } = denoPlatform();
  const random = new Prng(seed);
  const { server, served, connect } = startLoginServer(() => random.below(2));

  const choose = (mechanism: string, version: number) => encodeRequest(saslHandshake, version, { mechanism });
  const show = (text: string) => encodeRequest(saslAuthenticate, random.below(3), { authBytes: plain(text) });
  const greet = () => encodeRequest(apiVersions, random.below(5), software);
  const ask = () => encodeRequest(heartbeat, random.below(5), beat);
  /** Logins as clients do them, and what else may come in between. */
  const scripts: readonly (readonly (() => Uint8Array)[])[] = [
    [greet, () => choose("PLAIN", 1), () => show("alice\0secret"), ask, ask],
    [() => choose("PLAIN", 0), () => plain("alice\0secret"), ask],
    [greet, () => choose("PLAIN", 1), () => show("alice\0guess"), ask],
  ];
  const others = [greet, ask, () => choose("X", 1), () => choose("PLAIN", 1), () => show("bob\0secret")];
  let expected = 0;
  for (let run = 0; run < runs; run++) {
    const connection = await connect();
    let knew = false;
    const script = [...random.pick(scripts)];
    for (let changes = random.below(3); changes > 0; changes--) {
      script.splice(random.below(script.length), random.below(2), random.pick(others));
    }
    for (const step of script.map((make) => make())) {
      const sent = random.below(10) === 0 ? corruptBytes(step, random) : step;
      knew ||= new TextDecoder().decode(sent).includes("\0alice\0secret");
      await connection.write(framed(sent) as Uint8Array<ArrayBuffer>).catch(() => {});
    }
    for (let turn = 0; turn < 3; turn++) await timers.yield();
    connection.close();
    const names = [...served.values()];
    served.clear();
    if (names.length > 0) expected++;
    assert.ok(names.every((name) => name === "alice" && knew), `run ${run} served ${names}`);
  }
  assert.ok(expected > runs / 10, `only ${expected} logins came through`);
  await server.stop(0);
});
