/**
 * Shows that the simulator bites: plants each of the bugs in mutations.ts in a copy of the last commit
 * and runs seeds until one fails that passes without the bug. Fails when a bug is not found.
 *
 * `deno run -A scripts/mutate.ts [--seeds N] [--seconds S] [--from N] [--jobs N] [--timeout S] [--out FILE] [WORD...]`:
 * words pick the bugs whose names have them all, `--from` leaves out the first of them, `--jobs` looks for several at
 * once, `--timeout` is how many real seconds a seed may take until the simulator counts as hanging, which a planted
 * bug may well cause. Each result goes into the table of `--out` at once, beside those that are there.
 */

import { spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { countArgument, numberArgument, refuse, taskArguments, TEXT } from "./arguments.ts";
import type { MutantRun, SeedReport } from "./mutations/mutant.ts";
import { updateTable } from "./mutations/mutation_table.ts";
import { type Mutation, mutations } from "./mutations/mutations.ts";
import { copySources } from "./mutations/copy_sources.ts";
import { PlantedCode } from "./mutations/planted_code.ts";
import { currentCommit } from "./simulation/simulation_host.ts";
import { RUNTIME_ENV, runtimeArgs } from "./simulation/simulation_process.ts";

const root = fileURLToPath(new URL("..", import.meta.url));

/** What is the same for all bugs of a run. */
interface Settings {
  readonly seeds: number;
  readonly seconds: number;
  readonly timeoutMs: number;
  readonly out: string;
}

/** How it went with one bug. */
interface Outcome {
  /** The number of seeds until one failed; null when none did. */
  readonly seeds: number | null;
  readonly virtualSeconds: number;
  readonly rule: string;
}

function runOf(
  {
    nodes = "1",
    kinds,
    exactly,
    clients,
    tiered,
    calm,
    operator,
    backlogs,
    generated,
    mirrored,
    powerCuts,
    ...mutation
  }: Mutation,
  settings: Settings,
): MutantRun {
  const [least, most = least] = nodes.split("..").map(Number);
  return {
    from: 1,
    seeds: mutation.seeds ?? settings.seeds,
    seconds: mutation.seconds ?? settings.seconds,
    nodes: [least!, most!],
    ...(kinds ? { kinds } : {}),
    ...(exactly ? { exactly } : {}),
    ...(clients ? { clients } : {}),
    ...(tiered ? { tiered } : {}),
    ...(calm ? { calm } : {}),
    ...(operator ? { operator } : {}),
    ...(backlogs ? { backlogs } : {}),
    ...(generated ? { generated } : {}),
    ...(mirrored ? { mirrored } : {}),
    ...(powerCuts ? { powerCuts } : {}),
  };
}

/** Runs seeds in the copy of the sources until one fails, hangs or crashes. */
function runSeeds(directory: string, run: MutantRun, timeoutMs: number): Promise<SeedReport[]> {
  const child = spawn(
    process.execPath,
    [...runtimeArgs({ isShort: true }), "scripts/mutations/mutant.ts", JSON.stringify(run)],
    {
      env: RUNTIME_ENV,
      cwd: directory,
      stdio: ["ignore", "pipe", "pipe"],
    },
  );
  const reports: SeedReport[] = [];
  let text = "";
  let errors = "";
  let hangs = false;
  const hang = () => {
    hangs = true;
    child.kill("SIGKILL");
  };
  let timer = setTimeout(hang, timeoutMs);
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    const lines = (text + chunk).split("\n");
    text = lines.pop()!;
    // The program may write lines of its own.
    for (const line of lines) if (line.startsWith('{"seed":')) reports.push(JSON.parse(line));
    clearTimeout(timer);
    timer = setTimeout(hang, timeoutMs);
  });
  child.stderr.setEncoding("utf8").on(
    "data",
    (chunk: string) => void (errors = (errors + chunk).slice(-2000)),
  );
  return new Promise((resolve, reject) => {
    child.on("close", (status) => {
      clearTimeout(timer);
      const last = reports.at(-1);
      if (last === undefined) return reject(new Error(`the simulator does not run:\n${errors}`));
      if (status !== 0) reports.push(abnormalEnd(Math.max(run.from, last.seed + 1), hangs, errors));
      resolve(reports.slice(1));
    });
  });
}

function abnormalEnd(seed: number, hangs: boolean, errors: string): SeedReport {
  const detail = errors.split("\n").find((line) => /error/i.test(line)) ?? "";
  const finding = hangs
    ? { rule: "the simulator does not hang", detail: "" }
    : { rule: "the simulator does not crash", detail };
  return { seed, virtualSeconds: 0, finding };
}

/** Errors that speak for themselves only with their message. */
const VAGUE = /^(no assertion fires|an error is caught|the simulator|nothing goes wrong|a node starts)/;

function describe({ rule, detail }: NonNullable<SeedReport["finding"]>): string {
  const [first = ""] = detail.split("\n");
  return VAGUE.test(rule) && first !== "" ? `${rule}: ${first.slice(0, 70)}` : rule;
}

/** One after the other of the bugs, in copies of the sources of its own. */
class Hunter {
  readonly #settings: Settings;
  readonly #planted = copySources();
  readonly #code = new PlantedCode(this.#planted);
  readonly #clean: string;
  /** Whether seeds pass without any bug, by what is run. */
  readonly #passes: Map<string, Promise<boolean>>;

  constructor(settings: Settings, clean: string, passes: Map<string, Promise<boolean>>) {
    this.#settings = settings;
    this.#clean = clean;
    this.#passes = passes;
  }

  async hunt(mutation: Mutation): Promise<Outcome> {
    const changed = this.#code.change(mutation);
    for (const [path, text] of changed) writeFileSync(path, text);
    try {
      return await this.#search(runOf(mutation, this.#settings));
    } finally {
      for (const path of changed.keys()) writeFileSync(path, this.#code.sources.get(path)!);
    }
  }

  async #search(run: MutantRun): Promise<Outcome> {
    let virtualSeconds = 0;
    for (let from = 1; from <= run.seeds;) {
      const rest = { ...run, from, seeds: run.seeds - from + 1 };
      const reports = await runSeeds(this.#planted, rest, this.#settings.timeoutMs);
      virtualSeconds += reports.reduce((sum, report) => sum + report.virtualSeconds, 0);
      const { seed, finding } = reports.at(-1)!;
      if (finding === null) break;
      if (await this.#passesCleanly({ ...run, from: seed, seeds: 1 })) {
        return { seeds: seed, virtualSeconds, rule: describe(finding) };
      }
      console.error(`seed ${seed} fails without the bug too: ${JSON.stringify(run)}`);
      from = seed + 1;
    }
    return { seeds: null, virtualSeconds, rule: "" };
  }

  #passesCleanly(run: MutantRun): Promise<boolean> {
    const key = JSON.stringify(run);
    let passes = this.#passes.get(key);
    if (passes === undefined) {
      passes = runSeeds(this.#clean, run, this.#settings.timeoutMs)
        .then((reports) => reports.every(({ finding }) => finding === null));
      this.#passes.set(key, passes);
    }
    return passes;
  }

  end(): void {
    rmSync(this.#planted, { recursive: true, force: true });
  }
}

function note(mutation: Mutation, outcome: Outcome, commit: string, settings: Settings): void {
  const { seeds, virtualSeconds, rule } = outcome;
  const limit = mutation.seeds ?? settings.seeds;
  console.log(
    `${mutation.name.padEnd(62)} ${seeds === null ? "NOT FOUND" : String(seeds).padStart(9)}  ${rule}`,
  );
  updateTable(settings.out, mutations.map(({ name }) => name), {
    name: mutation.name,
    in: mutation.in,
    seeds: seeds === null ? `not within ${limit}` : String(seeds),
    virtualSeconds: virtualSeconds.toFixed(0),
    rule,
    commit,
  });
}

async function main(): Promise<void> {
  const { values, positionals: args } = taskArguments(
    import.meta,
    { seeds: TEXT, seconds: TEXT, timeout: TEXT, out: TEXT, from: TEXT, jobs: TEXT },
    { maxPositionals: Infinity },
  );
  const settings: Settings = {
    seeds: countArgument("seeds", values.seeds, 60),
    seconds: numberArgument("seconds", values.seconds, 10),
    timeoutMs: 1000 * numberArgument("timeout", values.timeout, 180),
    out: values.out ?? join(root, "tests/simulator/MUTATIONS.md"),
  };
  const from = countArgument("from", values.from, 1);
  const jobs = countArgument("jobs", values.jobs, 1);
  const chosen = mutations.filter(({ name }) => args.every((word) => name.includes(word))).slice(from - 1);
  if (chosen.length === 0) refuse("these arguments select no planted bug");
  const commit = currentCommit().replace("+changes", "");
  const clean = copySources();
  // A list that does not fit the sources any more should not be found out in the middle of the night.
  const code = new PlantedCode(clean);
  for (const mutation of chosen) code.change(mutation);
  const passes = new Map<string, Promise<boolean>>();
  const left = chosen.values();
  let found = 0;
  const work = async () => {
    const hunter = new Hunter(settings, clean, passes);
    for (const mutation of left) {
      const outcome = await hunter.hunt(mutation);
      if (outcome.seeds !== null) found++;
      note(mutation, outcome, commit, settings);
    }
    hunter.end();
  };
  try {
    await Promise.all(Array.from({ length: Math.min(jobs, chosen.length) }, work));
  } finally {
    rmSync(clean, { recursive: true, force: true });
  }
  console.log(`${found} of ${chosen.length} found`);
  process.exit(found === chosen.length ? 0 : 1);
}

await main();
