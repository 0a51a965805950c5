#!/bin/sh
//bin/sh -c :; exec "$(command -v node || command -v bun || echo node)" "$0" "$@"

/**
 * The command `sluice` as Bun links it: the line above is a script for a shell and a comment for JavaScript, so it
 * starts without Node. Launchers on Windows need a plain first line, so package.json names the command three times.
 * Bun takes the first entry and npm the last one; pnpm and Yarn take only the name without a folder.
 */

import "./sluice.js";
