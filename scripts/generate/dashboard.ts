/**
 * Bundles the dashboard's browser program (src/http/dashboard/client) with the libraries it uses and embeds the
 * result as text in src/http/dashboard/bundle.ts.
 *
 *   deno run -A scripts/generate/dashboard.ts            writes the file
 *   deno run -A scripts/generate/dashboard.ts --check    fails when the file is not what this script would write
 *   deno run -A scripts/generate/dashboard.ts --out DIR  writes the bundle as files, to look at
 */

import { bunCommand } from "../runtimes.ts";
import { root, runProgram } from "../checks/check.ts";
import { writeOrCheck } from "./generated_files.ts";

const client = `${root}src/http/dashboard/client`;
const target = "src/http/dashboard/bundle.ts";

const LIBRARIES = ["preact", "@preact/signals", "uplot", "diff"];

async function bundled(entry: string, options: readonly string[] = []): Promise<string> {
  const into = Deno.makeTempDirSync({ prefix: "sluice-dashboard-" });
  try {
    const [command, ...first] = bunCommand();
    const { success, output } = await runProgram(command, [
      ...first,
      ...["build", `${client}/${entry}`, "--target=browser", "--outdir", into, ...options],
      ...[
        "--jsx-runtime",
        "automatic",
        "--jsx-import-source",
        "preact",
        "--define",
        'process.env.NODE_ENV="production"',
      ],
    ]);
    if (!success) throw new Error(output);
    // Comments name the source files by paths that differ between machines.
    return Deno.readTextFileSync(`${into}/${entry.replace(/\.tsx?$/, ".js")}`)
      .replaceAll(/^(\/\/ \S+\.\w+|\/\* \S+\.css \*\/)\n/gm, "");
  } finally {
    Deno.removeSync(into, { recursive: true });
  }
}

/**
 * Imports the libraries from their bundle. Bun numbers the names of each file's imports (`jsx17`), so a new file would
 * change most lines; the frequent ones, which no local name hides, lose their numbers.
 */
function withLibraries(app: string): string {
  const imports = new Set<string>();
  const code = app.replaceAll(/\b(jsxs?|Fragment|use[A-Z][a-zA-Z]+)\d+\b/g, "$1")
    .replaceAll(/^import (?:\{ (.*) \}|(\w+)) from "[^"]+";\n/gm, (_, names?: string, whole?: string) => {
      for (const name of names?.split(", ") ?? [`default as ${whole}`]) {
        imports.add(name.replace(/^(\w+) as \1$/, "$1"));
      }
      return "";
    });
  return `import {\n${
    [...imports].sort().map((name) => `  ${name},\n`).join("")
  }} from "./libraries.js";\n${code}`;
}

/** The files of the bundle. Our own code is not minified, so that a change of the client changes the same few lines. */
async function build(): Promise<Map<string, string>> {
  const app = await bundled("app.tsx", LIBRARIES.flatMap((name) => ["--external", name]));
  return new Map([
    ["libraries.js", await bundled("libraries.ts", ["--production"])],
    ["app.js", withLibraries(app)],
    ["app.css", await bundled("app.css")],
    ["icon.svg", Deno.readTextFileSync(`${client}/icon.svg`).trim()],
    ["index.html", Deno.readTextFileSync(`${client}/index.html`)],
  ]);
}

function moduleOf(files: ReadonlyMap<string, string>): string {
  const entries = [...files].map(([name, text]) =>
    `  "${name}": \`${text.replaceAll(/[\\`]|\$\{/g, "\\$&")}\`,`
  );
  return `// deno-fmt-ignore-file
// deno-lint-ignore-file
/**
 * The dashboard's files by name, each before those that refer to it.
 * Written by scripts/generate/dashboard.ts from src/http/dashboard/client; do not edit.
 */

export const bundle: Readonly<Record<string, string>> = {
${entries.join("\n")}
};
`;
}

const files = await build();
const out = Deno.args.indexOf("--out");
if (out < 0) {
  writeOrCheck(new Map([[target, moduleOf(files)]]));
} else {
  const directory = Deno.args[out + 1] ?? ".";
  for (const [name, text] of files) Deno.writeTextFileSync(`${directory}/${name}`, text);
}
