// The first command in a worker loads many modules, which must not count as a stall of that thread.
import { expect, test } from 'vitest'
import { registerModuleHooks } from '../../../../node/platform/modules/module-hooks.ts'
import { compilingListeners } from '../../../../node/platform/modules/typescript/compile.ts'

test("each of Troupe's own late imports counts as progress", async () => {
  registerModuleHooks()
  const reports: boolean[] = []
  compilingListeners.add((isCompiling) => reports.push(isCompiling))
  await import('../../../../node/commands/command-server.ts')
  expect(reports.length).toBeGreaterThan(200)
  expect(reports.at(-1)).toBe(false)
})
