/**
 * `deno test tests/harness/together.ts -- FILE...` runs test files as one module. Deno loads the sources again for each
 * file and compiles them again to machine code, which takes longer than most files' tests.
 *
 * Deno would apply the hooks of a file to all tests of the module. Here `beforeAll` runs before the file's first test,
 * and `afterAll` before the next file with hooks begins.
 *
 * If `TEST_TIMES_FILE` names a file, the seconds that each test file took are written there as JSON.
 */

import { pathToFileURL } from "node:url";

type Hook = () => void | Promise<void>;

interface Hooks {
  readonly beforeAll: Hook[];
  readonly afterAll: Hook[];
}

const { test } = Deno;
let current: { readonly hooks: Hooks; readonly ready: Promise<void> } | undefined;

async function leave(): Promise<void> {
  const hooks = current?.hooks.afterAll ?? [];
  current = undefined;
  for (const hook of hooks.toReversed()) await hook();
}

function enter(hooks: Hooks): Promise<void> {
  const setUp = async () => {
    await leave();
    for (const hook of hooks.beforeAll) await hook();
  };
  if (current?.hooks !== hooks) current = { hooks, ready: setUp() };
  return current.ready;
}

const seconds: Record<string, number> = {};

/** Runs a test of a file between the file's hooks, and adds its duration to that of the file. */
async function runTest(path: string, hooks: Hooks, body: () => unknown): Promise<void> {
  const startMs = performance.now();
  try {
    if (hooks.beforeAll.length + hooks.afterAll.length > 0) await enter(hooks);
    await body();
  } catch (error) {
    // Deno reports this module as the location of every test.
    console.log(`failed in ${path}`);
    throw error;
  } finally {
    seconds[path]! += (performance.now() - startMs) / 1000;
  }
}

/** Returns an argument of `Deno.test` whose test, if it has one, runs through {@link runTest}. */
function wrapped(path: string, hooks: Hooks, argument: unknown): unknown {
  if (typeof argument === "function") return (t: unknown) => runTest(path, hooks, () => argument(t));
  const hasTest = typeof argument === "object" && argument !== null && "fn" in argument;
  return hasTest ? { ...argument, fn: wrapped(path, hooks, argument.fn) } : argument;
}

const timesFile = Deno.env.get("TEST_TIMES_FILE");
// A test may start this module too.
Deno.env.delete("TEST_TIMES_FILE");
if (timesFile !== undefined) test.afterAll(() => Deno.writeTextFileSync(timesFile, JSON.stringify(seconds)));
test.afterAll(leave);
for (const path of Deno.args) {
  seconds[path] = 0;
  const hooks: Hooks = { beforeAll: [], afterAll: [] };
  const scoped = new Proxy(test, {
    apply: (test, _, args) => Reflect.apply(test, Deno, args.map((one) => wrapped(path, hooks, one))),
  });
  const collect = (list: Hook[]) => (hook: Hook) => void list.push(hook);
  const refuse = () => {
    throw new Error(`${path} shares its process with other files, so it cannot have a hook for each test`);
  };
  Object.assign(test, { beforeAll: collect(hooks.beforeAll), afterAll: collect(hooks.afterAll) });
  Object.assign(test, { beforeEach: refuse, afterEach: refuse });
  Object.assign(Deno, { test: scoped });
  await import(pathToFileURL(path).href);
  Object.assign(Deno, { test });
}
