#!/bin/sh
//bin/sh -c :; exec "$(command -v node || command -v bun || echo node)" "$0" "$@"

/**
 * The command `sluice` as Bun links it: the line above is a script for a shell and a comment for JavaScript, so it
 * starts without Node. npm needs a plain first line for its launchers on Windows, so package.json names the command
 * twice. Bun takes the first entry, and npm the one with a folder in its name.
 */

import "./sluice.js";
