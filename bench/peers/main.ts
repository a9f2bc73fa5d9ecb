// The suite `peers`: the built package with default options, beside Erlang/OTP, nact and LevelDB.
import { existsSync } from 'node:fs'
import { compare } from './compare.ts'
import { comparisons } from './comparisons.ts'
import type { Report, Workloads } from '../standalone.ts'

if (!existsSync(new URL('../../dist/index.js', import.meta.url)))
  throw new Error('The suite "peers" measures the built package. Run "npm run build" first.')

export const workloads: Workloads = Object.fromEntries(
  Object.entries(comparisons).map(([name, comparison]) => [
    name,
    (report: Report) => compare(comparison, report),
  ]),
)
