// Mistakes in an app's names and declarations are reported at once, with their cause.
import { defineActor, defineApp, defineCommand, param, startNode, withRetry } from 'troupe'
import { expect, test, vi } from 'vitest'

const quota = defineActor('quota', { on: { get: () => 10 } })
const app = defineApp({
  name: 'quotas',
  singletons: { quota },
  config: { limit: param.option(param.number('limit')) },
})

test('an ask to an undeclared path is not retried, and names the nearest actor', async () => {
  await using node = await startNode({ apps: [app] })
  const ref = node.apps.get('quotas').ref('qouta')
  const fault = { code: 'actor-unknown', hint: 'Did you mean "quota"?' }
  await expect(ref.ask('get', undefined, { retry: true })).rejects.toMatchObject(fault)
  await expect(withRetry(() => ref.ask('get'))).rejects.toMatchObject(fault)
  await node.spawn(quota, 'qouta')
  expect(await ref.ask('get', undefined, { retry: true })).toBe(10)
})

test('an ask to a declared actor waits for it to return', async () => {
  await using node = await startNode({ apps: [app] })
  const { ref } = node.apps.get('quotas')
  await node.apps.call('stop', { actor: 'quota' })
  await expect(ref('quota').ask('get', undefined, { retry: { forMs: 1 } })).rejects.toMatchObject({
    code: 'service-unavailable',
  })
  const reply = ref('quota').ask('get', undefined, { retry: true })
  await node.spawn(quota, 'quota')
  expect(await reply).toBe(10)
})

test.each([
  [param.count('n', { min: 1, max: 10 }), [1, 10], [0, 11, 1.5]],
  [param.number('n', { max: 1 }), [-5, 1], [1.1, NaN]],
  [param.duration('n', { min: 1_000, max: 2_000 }), [1_000], [999, 2_001]],
  [param.choice('n', ['a', 'b']), ['a'], ['c']],
])('a default must be a value that a caller could pass: %j', (parameter: any, valid, invalid) => {
  const declare = (fallback) =>
    defineCommand({
      name: 'take',
      summary: 'Take.',
      role: 'view',
      parameters: { size: param.optionOr(parameter, fallback) },
      run: () => 0,
    })
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  for (const fallback of [...valid, ...invalid])
    expect(declare(fallback).parameters.size.fallback).toBe(fallback)
  expect(warn.mock.calls).toEqual(
    invalid.map(() => [expect.stringContaining('"take", the default of size is')]),
  )
})

test.each([
  [{ qoutas: { limit: 1 } }, [expect.stringMatching(/"qoutas" has no effect.*"quotas"/)]],
  [{ quotas: { limit: 1 }, ledger: {}, 'added-later': {} }, []],
])('the configuration %j is checked for misspelled apps', async (config, warnings) => {
  const lines: string[] = []
  const node = await startNode({
    apps: [app],
    config,
    log: { level: 'warn', sink: ({ message }) => lines.push(message) },
  })
  await node.stop()
  expect(lines).toEqual(warnings)
})
