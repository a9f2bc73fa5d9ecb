// Prints the suites of released tests, so that `.ci/long` can run and record them one by one.
import { suites } from './selection.ts'

process.stdout.write(`${suites().join('\n')}\n`)
