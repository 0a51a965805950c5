/** Declares that importing a Markdown page yields its text. */
declare module "*.md" {
  const text: string;
  export default text;
}
