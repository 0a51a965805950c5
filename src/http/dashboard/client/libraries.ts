/**
 * The libraries of the page. They are bundled separately, so that their minified code changes only when a library
 * version changes.
 */

export * from "@preact/signals";
export { diffLines } from "diff";
export * from "preact";
export * from "preact/hooks";
export { jsx, jsxs } from "preact/jsx-runtime";
export { default } from "uplot";
