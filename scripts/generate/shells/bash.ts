/** Generates the completion script for bash 3.2 or later. The script needs no extra packages. */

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

export function bashScript(tree: WordTree): string {
  const names = (commands: readonly { readonly name: string }[]) => commands.map((one) => one.name).join(" ");
  const groups = groupsOf(tree).map(({ name, commands }) =>
    `    2:${name}) words="${names(commands)} --help" ;;`
  );
  const leaves = leavesOf(tree).flatMap(leafCase);
  const configs = Object.entries(CONFIG_LISTS).map(([of, all]) =>
    `__sluice_${of}_configs() { words="${all.join(" ")}"; }`
  );
  return `# Completions of sluice for bash. Written by "sluice completions bash".

# Reads the line up to the cursor as bash does, but runs nothing and ignores COMP_WORDBREAKS. Sets typed to the words
# without their quotes, open to the quote that is not closed, and kept to the part of the last word that readline keeps.
__sluice_read() {
  local line=\${COMP_LINE:-\${COMP_WORDS[*]}} i n=0 c before
  line=\${line:0:\${COMP_POINT:-\${#line}}}
  typed=() open= kept=
  for ((i = 0; i < \${#line}; i++)); do
    c=\${line:i:1}
    if [[ $c == "$open" ]]; then
      open= kept=$before
    elif [[ $c == "\\\\" && $open != "'" ]]; then
      ((i++))
      c=\${line:i:1}
      if [[ -n $open && $c != [\\$\\\`\\"\\\\] ]]; then c="\\\\$c"; fi
      typed[n]+=$c
    elif [[ -n $open ]]; then
      typed[n]+=$c
    elif [[ $c == [\\"\\'] ]]; then
      typed[n]+=
      open=$c before=$kept kept=\${typed[n]}
    elif [[ $c == [[:space:]] ]]; then
      if [[ -n \${typed[n]+set} ]]; then ((n++)); fi
      kept=
    else
      typed[n]+=$c
      # Readline takes an "@" for the beginning of a word.
      if [[ $COMP_WORDBREAKS == *"$c"* ]]; then kept=\${typed[n]%@}; fi
    fi
  done
  typed[n]+=
}

${configs.join("\n")}

# The names of all topics, groups and the like, one a line.
__sluice_names() {
  # An alias cannot be run here, but an executable that is named by its path can.
  local program=\${all[0]}
  if [[ $program != */* ]]; then program=sluice; fi
  if [[ $program == "~/"* ]]; then program=$HOME\${program:1}; fi
  if [[ $1 == context ]]; then
    "$program" context list 2>/dev/null | cut -f2
    return
  fi
  local i name value verb=list options=()
  if [[ $1 == mirror ]]; then verb=status; fi
  for ((i = 1; i < \${#all[@]} - 1; i++)); do
    case \${all[i]} in
      --*=*) name=\${all[i]%%=*} value=\${all[i]#*=} ;;
      -b?*) name=-b value=\${all[i]#-b} ;;
      *) name=\${all[i]} value=\${all[i + 1]} ;;
    esac
    if [[ "$name $value" == "--config "*=* || ($name == --registry && $1 != schema) ]]; then continue; fi
    if [[ $value == "~/"* ]]; then value=$HOME\${value:1}; fi
    case $name in
      ${CONNECTION_OPTIONS.join(" | ")}) options+=("$name" "$value") ;;
    esac
  done
  "$program" "$1" $verb --timeout 500ms "\${options[@]}" </dev/null 2>/dev/null | cut -f1 | uniq
}

# Offers those lines of standard input that begin with what is typed. Names are untrusted, so they are quoted for the shell.
__sluice_offer() {
  local name quoted
  while IFS= read -r name; do
    if [[ -z $name || $name != "$cur"* ]]; then continue; fi
    name=$option$name
    name=\${name#"$kept"}
    printf -v quoted %q "$name"
    if [[ -z $open ]]; then
      name=$quoted
    elif [[ $open$name == "'"*"'"* || $open$name == '"'*[\\"\\$\\\`\\\\!]* ]]; then
      # This closes the quote, and opens and closes it again: readline drops one where two meet, and adds none to one.
      name=$open$open$quoted$open$open
    fi
    COMPREPLY+=("$name")
  done
}

# Copies typed to all, and removes the connection options before the command from typed. If the cursor is at the value
# of one, it becomes an option of a command that has them all.
__sluice_skip_leading() {
  all=("\${typed[@]}")
  while ((\${#typed[@]} > 2)); do
    case \${typed[1]} in
      --*=* | -b?*) typed=(sluice "\${typed[@]:2}") ;;
      ${LEADING_OPTIONS.join(" | ")})
        if ((\${#typed[@]} > 3)); then typed=(sluice "\${typed[@]:3}"); else typed=(sluice topic list "\${typed[@]:1}"); fi ;;
      *) break ;;
    esac
  done
}

# Whether the cursor is at the first argument. $1 is its position without options, and the rest are options with values.
__sluice_is_first() {
  local i=$1
  shift
  while ((i < last)) && [[ \${typed[i]} == -* ]]; do
    if [[ " $* " == *" \${typed[i]} "* ]]; then ((i += 2)); else ((i += 1)); fi
  done
  ((i >= last))
}

_sluice() {
  local all typed open kept last cur prev option= words= names=
  COMPREPLY=()
  __sluice_read
  __sluice_skip_leading
  last=$((\${#typed[@]} - 1))
  cur=\${typed[last]} prev=\${typed[last - 1]}
  if [[ $cur == --*=* ]]; then
    prev=\${cur%%=*} cur=\${cur#*=}
    option=$prev=
  fi
  case $last:\${typed[1]} in
    1:*) words="${names(tree.commands)} --help --version ${LEADING_OPTIONS.join(" ")}" ;;
${groups.join("\n")}
    *) __sluice_words ;;
  esac
  if [[ -n $words ]]; then names=$(printf '%s\\n' $words); fi
  __sluice_offer <<<"$names"
}

# Sets words to those of the program, or names to those of a cluster. Where both stay empty, bash completes files.
__sluice_words() {
  case "\${typed[1]} \${typed[2]}" in
${leaves.join("\n")}
  esac
}

complete -o default -F _sluice sluice
`;
}

function leafCase({ path, leaf }: LeafPath): string[] {
  const pattern = path.length === 1 ? `"${path[0]} "*` : `"${path.join(" ")}"`;
  const valued = leaf.options.filter((one) => one.values !== null).map(optionCase);
  const names = leaf.options.flatMap((one) => one.names).join(" ");
  const options = `words="${names}"`;
  const valuedNames = leaf.options.flatMap(({ names, values }) => values === null ? [] : names).join(" ");
  const guard = leaf.hasLaterFiles ? `__sluice_is_first ${path.length + 1} ${valuedNames} && ` : "";
  const argument = leaf.argument === null ? [] : [`          *) ${guard}${action(leaf.argument)} ;;`];
  return [
    `    ${pattern})`,
    "      case $prev in",
    ...valued,
    "        *) case $cur in",
    `          -*) ${options} ;;`,
    ...argument,
    "        esac ;;",
    "      esac ;;",
  ];
}

function optionCase({ names, values }: WordOption): string {
  return `        ${names.join(" | ")}) ${action(values!)} ;;`;
}

function action(values: Values): string {
  switch (values.kind) {
    case "choices":
      return `words="${values.choices.join(" ")}"`;
    case "directories":
      return "compopt +o default -o dirnames 2>/dev/null";
    case "configs":
      return `__sluice_${values.of}_configs`;
    case "names":
      return `names=$(__sluice_names ${values.of})`;
    case "files":
    case "anything":
      return ":";
  }
}
