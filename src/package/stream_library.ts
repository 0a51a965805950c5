/** The package's entry point `sluice/stream`. */

export * from "../stream/index.ts";
