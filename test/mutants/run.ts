// Applies each mutant to a copy of the tree and reports which test detects it. Arguments select mutants by name.
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { copyTree, plant } from './planting.ts'
import { mutants } from './mutants.ts'
import type { Mutant } from './mutant.ts'

/** Timeout per mutant; a hang counts as detection. */
const mutantMsMax = 180_000

/** The first failing test, `hang`, or nothing if the bug was not seen. */
function catcher(folder: string, { tests = [], testName }: Mutant): string | undefined {
  if (tests.length === 0) return undefined
  const only = testName === undefined ? [] : ['-t', RegExp.escape(testName)]
  const args = ['node_modules/vitest/vitest.mjs', 'run', '--bail=1', '--reporter=default', ...only, ...tests]
  const run = spawnSync(process.execPath, args, {
    cwd: folder,
    env: { ...process.env, NO_COLOR: '1' },
    timeout: mutantMsMax,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  })
  if (run.status === 0) return undefined
  if (run.error !== undefined) return 'hang'
  return /^ FAIL +(.+)$/m.exec(run.stdout + run.stderr)?.[1] ?? 'a test file that could not run'
}

function main(): void {
  const wanted = process.argv.slice(2)
  const chosen = mutants.filter(({ name }) => wanted.length === 0 || wanted.includes(name))
  const folder = copyTree()
  let missed = 0
  try {
    const innocent = new Map<string, string | undefined>()
    for (const mutant of chosen) {
      const tests = `${mutant.tests?.join()} ${mutant.testName}`
      if (!innocent.has(tests)) innocent.set(tests, catcher(folder, mutant))
      if (innocent.get(tests) !== undefined) {
        missed++
        console.log(`UNKNOWN  ${mutant.name}  because this fails without it: ${innocent.get(tests)}`)
        continue
      }
      const takeOut = plant(folder, mutant)
      const startMs = performance.now()
      const by = catcher(folder, mutant)
      const seconds = Math.round((performance.now() - startMs) / 1_000)
      takeOut()
      if (by === undefined) missed++
      console.log(
        `${by === undefined ? 'MISSED' : 'caught'}  ${seconds} s  ${mutant.name}${by === undefined ? '' : `  by: ${by}`}`,
      )
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  console.log(`${chosen.length - missed} of ${chosen.length} mutants caught`)
  process.exitCode = missed === 0 ? 0 : 1
}

main()
