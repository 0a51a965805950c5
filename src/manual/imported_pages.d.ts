/** Declares that importing a Markdown page yields its text. */
declare module "*.md" {
  const text: string;
  export default text;
}

/** The same holds for the completion scripts. */
declare module "*.bash" {
  export { default } from "*.md";
}
declare module "*/_sluice" {
  export { default } from "*.md";
}
declare module "*.fish" {
  export { default } from "*.md";
}
declare module "*.ps1" {
  export { default } from "*.md";
}
