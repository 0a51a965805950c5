/** The wheel and its pytest plugin, installed in a new virtual environment outside the checkout. */

import assert from "node:assert/strict";
import { buildWheel } from "../../../scripts/build/wheel.ts";
import { root } from "../../../scripts/checks/check.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { PYTHON_TOOLS } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { run } from "../install/place.ts";
import { EXAMPLE_COUNT, projectOf, REPEATS, sluiceExecutable } from "./examples.ts";

const TOOLS = Deno.env.get("SLUICE_PYTHON_TOOLS");
const PLUGIN_TESTS = `${root}tests/interop/test_kits/plugin_tests`;

/** Returns the `bin` directory of a new virtual environment with the wheel. */
async function install(): Promise<string> {
  const place = { cwd: temporaryDirectory(), env: {} };
  await buildWheel(sluiceExecutable(), place.cwd);
  await run([`${TOOLS}/bin/python`, "-m", "venv", "venv"], place);
  const bin = `${place.cwd}/venv/bin`;
  const pip = [`${bin}/pip`, "install", "--no-index", "--no-compile", "--find-links"] as const;
  await run([...pip, ".", "sluice-broker"], place);
  await run([...pip, `${TOOLS}/wheels`, "pytest", "pytest-xdist", "confluent-kafka"], place);
  return bin;
}

/** Returns a new project with the plugin's own tests. */
function pluginProject(): string {
  const cwd = temporaryDirectory();
  for (const { name, isFile } of Deno.readDirSync(PLUGIN_TESTS)) {
    if (isFile) Deno.copyFileSync(`${PLUGIN_TESTS}/${name}`, `${cwd}/${name}`);
  }
  return cwd;
}

requires(PYTHON_TOOLS).test("the Python sources pass ruff and mypy", async () => {
  const place = { cwd: `${root}scripts/python`, env: { MYPYPATH: "." } };
  const sources = ["--config", "pyproject.toml", ".", PLUGIN_TESTS];
  await run([`${TOOLS}/bin/ruff`, "check", "--no-cache", ...sources], place);
  await run([`${TOOLS}/bin/ruff`, "format", "--no-cache", "--diff", ...sources], place);
  await run([`${TOOLS}/bin/mypy`, "--cache-dir=/dev/null", ".", PLUGIN_TESTS], place);
});

requires(PYTHON_TOOLS).test(
  "the installed Python wheel provides a working sluice command and pytest plugin",
  async (t) => {
    const bin = await install();

    await t.step("the installed wheel provides a sluice command that prints its version", async () => {
      assert.match(await run([`${bin}/sluice`, "--version"], { cwd: bin, env: {} }), /^sluice /);
    });

    await t.step("the sluice_broker package starts a broker after pip install --target", async () => {
      const place = { cwd: temporaryDirectory(), env: { PYTHONPATH: "a/b/packages" } };
      const source = ["--no-index", "--no-compile", "--find-links", `${bin}/../..`];
      await run(
        [`${bin}/pip`, "install", ...source, "--target", place.env.PYTHONPATH, "sluice-broker"],
        place,
      );
      await run([`${bin}/python`, "-c", "import sluice_broker; sluice_broker.Broker().stop()"], place);
    });

    await t.step(
      "the manual's pytest examples for confluent-kafka pass with the installed wheel",
      async () => {
        const files = Array.from({ length: REPEATS }, () => "test_orders.py");
        const place = { cwd: projectOf("pytest"), env: {} };
        const report = await run([`${bin}/pytest`, "--keep-duplicates", ...files], place);
        assert.match(report, new RegExp(`= ${EXAMPLE_COUNT * REPEATS} passed in `));
      },
    );

    await t.step("the report of a failed test has the broker's log lines of that test only", async () => {
      const { stdout } = await new Deno.Command(`${bin}/pytest`, {
        args: ["test_failure.py"],
        cwd: pluginProject(),
      }).output();
      const report = new TextDecoder().decode(stdout);
      assert.match(report, /Sluice log[^]*added a fault rule.*of-second/);
      assert.doesNotMatch(report, /of-first/);
    });

    await t.step("the README's pytest example passes with the installed wheel", async () => {
      const place = { cwd: projectOf("../../README"), env: {} };
      assert.match(await run([`${bin}/pytest`, "test_readme.py"], place), /= 1 passed in /);
    });

    await t.step(
      "the wheel's pytest plugin passes its tests under pytest-xdist, and leaves no data directory behind",
      async () => {
        // The plugin must not follow the settings of a developer's shell.
        const env = { TMPDIR: temporaryDirectory(), SLUICE_CONTEXT: "production", KAFKA_NUM_PARTITIONS: "7" };
        const place = { cwd: pluginProject(), env };
        assert.match(await run([`${bin}/pytest`, "-n", "2", "test_plugin.py"], place), /= \d+ passed in /);
        assert.deepEqual(dataIn(env.TMPDIR), []);
      },
    );

    await t.step(
      "the wheel's pytest plugin leaves no broker process or data directory behind when pytest is killed",
      async () => {
        const env = { TMPDIR: temporaryDirectory() };
        const cwd = pluginProject();
        const { signal } = await new Deno.Command(`${bin}/pytest`, { args: ["test_killed.py"], cwd, env })
          .output();
        assert.equal(signal, "SIGKILL");
        const ids = Deno.readTextFileSync(`${cwd}/pids`).split(" ");
        assert.equal(ids.length, 4, "the parent process and three nodes");
        await becomes(() => ids.some(isRunning), false);
        assert.deepEqual(dataIn(env.TMPDIR), []);
      },
    );
  },
);

function dataIn(directory: string): string[] {
  return Array.from(Deno.readDirSync(directory), ({ name }) => name).filter((name) =>
    name.startsWith("sluice")
  );
}

/** A process that has exited but was not reaped has no command line. */
function isRunning(pid: string): boolean {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/cmdline`) !== "";
  } catch {
    return false;
  }
}
