/** The types of everything, checked by TypeScript's native compiler: it finds what `deno check` finds, six times as fast. */

import config from "../../deno.json" with { type: "json" };
import { type Check, type Outcome, root, runProgram } from "./check.ts";

const COMPILER = "npm:typescript@7.1.2/tsc";

/** Holds the compiler and its last results, so that the next run checks only what a change affects. */
const FOLDER = `${root}dist/types`;

/** What Deno takes without a declaration. */
const UNTYPED = `
declare module "kafkajs/src/*";
declare module "*.jsonl" {
  const text: string;
  export default text;
}
`;

/** What the compiler is told: the options of deno.json, with Deno's own declarations instead of its names for them. */
function settings(declarations: readonly string[]) {
  return {
    compilerOptions: {
      ...config.compilerOptions,
      lib: ["esnext"],
      target: "esnext",
      module: "esnext",
      moduleResolution: "bundler",
      moduleDetection: "force",
      allowImportingTsExtensions: true,
      resolveJsonModule: true,
      jsx: "react-jsx",
      jsxImportSource: "preact",
      types: ["node"],
      typeRoots: [`${root}node_modules/@types`],
      skipLibCheck: true,
      noEmit: true,
      incremental: true,
    },
    files: [...declarations, `${root}main.ts`],
    include: ["src", "scripts", "tests"].map((folder) => `${root}${folder}/**/*`),
  };
}

async function run(): Promise<Outcome> {
  Deno.mkdirSync(FOLDER, { recursive: true });
  const files = { deno: `${FOLDER}/deno.d.ts`, untyped: `${FOLDER}/untyped.d.ts` };
  Deno.writeFileSync(files.deno, new Deno.Command(Deno.execPath(), { args: ["types"] }).outputSync().stdout);
  Deno.writeTextFileSync(files.untyped, UNTYPED);
  Deno.writeTextFileSync(`${FOLDER}/tsconfig.json`, JSON.stringify(settings(Object.values(files))));
  // The compiler is installed there, so that it does not become a package of the project.
  Deno.writeTextFileSync(`${FOLDER}/deno.json`, JSON.stringify({ nodeModulesDir: "auto", lock: false }));
  const compiler = ["run", "-A", "--quiet", "--config", `${FOLDER}/deno.json`, COMPILER];
  const { success, output } = await runProgram(Deno.execPath(), [
    ...compiler,
    "--pretty",
    "false",
    "-p",
    FOLDER,
  ]);
  return { problems: success ? [] : output.split("\n").map((message) => ({ message })) };
}

export const typeCheck: Check = {
  name: "types",
  hint: "`deno check FILE` shows the same for one file.",
  run,
};
