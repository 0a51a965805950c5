/** The library that draws charts. It is a file of its own, which only pages with a chart load. */

export { default } from "uplot";
