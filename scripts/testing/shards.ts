/** Divides the test files into lots. The files of a lot share one process, which loads the sources once. */

/** Test files that run together, and the name that a report gives them. */
export interface Lot {
  readonly name: string;
  readonly files: readonly string[];
}

/** Lots that keep a processor busy, and lots that mostly wait, for other processes and for time to pass. */
export interface Lots<T> {
  readonly busy: T[];
  readonly waiting: T[];
}

/** Fuzzers of a running broker wait for it. */
const BUSY = /^tests\/(fuzz|golden|scenarios|transcripts|unit)\/(?!broker_test|request_limits_test)/;

/** Integration tests whose files are short, and leave nothing behind in their process. */
const SHORT = /^tests\/integration\/protocol\//;

/** It compares the classes of values, and fails after other tests of streams have run in its process. */
const ALONE = "tests/unit/stream/test_stream_test.ts";

/** One lot of scenarios would still run when all others are done. */
const SCENARIO_LOTS = 3;

function lotOf(path: string, index: number): string {
  if (path.startsWith("tests/scenarios/")) return `tests/scenarios (part ${index % SCENARIO_LOTS + 1})`;
  if (path === ALONE || !BUSY.test(path) && !SHORT.test(path)) return path;
  return /^tests\/(unit\/|integration\/)?\w+/.exec(path)![0];
}

/** Returns the lots of some test files. Those that take longest come first. */
export function lotsOf(paths: readonly string[]): Lots<Lot> {
  const lots = Array.from(Map.groupBy(paths, lotOf), ([name, files]) => ({ name, files }));
  const rank = ({ name, files }: Lot) => files.length > 1 ? 0 : name.startsWith("tests/interop/") ? 1 : 2;
  const isBusy = ({ files }: Lot) => BUSY.test(files[0]!);
  return {
    busy: lots.filter(isBusy),
    waiting: lots.filter((lot) => !isBusy(lot)).sort((one, other) => rank(one) - rank(other)),
  };
}

/** Returns the arguments with which `deno test` runs a lot. */
export function argumentsOf({ files }: Lot): readonly string[] {
  return files.length === 1 ? files : ["tests/harness/together.ts", "--", ...files];
}
