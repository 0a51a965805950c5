/** `sluice certificate` refuses a mistake before it writes or replaces any file. */

import assert from "node:assert/strict";
import { temporaryDirectory } from "../../harness/broker.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const filesIn = (directory: string) =>
  new Map(
    [...Deno.readDirSync(directory)].map(({ name }) => [name, Deno.readTextFileSync(`${directory}/${name}`)]),
  );

Deno.test("certificate: an invalid host, or a name that another certificate has, changes no file", async () => {
  const directory = temporaryDirectory();
  const run = (words: string) => runSluice(["certificate", "--dir", directory, ...words.split(" ")]);
  assert.equal((await run("node-1,10.0.0.1,::1 --client app")).code, 0);
  const before = filesIn(directory);
  for (
    const [words, reason] of [
      ["node-2 node-3:9092", /invalid host "node-3:9092"/],
      ["node-2,10.0.0.256", /invalid host "10.0.0.256"/],
      ["both --client both", /two certificates would be written to .*both.pem/],
      ["node-2 --client node-1", /node-1.pem has the certificate of a node/],
      ["app", /app.pem has the certificate of a client/],
    ] as const
  ) {
    const { code, stderr } = await run(words);
    assert.equal(code, 2, stderr);
    assert.match(stderr, reason);
  }
  assert.deepEqual(filesIn(directory), before);
  assert.equal((await run("node-1 --client app")).code, 0);
  assert.notEqual(filesIn(directory).get("app.pem"), before.get("app.pem"));
});
