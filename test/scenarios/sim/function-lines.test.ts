import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { expect, onTestFinished, test } from 'vitest'
import { FunctionLines } from '../../../scenarios/sim/app/report/function-lines.ts'

test('finds a function through the source maps that a test runner applies to stacks', () => {
  const file = join(process.cwd(), 'shop/app.ts')
  const handler = runInThisContext('\n\n  ;(function handler() {})', { filename: file })
  const original = Object.getOwnPropertyDescriptor(Error, 'prepareStackTrace')!
  onTestFinished(() => void Object.defineProperty(Error, 'prepareStackTrace', original))
  const seen: string[] = []
  Error.prepareStackTrace = (_, frames) => {
    const own = frames.filter((frame) => frame.getFileName() === file)
    seen.push(...own.map((frame) => `${frame.getLineNumber()}:${frame.getColumnNumber()}`))
    return own.map(() => `Error\n    at ${file}:17:1`).join('')
  }
  expect(new FunctionLines([handler]).of(handler)).toBe(`${join('shop', 'app.ts')}:17`)
  // A function's position is that of its parameters.
  expect(seen).toEqual(['3:21'])
})
