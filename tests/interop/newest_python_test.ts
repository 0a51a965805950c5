/**
 * The newest librdkafka, from PyPI: it sends more than Debian's, and sent bytes behind its requests for years.
 * `.ci/run` installs it; SLUICE_PYTHON names the interpreter that has it.
 */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { startBroker } from "../harness/broker.ts";
import { NEWEST_LIBRDKAFKA } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";

const python = Deno.env.get("SLUICE_PYTHON");

requires(NEWEST_LIBRDKAFKA).test({
  name:
    "the newest confluent-kafka lists topics and consumes by pattern subscription, and Quix Streams keeps its state",
  fn: async () => {
    assert.ok(python !== undefined, "SLUICE_PYTHON names no interpreter");
    await using broker = await startBroker();
    const { host, port } = broker.address;
    const script = fileURLToPath(new URL("./clients/newest_python.py", import.meta.url));
    const { success, stdout, stderr } = await new Deno.Command(python, {
      args: ["-B", script, `${host}:${port}`],
    }).output();
    const decoder = new TextDecoder();
    assert.ok(success, decoder.decode(stderr));
    const { topics, matched, sums } = JSON.parse(decoder.decode(stdout).trim().split("\n").at(-1)!);
    assert.deepEqual(topics, ["pattern-a", "pattern-b"]);
    assert.deepEqual(matched, [1, 2, 3]);
    assert.deepEqual(sums, [1, 3, 6, 10]);
  },
});
