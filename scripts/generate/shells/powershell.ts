/** Completions for PowerShell 5.1 and later. */

import {
  CONFIG_LISTS,
  CONNECTION_OPTIONS,
  groupsOf,
  LEADING_OPTIONS,
  leavesOf,
  type Values,
  type WordGroup,
  type WordTree,
} from "./tree.ts";

export function powershellScript(tree: WordTree): string {
  const namesIn = ({ commands }: WordGroup) => commands.map(({ name }) => name);
  const entry = (path: string, words: readonly string[], more: readonly string[] = []) =>
    `        '${path}' = @{ ${[`Words = '${words.join(" ")}'`, ...more].join("; ")} }`;
  // Long lists of choices, such as the configs of topics, are written once.
  const lists = new Map<string, number>();
  const spec = (values: Values) => {
    if (values.kind === "names") return `'names ${values.of}'`;
    if (values.kind !== "choices" && values.kind !== "configs") return `'${values.kind}'`;
    const list = (values.kind === "configs" ? CONFIG_LISTS[values.of] : values.choices).join(" ");
    if (!lists.has(list)) lists.set(list, lists.size);
    return `'choices ${lists.get(list)}'`;
  };
  const entries = [
    entry("", [...namesIn(tree), "--help", "--version", ...LEADING_OPTIONS]),
    ...groupsOf(tree).map((group) => entry(group.name, namesIn(group))),
    ...leavesOf(tree).map(({ path, leaf: { options, argument, hasLaterFiles } }) => {
      const valued = options.flatMap(({ names, values }) =>
        values === null ? [] : names.map((name) => `'${name}', ${spec(values)}`)
      );
      const rest = [
        `Values = @(${valued.join(", ")})`,
        `Argument = ${spec(argument ?? { kind: "anything" })}`,
        ...hasLaterFiles ? ["HasLaterFiles = $true"] : [],
      ];
      return entry(path.join(" "), options.flatMap(({ names }) => names), rest);
    }),
  ];
  return `# Completions of sluice for PowerShell. Written by "sluice completions powershell".

Register-ArgumentCompleter -Native -CommandName sluice, sluice.exe -ScriptBlock {
    param($current, $command, $cursor)
    # Values is a list of pairs, because the keys of a table ignore case.
    $commands = @{
${entries.join("\n")}
    }
    $choices = @(
${Array.from(lists.keys(), (list) => `        '${list}'`).join("\n")}
    )
    $before = @($command.CommandElements | Select-Object -Skip 1 |
        Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
    $path = ''
    $program = $command.CommandElements[0].Extent.Text.Trim('"', "'")
    for ($next = 0; $next -lt $before.Count; $next++) {
        $word = $before[$next]
        # Skips the connection options before the command. At the value of one, completes a command that has them all.
        if ($path -eq '' -and $word -cmatch '^(--[^=]+=|-b.)') { continue }
        if ($path -eq '' -and $word -cin ${LEADING_OPTIONS.map((name) => `'${name}'`).join(", ")}) {
            if (++$next -eq $before.Count) { $path = 'topic list' }
            continue
        }
        $longer = "$path $word".Trim()
        if (-not $commands.ContainsKey($longer)) { break }
        $path = $longer
    }
    $found = $commands[$path]
    while ($next -lt $before.Count -and $before[$next] -like '-*') {
        $next += if ($found.Values -ccontains $before[$next]) { 2 } else { 1 }
    }
    $argument = if ($found.HasLaterFiles -and $next -lt $before.Count) { 'files' } else { $found.Argument }
    $words = $found.Words -split ' '
    if ($found.Argument) {
        $at = [array]::IndexOf($found.Values, $before[-1])
        $wanted = if ($before[-1] -like '-*' -and $at -ge 0) { $found.Values[$at + 1] }
            elseif ($current -like '-*') { 'options' } else { $argument }
        $kind, $of = $wanted -split ' '
        if ($kind -eq 'choices') {
            $words = $choices[[int]$of] -split ' '
        } elseif ($kind -eq 'names' -and $of -eq 'context') {
            $words = & $program context list 2>$null | ForEach-Object { ($_ -split "\`t")[1] }
        } elseif ($kind -eq 'names') {
            $cluster = @(for ($at = 0; $at -lt $before.Count; $at++) {
                $name, $value = $before[$at], $before[$at + 1]
                if ($name -cmatch '^(--[^=]+)=(.*)' -or $name -cmatch '^(-b)(.+)') { $name, $value = $Matches[1], $Matches[2] }
                if ("$name $value" -clike '--config *=*' -or ($name -ceq '--registry' -and $of -ne 'schema')) { continue }
                if ($name -cin ${
                  CONNECTION_OPTIONS.map((name) => `'${name}'`).join(", ")
                }) { $name, "$value".Trim('"', "'") }
            })
            $verb = if ($of -eq 'mirror') { 'status' } else { 'list' }
            $words = $null | & $program $of $verb --timeout 500ms @cluster 2>$null |
                ForEach-Object { ($_ -split "\`t")[0] } | Select-Object -Unique
        } elseif ($kind -ne 'options') {
            # Without a result, PowerShell offers files.
            return
        }
    }
    $words | Where-Object { $_ -and $_.StartsWith($current, [StringComparison]::Ordinal) } | ForEach-Object {
        [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
    }
}
`;
}
