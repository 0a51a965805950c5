/** The process adapter, which the client asks for at each warning. */

import assert from "node:assert/strict";
import process from "node:process";
import { systemProcess } from "../../../../src/common/platform/adapters/process/system_process.ts";

Deno.test("system process: creating a second process adapter adds no further error listener to stderr", () => {
  systemProcess();
  const listeners = process.stderr.listenerCount("error");
  systemProcess();
  assert.equal(process.stderr.listenerCount("error"), listeners);
});
