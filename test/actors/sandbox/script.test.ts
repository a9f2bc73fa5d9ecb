// Untrusted JavaScript: results, capabilities, limits and determinism.
import { Fault } from 'troupe'
import { evaluate, loadScript } from 'troupe/sandbox'
import { expect, onTestFinished, test, vi } from 'vitest'

const limits = { timeMs: 5_000 }
const fault = (code, more = {}) => expect.objectContaining({ code, ...more })

test.each([
  'function add(a, b) { return a + b }',
  '\ufeffconst add = async (a, b) =>\r\n (await a) + b',
  'const empty = ""; export function add(a, b) { return a + b + empty }',
])('calls a function in %j', async (source) => {
  const script = await loadScript(source, { limits })
  expect(script.call('add', ['猫\0', '🐈']).value).toBe('猫\0🐈')
  expect(['add', 'other', 'eval', 'toString', '()=>1'].filter((name) => script.has(name))).toEqual(['add'])
  expect(() => script.call('other')).toThrow(fault('sandbox-function-missing'))
})

test('returns memory and logs, and keeps the globals of scripts apart', async () => {
  const source = 'let n = 0; function tick() { memory.ticks++; console.log("n", { n }); return ++n }'
  const [first, second] = [await loadScript(source, { limits }), await loadScript(source, { limits })]
  const results = [first, second, first].map((script) => script.call('tick', [], { memory: { ticks: 4 } }))
  expect(results.map(({ value }) => value)).toEqual([1, 1, 2])
  expect(results[2]).toMatchObject({ memory: { ticks: 5 }, logs: ['n {"n":1}'] })
})

test('has no ambient access', async () => {
  const input = ['process', 'require', 'fetch', 'setTimeout', 'std', 'os', 'host']
  expect((await evaluate('input.filter((name) => name in globalThis)', { input, limits })).value).toEqual([])
  await expect(evaluate('import("node:fs")', { limits })).rejects.toEqual(fault('sandbox-call-failed'))
})

test('grants, revokes and rate-limits capabilities', async () => {
  const capabilities = {
    'world.double': (n) => n * 2,
    refuse() {
      throw new Fault('door-locked', 'The door is locked', { hint: 'Find the key.' })
    },
  }
  const source = 'function run() { try { refuse() } catch (error) { return [error.code, world.double(2)] } }'
  const script = await loadScript(source, { capabilities, limits })
  expect(script.call('run').value).toEqual(['door-locked', 4])
  expect(() => script.call('run', [], { capabilities: {} })).toThrow(fault('sandbox-capability-denied'))
  const slow = await loadScript(source, { capabilities, limits: { ...limits, hostCallsPerSecond: 0.01 } })
  expect(() => slow.call('run')).toThrow(fault('sandbox-rate-exceeded'))
})

test.each([
  ['time', 'for (;;) try { for (;;); } catch {}'],
  ['time', '/(a+)+$/.test("a".repeat(60) + "b")'],
  ['time', 'Array.prototype.indexOf.call({ length: 2 ** 50 }, 1)'],
  ['time', 'const again = () => void Promise.resolve().then(again); again()'],
  ['time', 'return { toJSON() { for (;;); } }'],
  ['memory', 'const all = []; for (;;) try { all.push("x".repeat(1e5)) } catch {}'],
  ['memory', 'new Uint8Array(1e8)'],
  ['memory', 'new Uint8Array(2e9)'],
  ['stack', 'bad()'],
  ['stack', 'JSON.parse("[".repeat(1e5))'],
  ['output', 'for (;;) console.log("x".repeat(1e4))'],
  ['output', 'let list = []; for (let i = 0; i < 100; i++) list = [list]; return list'],
  ['rate', 'for (;;) say()'],
])('ends only the call that exceeds the %s limit: %s', async (kind, body) => {
  const neighbour = await loadScript('let n = 0; const count = () => ++n', { limits })
  neighbour.call('count')
  const script = await loadScript(`function bad() { ${body} }\nconst good = () => 1`, {
    capabilities: { say() {} },
    limits: kind === 'time' ? {} : limits,
  })
  expect(() => script.call('bad')).toThrow(fault(`sandbox-${kind}-exceeded`))
  expect(script.call('good').value).toBe(1)
  expect(neighbour.call('count').value).toBe(2)
})

test('reports the line of syntax and runtime errors', async () => {
  await expect(loadScript('\n\nlet = = 1')).rejects.toMatchObject({
    code: 'sandbox-code-invalid',
    details: { line: 3 },
  })
  const script = await loadScript('function run(a) {\n  return a.b.c\n}', { filename: 'avatar.js' })
  expect(() => script.call('run', [{}])).toThrow(/^avatar.js:2: TypeError/)
  await expect(evaluate('const a = {}; a.a = a')).rejects.toThrow(/circular/)
  await expect(evaluate('new Promise(() => {})')).rejects.toThrow(/never settles/)
  await expect(evaluate('1', { limits: { timeMs: NaN } })).rejects.toEqual(fault('sandbox-limit-invalid'))
})

test('does not leak memory across calls', async () => {
  const script = await loadScript('const run = async (a) => echo(a)', {
    capabilities: { echo: (a) => a },
    limits,
  })
  const sizes = Array.from({ length: 2_000 }, () => script.call('run', ['text']).usage.memoryBytes)
  expect(sizes.at(-1)).toBe(sizes[100])
})

test('gives a contract the same result and steps in any time zone', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  const source = 'let n = 0; const rule = () => [++n, Math.random(), new Date().getHours()]'
  const contract = await loadScript(source, { deterministic: true })
  const first = contract.call('rule')
  vi.stubEnv('TZ', 'Asia/Tokyo')
  await evaluate('"x".repeat(1e6).length', { limits })
  expect(contract.call('rule')).toMatchObject({ value: first.value, usage: { steps: first.usage.steps } })
  expect(contract.call('rule', [], { now: 7_200_000, seed: 1 }).value).toEqual([1, expect.any(Number), 2])

  const run = (steps) =>
    evaluate('for (let i = 0; i < 1e5; i++);', { deterministic: true, limits: { steps } })
  const { steps } = (await run(1e8)).usage
  // Nodes recompute contracts, so a change of this count is a compatibility break.
  expect(steps).toMatchInlineSnapshot(`1403085`)
  expect((await run(steps)).usage.steps).toBe(steps)
  await expect(run(steps - 1)).rejects.toEqual(fault('sandbox-steps-exceeded'))
})
