#!/usr/bin/env bun
/**
 * The `sluice` command for installations made with Bun, which need no Node.
 *
 * package.json lists the command three times, so that each package manager links the right file. Bun uses the first
 * entry, and npm uses the last entry. pnpm and Yarn use only the entry whose name has no folder.
 */

import "./sluice.js";
