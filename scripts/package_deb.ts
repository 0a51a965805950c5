/**
 * `deno task package-deb`: puts dist/sluice into a Debian package with a systemd service, a user and a directory of its
 * own. Needs dpkg-deb.
 */

import { VERSION } from "../src/common/core/version.ts";
import { manualPages } from "../src/manual/pages.ts";
import { taskArguments } from "./arguments.ts";
import { root, runProgram } from "./checks/check.ts";

const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: "amd64", aarch64: "arm64" };

const SETTINGS = `# The settings of this node, by Kafka's names: sluice help configs
log.dirs=/var/lib/sluice
listeners=PLAINTEXT://127.0.0.1:9092
`;

const control = (architecture: string, runtime: string) => `Package: sluice
Version: ${VERSION}
Architecture: ${architecture}
Maintainer: The Sluice authors <sluice@localhost>
Section: net
Priority: optional
Depends: adduser, init-system-helpers, libc6
Description: Kafka-compatible message broker and its tools
 One program that serves Apache Kafka's protocol, and the commands to produce,
 consume and look after it. Its runtime is ${runtime}.
`;

/** Writes a file of the package, and the directories above it. */
function put(stage: string, path: string, content: string | Uint8Array, mode = 0o644): void {
  Deno.mkdirSync(`${stage}/${path.slice(0, path.lastIndexOf("/"))}`, { recursive: true });
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  Deno.writeFileSync(`${stage}/${path}`, bytes, { mode });
  Deno.chmodSync(`${stage}/${path}`, mode);
}

/** An executable, with Debian's name for its processor and the name and version of its runtime. */
export interface Packaged {
  readonly executable: string;
  readonly architecture: string;
  readonly runtime: string;
}

/** Builds the package in `folder`, and returns its path. */
export async function buildDeb(
  { executable, architecture, runtime }: Packaged,
  folder: string,
): Promise<string> {
  const stage = Deno.makeTempDirSync({ prefix: "sluice-deb-" });
  Deno.chmodSync(stage, 0o755);
  try {
    put(stage, "DEBIAN/control", control(architecture, runtime));
    put(stage, "DEBIAN/conffiles", "/etc/sluice/server.properties\n");
    for (const script of ["postinst", "prerm", "postrm"]) {
      put(stage, `DEBIAN/${script}`, Deno.readFileSync(`${root}scripts/deploy/debian/${script}`), 0o755);
    }
    put(stage, "etc/sluice/server.properties", SETTINGS);
    put(stage, "usr/bin/sluice", Deno.readFileSync(executable), 0o755);
    put(
      stage,
      "usr/lib/systemd/system/sluice.service",
      Deno.readFileSync(`${root}scripts/deploy/sluice.service`),
    );
    for (const { name } of manualPages) {
      put(stage, `usr/share/doc/sluice/${name}.md`, Deno.readFileSync(`${root}src/manual/${name}.md`));
    }
    // Where the service and older settings say that the documentation is.
    put(stage, "usr/share/doc/sluice/README.md", Deno.readFileSync(`${root}src/manual/running.md`));
    put(stage, "usr/share/doc/sluice/copyright", Deno.readFileSync(`${root}LICENSE`));
    const completions = {
      "sluice.bash": "bash-completion/completions/sluice",
      "_sluice": "zsh/vendor-completions/_sluice",
      "sluice.fish": "fish/vendor_completions.d/sluice.fish",
    };
    for (const [name, path] of Object.entries(completions)) {
      put(stage, `usr/share/${path}`, Deno.readFileSync(`${root}completions/${name}`));
    }
    const file = `${folder}/sluice_${VERSION}_${architecture}.deb`;
    const { success, output } = await runProgram("dpkg-deb", [
      "--root-owner-group",
      "-Zgzip",
      "-z6",
      "--build",
      stage,
      file,
    ]);
    if (!success) throw new Error(`dpkg-deb has failed: ${output}`);
    return file;
  } finally {
    Deno.removeSync(stage, { recursive: true });
  }
}

if (import.meta.main) {
  taskArguments(import.meta, {});
  const executable = `${root}dist/sluice`;
  const { output: version } = await runProgram(executable, ["--version", "--verbose"]);
  const runtime = /^runtime: (\S+ \S+)/m.exec(version)?.[1];
  if (runtime === undefined) throw new Error(`dist/sluice does not name its runtime: ${version}`);
  const architecture = ARCHITECTURES[Deno.build.arch] ?? Deno.build.arch;
  console.log(await buildDeb({ executable, architecture, runtime }, `${root}dist`));
}
