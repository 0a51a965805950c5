/**
 * `deno run -A scripts/bench/memory/runtimes.ts`: the table of runtimes in the manual's page on sizing. It runs dist/sluice,
 * the bundle for `deno compile` and the package on Node in turn, always with dist/sluice as the client. Needs Linux.
 */

import { root } from "../../checks/check.ts";
import { BUNDLE_ENTRY, bundleForDeno } from "../../build/deno_bundle.ts";
import { denoPath } from "../../runtimes.ts";
import { type Program, Session } from "../../trial/session.ts";
import { anonymousBytes, residentBytes } from "../peers/process.ts";

const ROUNDS = 3;
const RECORDS = 300_000;
const RECORD_BYTES = 1_000;
/** An idle node collects the garbage of its start within this time, in milliseconds. */
const IDLE_MS = 12_000;
const MIB = 2 ** 20;
const EXECUTABLE = `${root}dist/sluice`;

/** The processor time of all threads of a process, in seconds. */
function processorSeconds(pid: number): number {
  const [, fields] = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ");
  const [user, system] = fields!.split(" ").slice(11, 13).map(Number);
  return (user! + system!) / 100;
}

async function measure(program: Program, records: string): Promise<Record<string, number>> {
  await using session = new Session(program, {});
  const { pid, bootstrap, stop } = await session.startBroker("--ephemeral --http 127.0.0.1:0");
  const start = processorSeconds(pid);
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const idle = residentBytes([pid]) / MIB;
  const secondsPerGb = async (...words: string[]) => {
    const before = processorSeconds(pid);
    const args = [...words, "-b", bootstrap];
    const { success } = await new Deno.Command(EXECUTABLE, { args, stdout: "null", stderr: "inherit" })
      .output();
    if (!success) throw new Error(`sluice ${words[0]} failed`);
    return (processorSeconds(pid) - before) / (RECORDS * RECORD_BYTES / 1e9);
  };
  const figures = {
    "processor time of a start, s": start,
    "memory when idle, MiB": idle,
    "of that anonymous, MiB": anonymousBytes([pid]) / MIB,
    "producing, s a GB": await secondsPerGb("produce", "load", "--file", records),
    "consuming, s a GB": await secondsPerGb("consume", "load", "--exit"),
    "memory after that, MiB": residentBytes([pid]) / MIB,
  };
  await stop();
  return figures;
}

if (import.meta.main) {
  await using files = new Session([EXECUTABLE], {});
  const records = files.write("records", `${"x".repeat(RECORD_BYTES)}\n`.repeat(RECORDS));
  await bundleForDeno(files.folder);
  const programs: Record<string, Program> = {
    Bun: [EXECUTABLE],
    Deno: [denoPath(), "run", "-A", "--no-config", `${files.folder}/${BUNDLE_ENTRY}`],
    Node: ["node", `${root}src/package/sluice.js`],
  };
  const table: Record<string, Record<string, number>> = {};
  for (const [runtime, program] of Object.entries(programs)) {
    const rounds: Record<string, number>[] = [];
    for (let round = 0; round < ROUNDS; round++) rounds.push(await measure(program, records));
    for (const figure of Object.keys(rounds[0]!)) {
      const median = rounds.map((one) => one[figure]!).sort((a, b) => a - b)[ROUNDS >> 1]!;
      (table[figure] ??= {})[runtime] = Number(median.toPrecision(3));
    }
  }
  console.table(table);
}
