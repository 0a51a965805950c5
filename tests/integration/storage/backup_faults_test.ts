/** One fault of a backup or of its cluster costs only its part. */

import assert from "node:assert/strict";
import { filesIn, flipLastBit, numbers, offline, recordsOf, restoredBroker } from "../../harness/backups.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";

async function statusesOf(url: string): Promise<string[]> {
  const { stdout } = await offline.run(`list ${url} -o json`);
  return JSON.parse(stdout).map(({ status }: { status: string }) => status);
}

Deno.test("a corrupt point hides no other, is never passed over by a restore, and does not stop the next run", async () => {
  await using broker = await startBroker();
  const { succeed, output } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  const { time } = JSON.parse(await output(`backup create ${url} -o json`));
  await succeed("produce t", "b\n");
  await succeed(`backup create ${url}`);
  flipLastBit(filesIn(`${url}/points`)[1]!);

  assert.deepEqual(await statusesOf(url), ["complete", "corrupt"]);
  assert.equal((await offline.run(`list ${url}`)).code, 1);
  const refused = await commands(broker).run(`backup restore ${url} --topic t --as u`);
  assert.match(refused.stderr, new RegExp(`is corrupt.*--at ${time}`, "s"));
  await succeed(`backup restore ${url} --topic t --as u --at ${time}`);
  assert.equal(await output("consume u --from start --exit"), "a\n");

  assert.match((await succeed(`backup create ${url} --keep 1h`)).stderr, /is corrupt/);
  await succeed(`backup restore ${url} --topic t --as v`);
  assert.equal(await output("consume v --from start --exit"), "a\nb\n");
  for (const path of filesIn(`${url}/points`)) Deno.writeTextFileSync(path, "");
  await succeed(`backup create ${url}`);
  assert.deepEqual(await statusesOf(url), ["corrupt", "corrupt", "corrupt", "complete"]);
});

Deno.test("the run after verify copies a corrupt object again, and pruning ends the damage", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (let run = 0; run < 3; run++) {
    await succeed("produce t -k :", numbers(run, run + 1));
    await succeed(`backup create ${url}`);
  }
  const path = filesIn(`${url}/records`)[1]!;
  flipLastBit(path);
  assert.match((await offline.run(`verify ${url}`)).stderr, /t-0: .* is corrupt.* affects the points/);
  assert.deepEqual(await statusesOf(url), ["complete", "corrupt", "corrupt"]);

  // The object is put back.
  flipLastBit(path);
  await offline.succeed(`verify ${url}`);
  assert.deepEqual(await statusesOf(url), ["complete", "complete", "complete"]);

  flipLastBit(path);
  await offline.run(`verify ${url}`);
  assert.match((await succeed(`backup create ${url}`)).stderr, /t-0 was copied anew/);
  assert.equal((await succeed(`backup create ${url}`)).stderr, "");
  await using restored = await restoredBroker(url);
  assert.deepEqual(await recordsOf(restored, "t"), await recordsOf(broker, "t"));
  await offline.succeed(`prune ${url} --keep 1ms`);
  assert.deepEqual(filesIn(`${url}/corrupt`), []);
  await offline.succeed(`verify ${url}`);
});
