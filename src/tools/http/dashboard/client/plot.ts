/** The code that draws charts and lays out the flow. It is a file of its own, which only their pages load. */

export { default } from "uplot";
export { flowLayout } from "./flow/flow_layout.ts";
