// Untrusted WebAssembly: the JSON interface, imports and limits.
import { loadWasm } from 'troupe/sandbox'
import { expect, test } from 'vitest'
import loadWabt from 'wabt'

const wabt = await loadWabt()
const fault = (code) => expect.objectContaining({ code })

function build(body, pages = '1') {
  const text = `(module ${body} (memory (export "memory") ${pages})
    (func (export "alloc") (param i32) (result i32) i32.const 1024)
    (func (export "good") (result i32) (i32x4.extract_lane 3 (v128.const i32x4 3 3 3 7))))`
  return wabt.parseWat('test.wat', text, { exceptions: true, threads: true, tail_call: true }).toBinary({})
    .buffer
}

test('exchanges JSON with granted imports only', async () => {
  const bytes = build(`(import "troupe" "tag" (func $tag (param i32 i32) (result i64)))
    (func (export "run") (param i32 i32) (result i64) (call $tag (local.get 0) (local.get 1)))`)
  const agent = await loadWasm(bytes, { capabilities: { tag: (a, b) => `${a}#${b}` } })
  expect(agent.call('run', ['ノート', 2]).value).toEqual({ value: 'ノート#2' })
  expect(() => agent.call('run', [], { capabilities: {} })).toThrow(fault('sandbox-capability-denied'))
  await expect(loadWasm(bytes)).rejects.toEqual(fault('sandbox-capability-denied'))
})

test.each([
  ['sandbox-time-exceeded', '(loop br 0)'],
  ['sandbox-time-exceeded', '(return_call $bad)'],
  ['sandbox-time-exceeded', '(loop (memory.fill (i32.const 0) (i32.const 0) (i32.const 65536)) br 0)'],
  ['sandbox-time-exceeded', '(loop (drop (memory.grow (i32.const 1))) br 0)'],
  ['sandbox-stack-exceeded', '(call $bad)'],
  ['sandbox-call-failed', 'unreachable'],
  ['sandbox-call-failed', '(result i64) i64.const 0x7000000000000010'],
  ['sandbox-output-exceeded', '(result i64) i64.const 0xffffffff'],
])('recovers from %s: %s', async (code, body) => {
  const agent = await loadWasm(build(`(func $bad (export "bad") ${body})`))
  expect(() => agent.call('bad')).toThrow(fault(code))
  expect(agent.call('good').value).toBe(7)
})

test('caps memory and meters the start function', async () => {
  const bytes = build('(func (export "grow") (result i32) (memory.grow (i32.const 1)))')
  const agent = await loadWasm(bytes, { limits: { memoryBytes: 2 * 65_536 } })
  expect([agent.call('grow').value, agent.call('grow').value]).toEqual([1, -1])
  const spinning = build('(func $spin (loop br 0)) (start $spin)')
  await expect(loadWasm(spinning, { deterministic: true })).rejects.toEqual(fault('sandbox-steps-exceeded'))
})

test.each([
  ['text', Buffer.from('hello')],
  ['a large memory', build('', '1000')],
  ['shared memory', build('', '1 1 shared')],
  ['a large table', build('(table 1000000 funcref)')],
  ['exceptions', build('(func (try (do) (catch_all)))')],
  ['a write to the fuel counter', build('(func (global.set 0 (i32.const 1)))')],
])('refuses %s', async (_, bytes) => {
  await expect(loadWasm(bytes)).rejects.toEqual(fault('sandbox-code-invalid'))
})
