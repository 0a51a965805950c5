import assert from "node:assert/strict";
import type { Application } from "../../../../src/client/stream_applications.ts";
import { startApplication } from "../../../../src/cli/shared/applications/host.ts";
import { FakeProcess, platformWith } from "../fake_process.ts";

Deno.test("the directory with an application's credentials is removed if its process cannot start", () => {
  const process = new FakeProcess({ args: [] });
  process.startAgain = () => {
    throw new Error("too many processes");
  };
  const removed: string[] = [];
  const platform = platformWith();
  const disk = { ...platform.disk, remove: (path: string) => void removed.push(path) };
  const application = { name: "orders", text: "", flags: {}, deployedBy: null } as unknown as Application;
  const access = { bootstrap: "127.0.0.1:9092", settings: new Map<string, string>(), renewMs: null };
  const watch = { limits: { maxMemoryBytes: 1, maxBusyMs: 1 }, onLine() {} };
  const context = { process, platform: { ...platform, disk }, command: "sluice broker" };
  assert.throws(() => startApplication(application, access, watch, context), /too many processes/);
  assert.deepEqual(removed, [process.makeTemporaryDirectory("sluice-stream-")]);
});
