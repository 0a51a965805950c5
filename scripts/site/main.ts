/**
 * `deno task site`: builds the manual as a static site in dist/site, with VitePress. TypeDoc adds the reference of the
 * libraries from their declarations. A broken link fails the build.
 *
 * `SITE_BASE` is the path under which the site is served, and `SITE_SOURCES` the URL of the repository's files.
 * The generators have their own package.json, so that they stay out of the executable and the package.
 */

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import process from "node:process";
import { catalog } from "../../src/cli/catalog.ts";
import { manualPages, manualSections } from "../../src/manual/pages.ts";
import { taskArguments } from "../arguments.ts";
import { buildPackage } from "../build/package.ts";
import { root } from "../checks/check.ts";
import { repositoryUrl } from "../repository.ts";
import { splitCliReference } from "./cli_pages.ts";

const WORK = join(root, "dist/site-sources");
const PAGES = join(WORK, "pages");
const LIBRARIES = {
  client: "src/package/client/index.d.cts",
  stream: "src/package/stream.d.cts",
};
const repository = repositoryUrl();
const { SITE_BASE: base = "/", SITE_SOURCES: sources = repository && `${repository}/blob/main` } =
  process.env;
/** The files of the repository that VitePress needs, by their path among the pages. */
const SUPPORT_FILES = {
  "public/icon.svg": "src/tools/http/dashboard/client/icon.svg",
  "diagrams": "scripts/site/diagrams",
  ".vitepress/config.js": "scripts/site/config.js.template",
  ".vitepress/markdown.ts": "src/manual/markdown.ts",
  ".vitepress/search_keywords.ts": "src/manual/search_keywords.ts",
  ".vitepress/search_ranking.ts": "src/manual/search_ranking.ts",
  ".vitepress/theme/index.js": "scripts/site/theme.js.template",
  ".vitepress/theme/style.css": "scripts/site/style.css",
};

const FRONT_PAGE = {
  layout: "home",
  hero: {
    name: "Sluice",
    text: "A Kafka-compatible message broker in a single executable",
    tagline: "No JVM and nothing to set up. From a test on your laptop to a replicated cluster.",
    actions: [
      { theme: "brand", text: "Start the tutorial", link: "/tutorial" },
      { theme: "alt", text: "Install", link: "/installation" },
      { theme: "alt", text: "Compare it", link: "/compared" },
    ],
  },
  features: [
    {
      title: "Works with Kafka clients",
      details: "Sluice implements Kafka's wire protocol and on-disk format.",
      link: "/clients",
    },
    {
      title: "Tools included",
      details: "Dashboard, schema registry, REST, job queues and stream processing.",
      link: "/concepts",
    },
    {
      title: "Tested with fault injection",
      details: "A simulator crashes clusters and corrupts their disks.",
      link: "/safety",
    },
  ],
};

const cli = splitCliReference(
  pageOf("cli"),
  (command) => catalog.commands.find(({ name }) => name === command)!.brief,
);

function run(program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd: WORK, stdio: "inherit" });
}

/**
 * Resolves the links to other files of the repository. `directory` is that of the page. Images are copied into the site.
 * Other links point at `sources`; without that address, each file becomes a page of the site.
 */
function withSourceLinks(page: string, directory: string): string {
  return page.replaceAll(/\]\((\.\.\/[^)#]+)(#[^)]*)?\)/g, (_, target: string, anchor = "") => {
    const path = posix.join(directory, target);
    const name = `file-${path.replaceAll(/\W/g, "-")}`;
    const extension = posix.extname(path).slice(1);
    if (extension === "png" || extension === "svg") {
      cpSync(join(root, path), join(PAGES, `${name}.${extension}`));
      return `](./${name}.${extension})`;
    }
    if (sources !== undefined) return `](${sources}/${path}${anchor})`;
    writePage(name, sourcePage(path), { search: false });
    return `](${name}.md${anchor})`;
  });
}

/** Shows a file of the repository as a page. Its own relative links become text. */
function sourcePage(path: string): string {
  const text = readFileSync(join(root, path), "utf8");
  if (path.endsWith(".md")) return text.replaceAll(/!?\[([^\]]+)\]\((?!http)[^)]+\)/g, "$1");
  return `# ${path}\n\n~~~${posix.extname(path).slice(1)}\n${text}~~~`;
}

/** Replaces each text diagram that follows `<!-- diagram NAME: DESCRIPTION -->` with diagrams/NAME.svg. */
function withDiagrams(page: string): string {
  return page.replaceAll(/<!-- diagram (\w+): (.*) -->\s+```text[^]*?```/g, "![$2](./diagrams/$1.svg)");
}

/** The terminal session comes from the README, whose commands a test runs. */
function frontPage(): string {
  const [session] = /```console[^]*?```/.exec(readFileSync(join(root, "README.md"), "utf8"))!;
  const page = readFileSync(join(root, "scripts/site/front_page.md"), "utf8");
  return withSourceLinks(
    page.replace("<!-- the terminal session of the README -->", () => session),
    "scripts/site",
  );
}

function pageOf(name: string): string {
  return readFileSync(join(root, `src/manual/${name}.md`), "utf8");
}

/** `v-pre` keeps Vue from evaluating `{{ }}`. It would also keep Vite from bundling images, so their pages omit it. */
function writePage(name: string, text: string, frontMatter: object = {}): void {
  const body = /^!\[/m.test(text) ? text : `::: v-pre\n\n${text}\n\n:::`;
  writeFileSync(join(PAGES, `${name}.md`), `---\n${JSON.stringify(frontMatter)}\n---\n\n${body}\n`);
}

function writeReference(name: string, declarations: string): void {
  const compilerOptions = {
    module: "nodenext",
    target: "esnext",
    skipLibCheck: true,
    types: [],
  };
  writeFileSync(
    join(WORK, "tsconfig.json"),
    JSON.stringify({ compilerOptions, files: [join(root, declarations)] }),
  );
  const options = {
    entryPoints: [join(root, declarations)],
    name: `sluice/${name}`,
    out: name,
    readme: "none",
    plugin: ["typedoc-plugin-markdown"],
    router: "module",
    entryFileName: "index",
    hidePageHeader: true,
    disableSources: true,
    excludeExternals: true,
    skipErrorChecking: true,
    sanitizeComments: true,
    validation: false,
    useCodeBlocks: true,
    parametersFormat: "table",
    interfacePropertiesFormat: "table",
    typeDeclarationFormat: "table",
    groupOrder: ["Functions", "Classes", "Interfaces", "*"],
    tableColumnSettings: {
      hideModifiers: true,
      hideInherited: true,
      hideOverrides: true,
      hideSources: true,
    },
  };
  writeFileSync(join(WORK, "typedoc.json"), JSON.stringify(options));
  run("npx", "--no-install", "typedoc");
  writePage(
    `sluice-${name}`,
    readFileSync(join(WORK, name, "index.md"), "utf8"),
  );
}

function siteConfig() {
  const sidebar = manualSections.map(({ title, pages }) => ({
    text: title,
    items: pages.map(({ name }) => ({
      text: /^# (.*)/m.exec(pageOf(name))![1]!,
      link: `/${name}`,
      ...name === "cli" && {
        collapsed: true,
        items: cli.pages.map(({ name, title }) => ({ text: title, link: `/${name}` })),
      },
    })),
  }));
  const nav = sidebar.map(({ text, items }) => ({
    text,
    link: items[0]!.link,
  }));
  sidebar.at(-1)!.items.unshift(
    ...Object.keys(LIBRARIES).map((name) => ({
      text: `sluice/${name}`,
      link: `/sluice-${name}`,
    })),
  );
  return {
    title: "Sluice",
    description: FRONT_PAGE.hero.text,
    base,
    outDir: join(root, "dist/site"),
    head: [["link", { rel: "icon", href: `${base}icon.svg` }]],
    // The pages link to the reader's own broker.
    ignoreDeadLinks: "localhostLinks",
    themeConfig: {
      logo: "/icon.svg",
      nav,
      sidebar,
      outline: [2, 3],
    },
  };
}

taskArguments(import.meta, {});
await buildPackage();
rmSync(PAGES, { recursive: true, force: true });
mkdirSync(join(PAGES, ".vitepress"), { recursive: true });
for (const name of ["package.json", "package-lock.json"]) {
  cpSync(join(root, "scripts/site/generators", name), join(WORK, name));
}
run("npm", "ci", "--prefer-offline", "--no-audit", "--no-fund");
for (const [target, source] of Object.entries(SUPPORT_FILES)) {
  cpSync(join(root, source), join(PAGES, target), { recursive: true });
}
writePage("index", frontPage(), { ...FRONT_PAGE, search: false });
for (const { name } of manualPages) {
  const page = name === "cli" ? cli.overview : pageOf(name);
  writePage(name, withDiagrams(withSourceLinks(page, "src/manual")), { pageClass: `page-${name}` });
}
for (const { name, text } of cli.pages) writePage(name, text);
for (const [name, declarations] of Object.entries(LIBRARIES)) {
  writeReference(name, declarations);
}
writeFileSync(join(PAGES, ".vitepress/site.json"), JSON.stringify(siteConfig()));
run("npx", "--no-install", "vitepress", "build", "pages");
