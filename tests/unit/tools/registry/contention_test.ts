/** Nodes that write to the registry's topic at once take the right to write from each other. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../../src/client/errors.ts";
import { Prng } from "../../../simulator/prng.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { register } from "../../../../src/tools/registry/changes/register.ts";
import { decodeRecord, encodeRecord } from "../../../../src/tools/registry/records.ts";
import { Registry } from "../../../../src/tools/registry/registry.ts";
import { RegistryState } from "../../../../src/tools/registry/state.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import { sent } from "./memory_registry.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { sandboxInProcess } from "./sandbox_in_process.ts";
import { parsePlain } from "./plain_schema.ts";

/** How long slow brokers take to hand over the right to write, and again to store a record. */
const STEP_MS = 500;
const NODES = 3;
const CHANGES = 6;

Deno.test("registry: concurrent schema registrations from several nodes all succeed, even if each takes a second", async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const time = new ManualTime();
    const state = new RegistryState();
    let writer = -1;
    const changes = Array.from({ length: NODES }, (_, node) => {
      const take = async () => {
        writer = node;
        await time.sleep(STEP_MS);
        return {
          async write(records: Parameters<typeof encodeRecord>[0][]) {
            await time.sleep(STEP_MS);
            if (writer !== node) throw new BrokerError("write", ErrorCode.PRODUCER_FENCED, null);
            for (const { key, value } of records.flatMap(encodeRecord)) {
              state.apply(decodeRecord(key, value)!);
            }
          },
        };
      };
      const registry = new Registry({
        topic: { state, hasWritten: false, read: () => Promise.resolve(), take },
        loop: { clock: time.clock, timers: time },
        random: new Prng(seed * NODES + node),
        sandbox: sandboxInProcess(() => Promise.resolve(parsePlain)),
        logger: silentLogger,
        defaultLevel: "NONE",
        isStrict: false,
        maxBytes: Infinity,
      });
      return (async () => {
        for (let number = 0; number < CHANGES; number++) {
          await registry.change((basis) => register(sent(`s${node}-${number}`, "x"), basis));
        }
      })();
    });
    let isOver = false;
    const all = Promise.all(changes).finally(() => isOver = true);
    all.catch(() => {});
    while (!isOver) {
      time.advance(50);
      await new Promise((resolve) => setTimeout(resolve, 0));
    }
    await all;
    assert.equal(state.subjects("without").length, NODES * CHANGES);
  }
});
