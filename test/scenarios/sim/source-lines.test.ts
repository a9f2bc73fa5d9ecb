import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { expect, test } from 'vitest'
import { FunctionLines } from '../../../scenarios/sim/app/report/source-lines.ts'

test('finds a function through the source map that a test runner has put into its script', () => {
  // The third line of the script is the sixth of its source.
  const map = { version: 3, sources: ['app.ts'], names: [], mappings: ';;AAKA' }
  const code = `\n\n(function handler() {})\n//# sourceMappingURL=data:application/json;base64,${btoa(JSON.stringify(map))}`
  const handler = runInThisContext(code, { filename: join(process.cwd(), 'shop/app.ts') })
  expect(new FunctionLines([handler]).of(handler)).toBe(`${join('shop', 'app.ts')}:6`)
})
