/** Completions for fish. */

import {
  CONFIG_LISTS,
  CONNECTION_OPTIONS,
  groupsOf,
  LEADING_OPTIONS,
  type LeafPath,
  leavesOf,
  type Values,
  type WordOption,
  type WordTree,
} from "./tree.ts";

export function fishScript(tree: WordTree): string {
  const top = tree.commands.map(({ name, brief }) => line("__sluice_at", `-a ${name} -d ${quoted(brief)}`));
  const groups = groupsOf(tree).flatMap((group) =>
    group.commands.map(({ name, brief }) =>
      line(`__sluice_at ${group.name}`, `-a ${name} -d ${quoted(brief)}`)
    )
  );
  const configs = Object.entries(CONFIG_LISTS).map(([of, all]) =>
    `set -g __sluice_${of}_configs ${all.join(" ")}`
  );
  return `# Completions of sluice for fish. Written by "sluice completions fish".

# The words before the cursor, without the connection options before the command. At the value of such an option, the
# words of a command that has them all.
function __sluice_words
    set -l words (commandline -opc)
    while set -q words[2]
        if string match -qr -- '^(--[^=]+=|-b.)' $words[2]
            set -e words[2]
        else if not contains -- $words[2] ${LEADING_OPTIONS.join(" ")}
            break
        else if set -q words[3]
            set -e words[2..3]
        else
            set words sluice topic list $words[2]
        end
    end
    printf '%s\\n' $words
end

# Whether the words before the cursor are these and no others.
function __sluice_at
    set -l words (__sluice_words)
    test "$words[2..]" = "$argv"
end

# Whether the words before the cursor begin with these.
function __sluice_in
    set -l words (__sluice_words)
    test (count $words) -gt (count $argv); and test "$words[2..$(math (count $argv) + 1)]" = "$argv"
end

${configs.join("\n")}

# The names of all topics, groups and the like.
function __sluice_names
    set -l words (commandline -opc)
    set -l program sluice
    string match -q -- '*/*' $words[1]; and set program (string replace -r -- '^~/' "$HOME/" $words[1])
    if test $argv[1] = context
        $program context list 2>/dev/null | string split -f2 \\t
        return
    end
    set -l options
    set -l verb list
    test $argv[1] = mirror; and set verb status
    for at in (seq (count $words))
        set -l pair $words[$at] $words[$(math $at + 1)]
        switch $pair[1]
            case '--*=*'
                set pair (string split -m1 = -- $pair[1])
            case -b
            case '-b*'
                set pair -b (string sub -s3 -- $pair[1])
        end
        string match -q -- '--config *=*' "$pair"; and continue
        test "$pair[1]" = --registry; and test $argv[1] != schema; and continue
        if contains -- $pair[1] ${CONNECTION_OPTIONS.join(" ")}
            set -a options $pair[1] (string replace -r -- '^~/' "$HOME/" "$pair[2]")
        end
    end
    $program $argv[1] $verb --timeout 500ms $options </dev/null 2>/dev/null | string split -f1 \\t
end

complete -c sluice -f
${[...top, ...groups].join("\n")}
${line("__sluice_at", "-l version -d 'Print the version'")}
${line("__sluice_at", LEADING_OPTIONS.map(flagOf).join(" "))}
${line("__sluice_at", "-s h -l help -d 'Show help'")}
${leavesOf(tree).flatMap(leafLines).join("\n")}
`;
}

function line(condition: string, rest: string): string {
  return `complete -c sluice -n ${quoted(condition)} ${rest}`;
}

function leafLines({ path, leaf }: LeafPath): string[] {
  const condition = `__sluice_in ${path.join(" ")}`;
  const lines = leaf.options.map((one) => line(condition, optionSpec(one)));
  if (leaf.argument !== null) lines.push(line(condition, argumentSpec(leaf.argument)));
  if (leaf.hasLaterFiles) lines.push(line(`${condition}; and not __sluice_at ${path.join(" ")}`, "-F"));
  return lines;
}

const flagOf = (name: string) => name.startsWith("--") ? `-l ${name.slice(2)}` : `-s ${name.slice(1)}`;

function optionSpec({ names, brief, values }: WordOption): string {
  const flags = names.map(flagOf);
  const value = values === null ? "" : ` ${valueSpec(values)}`;
  return `${flags.join(" ")}${value} -d ${quoted(brief)}`;
}

function valueSpec(values: Values): string {
  switch (values.kind) {
    case "choices":
      return `-x -a ${quoted(values.choices.join(" "))}`;
    case "files":
      return "-r -F";
    case "directories":
      return "-x -a '(__fish_complete_directories)'";
    case "configs":
      return `-x -a '$__sluice_${values.of}_configs'`;
    case "names":
      return `${values.orFiles ? "-r -F" : "-x"} -a '(__sluice_names ${values.of})'`;
    case "anything":
      return "-x";
  }
}

/** Returns fish's completion flags for a positional argument. File names are offered only if the argument is a file. */
function argumentSpec(values: Values): string {
  return values.kind === "anything" ? "-f" : valueSpec(values).replace(/^-[xr] /, "");
}

function quoted(text: string): string {
  return `'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
}
