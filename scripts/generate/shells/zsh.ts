/** Generates the completion script for zsh. It works both as a file in $fpath and when sourced. */

import {
  CONFIG_LISTS,
  CONNECTION_OPTIONS,
  groupsOf,
  LEADING_OPTIONS,
  type LeafPath,
  leavesOf,
  type Values,
  type WordGroup,
  type WordOption,
  type WordTree,
} from "./tree.ts";

export function zshScript(tree: WordTree): string {
  const groups = groupsOf(tree).map((
    group,
  ) => `  if ((CURRENT == 3)) && [[ $words[2] == ${group.name} ]]; then
${commandList(group)}
    return
  fi`);
  const configs = Object.entries(CONFIG_LISTS).map(([of, all]) =>
    `_sluice_${of}_configs() { compadd -S '' ${all.join(" ")} }`
  );
  return `#compdef sluice
# Completions of sluice for zsh. Written by "sluice completions zsh".

${configs.join("\n")}

# The names of all topics, groups and the like.
_sluice_names() {
  local -a names connection
  if [[ $argv[-1] == context ]]; then
    names=(\${(f)"$($program context list 2>/dev/null | cut -f2)"})
    compadd -a names
    return
  fi
  local at name value verb=list
  [[ $argv[-1] == mirror ]] && verb=status
  for ((at = 1; at <= $#all; at++)); do
    name=\${(Q)all[at]} value=\${(Q)all[at + 1]}
    case $name in
      --*=*) value=\${name#*=} name=\${name%%=*} ;;
      -b?*) value=\${name#-b} name=-b ;;
    esac
    [[ "$name $value" == "--config "*=* || ($name == --registry && $argv[-1] != schema) ]] && continue
    [[ $value == "~/"* ]] && value=$HOME$value[2,-1]
    case $name in
      ${CONNECTION_OPTIONS.join(" | ")}) connection+=("$name" "$value") ;;
    esac
  done
  names=(\${(f)"$($program $argv[-1] $verb --timeout 500ms "$connection[@]" </dev/null 2>/dev/null | cut -f1 | uniq)"})
  compadd -a names
}

_sluice() {
  local -a commands all=("$words[@]")
  local program=\${(Q)words[1]}
  [[ $program == */* ]] || program=sluice
  [[ $program == "~/"* ]] && program=$HOME$program[2,-1]
  # Skips the connection options before the command. At the value of one, completes a command that has them all.
  while ((CURRENT > 2)); do
    case $words[2] in
      --*=* | -b?*) words[2]=(); ((CURRENT -= 1)) ;;
      ${LEADING_OPTIONS.join(" | ")})
        if ((CURRENT > 3)); then words[2,3]=(); ((CURRENT -= 2)); else words[1]=(sluice topic list); ((CURRENT += 2)); fi ;;
      *) break ;;
    esac
  done
  if ((CURRENT == 2)); then
    [[ $PREFIX == -* ]] && compadd -- --help --version ${LEADING_OPTIONS.join(" ")}
${commandList(tree)}
    return
  fi
${groups.join("\n")}
  case "$words[2] $words[3]" in
${leavesOf(tree).map(leafCase).join("\n")}
  esac
}

if [[ $funcstack[1] == _sluice ]]; then _sluice "$@"; else compdef _sluice sluice; fi
`;
}

function commandList({ commands }: WordGroup): string {
  const lines = commands.map(({ name, brief }) =>
    `      ${quoted(`${name}:${brief.replaceAll(":", "\\:")}`)}`
  );
  return `    commands=(\n${lines.join("\n")}\n    )\n    _describe command commands`;
}

function leafCase({ path, leaf }: LeafPath): string {
  const pattern = path.length === 1 ? `"${path[0]} "*` : `"${path.join(" ")}"`;
  const specs = leaf.options.map(optionSpec);
  const { argument, hasLaterFiles } = leaf;
  if (argument !== null) {
    specs.push(quoted(`${hasLaterFiles ? "1" : "*"}:${argument.kind}:${action(argument)}`));
  }
  if (hasLaterFiles) specs.push(quoted("*:files:_files"));
  // The generated code removes the words before the subcommand from zsh's `words` array, because `_arguments` treats
  // the first word as the command name.
  return `    ${pattern})
      shift ${path.length} words
      ((CURRENT -= ${path.length}))
      _arguments -S \\
${specs.map((spec) => `        ${spec}`).join(" \\\n")}
      ;;`;
}

function optionSpec({ names, brief, repeats, metavar, values }: WordOption): string {
  const text = `[${brief.replaceAll(/[[\]:\\]/g, "\\$&")}]`;
  const value = values === null ? "" : `:${(metavar ?? "").replaceAll(":", "\\:")}:${action(values)}`;
  const spec = (name: string) =>
    name + (values === null ? "" : name.startsWith("--") ? "=" : "") + text + value;
  if (repeats) return names.map((name) => quoted(`*${spec(name)}`)).join(" ");
  return names.map((name) => quoted(`(${names.join(" ")})${spec(name)}`)).join(" ");
}

function action(values: Values): string {
  switch (values.kind) {
    case "choices":
      return `(${values.choices.join(" ")})`;
    case "files":
      return "_files";
    case "directories":
      return "_files -/";
    case "configs":
      return `_sluice_${values.of}_configs`;
    case "names":
      return values.orFiles
        ? `{compset -P "*=" || _sluice_names ${values.of}; _files}`
        : `_sluice_names ${values.of}`;
    case "anything":
      return " ";
  }
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
