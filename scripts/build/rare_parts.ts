/**
 * Keeps large libraries that few programs need out of users' bundles. The built client loads them by a path that
 * bundlers do not follow. A bundled program that needs one gets an error which says what to do.
 */

import type { Plugin } from "rolldown";

const RARE_PARTS = [
  { module: /[/\\]pkcs12\.ts$/, name: "PKCS#12 key stores", instead: "use PEM" },
  {
    module: /[/\\]@(aws-sdk|smithy)[/\\]/,
    name: "AWS credentials of a profile, a role, a container or an instance",
    instead: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  },
  // Every platform refers to these two, but a client uses neither.
  { module: /[/\\]http1_server\.ts$/, name: "HTTP requests", instead: "use a broker" },
  { module: /[/\\]sqlite\.ts$/, name: "the state of a stream application", instead: "use sluice/stream" },
];

function hiddenImport(fileName: string, { name, instead }: typeof RARE_PARTS[number]): string {
  const problem =
    `a bundle of sluice/client cannot read ${name}; ${instead}, or keep the package out of the bundle`;
  return `import(/* webpackIgnore: true */ /* @vite-ignore */ decodeURI("./${fileName}"))` +
    `.catch((cause) => { throw new Error(${JSON.stringify(problem)}, { cause }); })`;
}

export const rareParts: Plugin = {
  name: "rare parts",
  // This parser only adds a line and a column to an error, whose message on Node.js has the position anyway.
  load: (id) => /[/\\]json_syntax\.ts$/.test(id) ? 'export const placeOfError = () => "";' : null,
  generateBundle(_, files) {
    const chunks = Object.values(files).filter((file) => file.type === "chunk");
    for (const { fileName, facadeModuleId, isDynamicEntry } of chunks) {
      const part = RARE_PARTS.find(({ module }) => module.test(facadeModuleId ?? ""));
      if (part === undefined || !isDynamicEntry) continue;
      for (const chunk of chunks) {
        chunk.code = chunk.code.replaceAll(`import("./${fileName}")`, hiddenImport(fileName, part));
      }
    }
  },
};
