/**
 * `deno task platforms [--keep] [--jobs=N] [NAME...]`: builds the files of a release, and runs them on the other systems that one
 * x64 machine with Debian can play. It needs root, and the programs that `.ci/run platforms` installs. `--keep` uses the
 * files of the last run. One check runs for each processor, or N. Ends with the line "N passed, N failed".
 */

import { rmSync } from "node:fs";
import { messageOf } from "../../src/common/core/errors.ts";
import { countArgument, FLAG, taskArguments, TEXT } from "../arguments.ts";
import { buildRelease } from "../release.ts";
import { summaryLine } from "../testing/deno_test_process.ts";
import { caseInsensitiveDisk, fewOpenFiles } from "./disks.ts";
import { arm64, musl, withoutAvx } from "./emulation.ts";
import { image } from "./image.ts";
import { apiServer } from "./kubernetes.ts";
import { pods } from "./pods.ts";
import { powershell } from "./powershell.ts";
import { installs } from "./release_files.ts";
import { systemd } from "./systemd.ts";
import { PATIENCE, RELEASE, shell, WORK } from "./tools.ts";
import { windows } from "./windows.ts";

/** Each gets an empty folder, and throws if it fails. The longest ones begin. */
const CHECKS: Readonly<Record<string, (folder: string) => Promise<void>>> = {
  arm64,
  image,
  pods,
  windows,
  "no-avx": withoutAvx,
  "api-server": apiServer,
  "few-files": fewOpenFiles,
  musl,
  exfat: caseInsensitiveDisk,
  powershell,
  systemd,
  installs,
};

const { values, positionals: named } = taskArguments(
  import.meta,
  { keep: FLAG, jobs: TEXT, inside: TEXT },
  { maxPositionals: Infinity },
);

// With this option, the program runs one check in its own process.
if (values.inside !== undefined) {
  const name = values.inside;
  await shell("ip link set lo up");
  try {
    await CHECKS[name]!(`${WORK}/runs/${name}`);
  } catch (error) {
    console.error(`${name}: ${messageOf(error)}`);
    Deno.exit(1);
  }
  Deno.exit(0);
}

if (Deno.uid() !== 0) {
  const args = [
    "--preserve-env",
    "env",
    `PATH=${Deno.env.get("PATH")}`,
    Deno.execPath(),
    "task",
    "platforms",
    ...Deno.args,
  ];
  Deno.exit((await new Deno.Command("sudo", { args }).spawn().status).code);
}
const jobs = countArgument("jobs", values.jobs, navigator.hardwareConcurrency);
const unknown = named.find((name) => !Object.hasOwn(CHECKS, name));
if (unknown !== undefined) {
  console.error(`unknown platform "${unknown}"; expected ${Object.keys(CHECKS).join(", ")}`);
  Deno.exit(2);
}
const names = named.length > 0 ? named : Object.keys(CHECKS);
if (!values.keep) await buildRelease(RELEASE, `file://${RELEASE}`);
await (await import("./downloads.ts")).download(names);

let failed = 0;
const waiting = names.values();
await Promise.all(Array.from({ length: jobs }, async () => {
  for (const name of waiting) await check(name);
}));
console.log(summaryLine({ passed: names.length - failed, failed, skipped: 0 }));
Deno.exit(failed > 0 ? 1 : 0);

async function check(name: string): Promise<void> {
  const folder = `${WORK}/runs/${name}`;
  rmSync(folder, { recursive: true, force: true });
  Deno.mkdirSync(folder, { recursive: true });
  // The network, the mounts and the processes of a check are its own, and end with it.
  const alone = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
  const args = [
    ...alone,
    "sh",
    "-c",
    '"$@"; exit',
    "-",
    Deno.execPath(),
    "run",
    "-A",
    import.meta.filename!,
    "--inside",
    name,
  ];
  const start = performance.now();
  const { success } = await new Deno.Command("unshare", { args, env: PATIENCE, stdin: "null" }).spawn()
    .status;
  console.log(
    `${success ? "ok    " : "FAILED"}  ${name} (${Math.round((performance.now() - start) / 1000)} s)`,
  );
  if (success) rmSync(folder, { recursive: true, force: true });
  else failed++;
}
