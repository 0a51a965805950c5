/** The differences of Windows that can be tested on any system. */

import assert from "node:assert/strict";
import { pathOfFileUrl } from "../../../../src/common/core/text/file_url.ts";
import { renameSync } from "../../../../src/common/platform/adapters/disk/rename.ts";
import { listenError, systemError } from "../../../../src/common/platform/adapters/network/network_errors.ts";
import { signalChild } from "../../../../src/common/platform/adapters/process/child_signals.ts";

Deno.test("a file URL is converted to a decoded path, with no slash before the drive letter on Windows", () => {
  assert.equal(pathOfFileUrl("file:///C:/old%20records", true), "C:/old records");
  assert.equal(pathOfFileUrl("file:///old%20records", false), "/old records");
});

Deno.test("on Windows, SIGTERM for a child process is replaced by closing its stdin, and SIGSTOP throws", () => {
  const calls: string[] = [];
  const child = { kill: (signal: string) => calls.push(signal), endInput: () => calls.push("end of input") };
  signalChild(child, "SIGTERM", "linux");
  signalChild(child, "SIGTERM", "win32");
  signalChild(child, "SIGKILL", "win32");
  assert.throws(() => signalChild(child, "SIGSTOP", "win32"), /does not support pausing/);
  assert.deepEqual(calls, ["SIGTERM", "end of input", "SIGKILL"]);
});

Deno.test("a rename of a busy file is retried a bounded number of times, and only on Windows", () => {
  const rename = (system: NodeJS.Platform, code: string, failures: number) => {
    const call = () => {
      if (failures-- > 0) throw systemError(code);
    };
    renameSync("a", "b", { system, call });
    assert.equal(failures, -1);
  };
  rename("win32", "EPERM", 3);
  rename("win32", "EBUSY", 1);
  assert.throws(() => rename("win32", "EBUSY", Infinity), /EBUSY/);
  assert.throws(() => rename("win32", "ENOENT", 1), /ENOENT/);
  assert.throws(() => rename("linux", "EPERM", 1), /EPERM/);
});

Deno.test("on Windows, a denied port counts as unavailable, and the error names Hyper-V", () => {
  const errorOn = (system: NodeJS.Platform) =>
    listenError({ host: "127.0.0.1", port: 8080 }, systemError("EACCES"), system);
  assert.deepEqual([errorOn("win32").code, errorOn("linux").code], ["address-in-use", "denied"]);
  assert.match(errorOn("win32").message, /:8080: the port is reserved by Hyper-V/);
});
