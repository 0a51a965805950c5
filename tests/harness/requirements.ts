/** The requirements that several tests have, and the functions that define others. See requires.ts. */

import { existsSync } from "node:fs";
import { runs } from "../../scripts/runtimes.ts";
import type { Requirement } from "./requires.ts";

type Probe = readonly [string, ...string[]];

/** A program that is present if the `probe` command succeeds. */
function program(name: string, remedy: string, probe: Probe): Requirement {
  let isMet: boolean | undefined;
  return { name, remedy, isMet: () => isMet ??= runs(probe[0], probe.slice(1)) };
}

/** A program that a Debian package installs. */
export function debianPackage(name: string, probe: Probe = [name, "--version"]): Requirement {
  return program(name, `apt-get install ${name}`, probe);
}

/** A compiler or build tool, of which Debian's release is too old. */
function toolchain(name: string, probe: Probe): Requirement {
  return program(name, "install it, and put it on the PATH", probe);
}

/** A module of Debian's Python, which may not be the first Python on the PATH. */
export function pythonModule(module: string): Requirement {
  return debianPackage(`python3-${module.replaceAll("_", "-")}`, [
    "/usr/bin/python3",
    "-c",
    `import ${module}`,
  ]);
}

/** Java libraries. `classPath` is null if Maven could not resolve them. */
export function javaLibraries(name: string, classPath: string | null): Requirement {
  return {
    name,
    remedy: "install JDK 25 and Maven 3.10, and let Maven reach its repository",
    isMet: () => classPath !== null,
  };
}

/** A file or directory whose path is in an environment variable. */
function installedAt(variable: string, name: string): Requirement {
  return {
    name,
    remedy: `use .ci/run, which installs it, or set ${variable} to its path`,
    isMet: () => existsSync(Deno.env.get(variable) ?? ""),
  };
}

export const KCAT = debianPackage("kcat", ["kcat", "-V"]);
export const GO = toolchain("Go 1.27", ["go", "version"]);
export const JDK = toolchain("JDK 25", ["javac", "--version"]);
export const MAVEN = toolchain("Maven 3.10", ["mvn", "--version"]);
export const DEBIAN_LIBRDKAFKA = pythonModule("confluent_kafka");
export const NEWEST_LIBRDKAFKA = installedAt("SLUICE_PYTHON", "a Python with the newest confluent-kafka");
export const PYTHON_TOOLS = installedAt(
  "SLUICE_PYTHON_TOOLS",
  "a virtual environment with ruff, mypy and pytest",
);
export const OLD_LIBRDKAFKA = installedAt(
  "SLUICE_OLD_LIBRDKAFKA",
  "a directory of old confluent-kafka releases",
);
export const REGISTRY_CLIENTS = installedAt(
  "SLUICE_REGISTRY_CLIENTS",
  "a directory of schema registry clients",
);
export const FRANZ_GO = installedAt("SLUICE_GO_CLIENT", "the franz-go test client");
export const KFAKE = installedAt("SLUICE_KFAKE", "the kfake broker of franz-go");
export const S3_SERVER = installedAt("SLUICE_S3_SERVER", "versitygw");
export const SEAWEEDFS = installedAt("SLUICE_SEAWEEDFS", "SeaweedFS");
export const HELM = installedAt("SLUICE_HELM", "Helm");
