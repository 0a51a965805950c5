/** The examples in src/manual/rest.md, run as they stand there. */

import assert from "node:assert/strict";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const text = Deno.readTextFileSync(new URL("../../../src/manual/rest.md", import.meta.url));
const examples = [...text.matchAll(/```sh\n([\s\S]*?)```/g)].flatMap(([, block]) =>
  block!.trim().split("\n")
);

requires(debianPackage("curl")).test(
  "every example command in the REST documentation succeeds against a node",
  async () => {
    await using node = await startNode({
      ...REST_CONFIGS,
      "offsets.topic.num.partitions": "1",
      "group.initial.rebalance.delay.ms": "0",
    });
    const { port } = node.node.httpAddress!;
    assert.ok(examples.length >= 20);
    for (const command of examples) {
      const words = command.replaceAll("127.0.0.1:8080", `127.0.0.1:${port}`)
        .replaceAll("curl ", "curl -sS --fail-with-body --max-time 20 ");
      const { success, stdout, stderr } = await new Deno.Command("sh", { args: ["-c", words] }).output();
      const said = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
      assert.ok(success, `${command}\n${said}`);
      if (command.includes("/stream")) assert.match(said, /event: end/);
      else if (said !== "") JSON.parse(said);
    }
  },
);
