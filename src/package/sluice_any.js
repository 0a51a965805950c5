#!/bin/sh
//bin/sh -c :; exec "$(command -v node || command -v bun || echo node)" "$0" "$@"

/**
 * The `sluice` command for installations made with Bun. A shell runs the line above as a script, and JavaScript reads
 * it as a comment. The script starts Node if it is installed, and Bun otherwise.
 *
 * Launchers on Windows need an ordinary shebang line, which sluice.js has. package.json therefore lists the command
 * three times, so that each package manager links the right file. Bun uses the first entry, and npm uses the last
 * entry. pnpm and Yarn use only the entry whose name has no folder.
 */

import "./sluice.js";
