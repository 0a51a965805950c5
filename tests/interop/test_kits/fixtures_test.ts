/** The manual's fixtures for Go and Java. */

import assert from "node:assert/strict";
import { dirname } from "node:path";
import { root } from "../../../scripts/checks/check.ts";
import { mavenClassPath, smallJvm } from "../../../scripts/testing/java.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { GO, JDK, MAVEN } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { type Place, run } from "../install/place.ts";
import { projectOf, REPEATS, sluiceExecutable } from "./examples.ts";

const SPRING = `${root}tests/interop/test_kits/spring`;

function newPlace(): Place {
  const env = {
    PATH: `${dirname(sluiceExecutable())}:${Deno.env.get("PATH")}`,
    TMPDIR: temporaryDirectory(),
  };
  return { cwd: projectOf("test-fixtures"), env };
}

const hasData = ({ env }: Place) =>
  [...Deno.readDirSync(env["TMPDIR"]!)].some(({ name }) => name.startsWith("sluice"));

requires(GO).test(
  "the manual's test fixture for Go starts a broker, and leaves no data directory behind",
  async () => {
    const place = newPlace();
    await run(["go", "test", "sluice_test.go"], place);
    assert.equal(hasData(place), false);
  },
);

requires(JDK, MAVEN).test(
  "a Spring Kafka suite with one context passes with the manual's fixture, which leaves no data behind",
  async () => {
    const place = newPlace();
    const libraries = await mavenClassPath(`${SPRING}/pom.xml`);
    assert(libraries !== null, "Maven cannot resolve Spring Boot");
    await run(["javac", "-cp", libraries, "-d", ".", "Sluice.java", `${SPRING}/OrdersTest.java`], place);
    const junit = [...smallJvm(`.:${libraries}`), "org.junit.platform.console.ConsoleLauncher", "execute"];
    for (let seed = 1; seed <= REPEATS; seed++) {
      const order = `--config=junit.jupiter.execution.order.random.seed=${seed}`;
      assert.match(
        await run(["java", ...junit, order, "--select-class=OrdersTest"], place),
        / 8 tests successful/,
      );
    }
    await becomes(() => hasData(place), false);
  },
);
