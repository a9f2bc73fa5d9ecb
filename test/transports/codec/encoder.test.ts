// Tests payload validation, its error messages and buffer transfer.
import { describe, expect, test } from 'vitest'
import { Fault } from '../../../runtime/faults/fault.ts'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { payloadDepthMax, payloadNodesMax } from '../../../runtime/protocol/payload.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { attempt } from './round-trip.ts'

const encoder = new Encoder()

function faultOf(act: () => unknown): Fault {
  try {
    act()
  } catch (fault) {
    if (Fault.is(fault)) return fault
    throw fault
  }
  return expect.fail('nothing was thrown')
}

function admit(payload: unknown, transfer?: readonly ArrayBuffer[]): unknown {
  return encoder.admit(payload, attempt, transfer)
}

function nested(levels: number, bottom: unknown = 1): unknown {
  let value = bottom
  for (let level = 0; level < levels; level++) value = level % 2 === 0 ? [value] : { value }
  return value
}

function trapped(): object {
  const trap = (): never => expect.fail('a trap was run')
  return new Proxy(
    {},
    { get: trap, getPrototypeOf: trap, ownKeys: trap, has: trap, getOwnPropertyDescriptor: trap },
  )
}

const record: object = Object.assign(Object.create(null), { a: 1 })

describe('plain data', () => {
  const payloads: unknown[] = [
    undefined,
    null,
    true,
    0,
    1.5,
    Number.NaN,
    'text',
    7n,
    2n ** 62n,
    {},
    [],
    record,
    nested(payloadDepthMax),
    { a: undefined },
    [undefined],
    { user: 'ada', list: [{ amount: 3 }, 'é', null] },
  ]
  test.each(payloads.map((payload, index) => [index, payload]))(
    'is admitted as the same value: %#',
    (_, payload) => {
      expect(admit(payload)).toBe(payload)
    },
  )

  test('never exceeds its size estimate', () => {
    for (const payload of ['é🙂\u0800'.repeat(20), [1.5, 2n, true, null], { 'a key': { b: ['c'] } }]) {
      expect(admit(payload)).toBe(payload)
      expect(new Encoder().encode([payload], 1).bytes.length).toBeLessThanOrEqual(encoder.admittedBytes + 6)
    }
  })
})

describe('reports the path of an invalid value', () => {
  class Account {
    balance = 1
  }
  const cycle: Record<string, unknown> = {}
  cycle['self'] = [cycle]
  const detached = new ArrayBuffer(8)
  structuredClone(detached, { transfer: [detached] })
  const getter = {
    get secret(): never {
      throw new Error('never shown')
    },
  }
  const huge = Array.from({ length: payloadNodesMax + 1 }, () => 0)
  const cases: [payload: unknown, flaw: string][] = [
    [trapped(), '$ is a proxy'],
    [{ list: [trapped()] }, '$.list[0] is a proxy'],
    [{ getter }, '$.getter.secret is an accessor property'],
    [cycle, '$.self[0] is a cycle: it is $ again'],
    [nested(payloadDepthMax + 1), `is nested deeper than ${payloadDepthMax} levels`],
    [nested(10_000), `is nested deeper than ${payloadDepthMax} levels`],
    [new Map([[1, nested(10_000)]]), `is nested deeper than ${payloadDepthMax} levels`],
    [huge, `$ is too big: a payload has at most ${payloadNodesMax} values`],
    [{ who: new Account() }, '$.who is an instance of Account'],
    [{ act: () => 1 }, '$.act is a function'],
    [[Symbol('x')], '$[0] is a symbol'],
    [/x/, '$ is an instance of RegExp'],
    [new Error('x'), '$ is an instance of Error'],
    [Promise.resolve(), '$ is a promise'],
    [new WeakMap(), '$ is an instance of WeakMap'],
    [new SharedArrayBuffer(8), '$ is an instance of SharedArrayBuffer'],
    [new Uint8Array(new SharedArrayBuffer(8)), '$ is a view of shared memory'],
    [{ [Symbol('tag')]: 1, of: new Set() }, '$[Symbol(tag)] is a property named by a symbol'],
    [['\uD800'], '$[0] is a string with half a character in it (a lone surrogate)'],
    [{ '\uDC00': 1 }, 'is a name with half a character in it (a lone surrogate)'],
    [[, 1], '$[1] is preceded by a hole in the list'],
    [Object.assign([1], { length: 2 }), '$ is a sparse array'],
    [{ list: [{ 'odd key': detached }] }, '$.list[0]["odd key"] is binary data with a detached buffer'],
    [
      [Object.defineProperty(new Uint8Array(1), 'byteLength', { value: 1e9 })],
      '$[0] is binary data with overridden built-in properties',
    ],
    [Object.create(LocalRef.prototype), '$ is a ref without a path'],
  ]
  test.each(cases.map(([payload, flaw]) => ({ payload, flaw })))('$flaw', ({ payload, flaw }) => {
    const fault = faultOf(() => admit(payload))
    expect(fault.code).toBe('payload-unencodable')
    expect(fault.message).toContain('Cannot tell "bank/ada" "deposit": $')
    expect(fault.message.endsWith(flaw)).toBe(true)
  })

  test('evaluates getters on the fast path only', () => {
    const payload = {
      get at() {
        return 1
      },
    }
    expect(admit(payload)).toBe(payload)
    expect(faultOf(() => admit([payload, new Date()])).message).toContain('$[0].at is an accessor property')
  })

  test('rejects heavily shared lists without expanding them', () => {
    let value: unknown = 1
    for (let level = 0; level < 60; level++) value = [value, value]
    expect(faultOf(() => admit(value)).message).toContain('is too big')
  })
})

describe('the size limit', () => {
  test('rejects a string before encoding it', () => {
    const text = 'x'.repeat(70_000_000)
    expect(faultOf(() => admit({ text })).code).toBe('payload-too-large')
    expect(faultOf(() => admit(Array.from({ length: 1_000 }, () => 'é'.repeat(50_000)))).message).toBe(
      'Cannot tell "bank/ada" "deposit": it takes more than 67108864 bytes, excluding attachments',
    )
  })

  test('rejects a 500 MB buffer before copying it', () => {
    const fault = faultOf(() => admit({ image: new ArrayBuffer(500_000_000) }))
    expect(fault.message).toContain('its attachments take more than 268435456 bytes')
  })

  test('rejects a 100 MB bigint before converting it', () => {
    expect(faultOf(() => admit(1n << 800_000_000n)).code).toBe('payload-too-large')
  })

  test('leaves transferred buffers attached', () => {
    const buffer = new ArrayBuffer(300_000_000)
    expect(faultOf(() => admit([buffer], [buffer])).code).toBe('payload-too-large')
    expect(buffer.detached).toBe(false)
  })
})

describe('transfer', () => {
  test('detaches the buffer on admission without copying it', () => {
    const buffer = new ArrayBuffer(4)
    const admitted = admit({ buffer }, [buffer])
    expect(buffer.detached).toBe(true)
    const { attachments } = encoder.encode([admitted], 1)
    expect(attachments.map(({ byteLength }) => byteLength)).toEqual([4])
  })

  const detached = new ArrayBuffer(1)
  structuredClone(detached, { transfer: [detached] })
  const own = new ArrayBuffer(1)
  const pool = Buffer.from('pooled').buffer
  test.each([
    ['that is not in the payload', {}, [new ArrayBuffer(1)]],
    ['twice', own, [own, own]],
    ['that is detached already', detached, [detached]],
    ['that is not an ArrayBuffer', {}, [new Uint8Array(1) as unknown as ArrayBuffer]],
    ['that cannot be transferred', { pool, own }, [own, pool]],
  ])('rejects a buffer %s and detaches none', (what, payload, transfer) => {
    const fault = faultOf(() => admit(payload, transfer as ArrayBuffer[]))
    expect([fault.code, fault.message]).toEqual(['transfer-invalid', expect.stringContaining(what)])
    expect(own.detached).toBe(false)
  })

  test('detaches nothing when the payload is rejected', () => {
    const buffer = new ArrayBuffer(1)
    expect(faultOf(() => admit({ buffer, act: () => 1 }, [buffer])).code).toBe('payload-unencodable')
    expect(buffer.detached).toBe(false)
  })
})

test('encodes equal payloads as equal, self-contained bodies', () => {
  const body = (): string => Buffer.from(encoder.encode([{ a: 1 }], 1).bytes).toString('hex')
  expect([body(), body()]).toEqual(['009181a16101', '009181a16101'])
})

test('a body stays valid while other encoders run', () => {
  const { bytes } = encoder.encode([{ a: 'mine' }], 1)
  const before = Buffer.from(bytes).toString('hex')
  for (let body = 0; body < 100; body++) new Encoder().encode(['x'.repeat(1_000)], 1)
  expect(Buffer.from(bytes).toString('hex')).toBe(before)
})

test('reports the index of a payload mutated after admission', () => {
  const changed: Record<string, unknown> = { a: 1 }
  changed['self'] = changed
  const fault = faultOf(() => encoder.encode([{ b: 1 }, changed], 2))
  expect([fault.code, fault.details]).toEqual(['payload-unencodable', { index: 1 }])
})

test('names the target of a rejected message by default', () => {
  const message = { to: { path: 'bank/ada' }, name: 'deposit' }
  expect(faultOf(() => encoder.admit(() => 1, message)).message).toBe(
    'Cannot send "deposit" to "bank/ada": $ is a function',
  )
})

test('a fault that cannot be read is refused, its getters are not shown', () => {
  const fault = new Fault('a-b', 'm', { hint: 'h' })
  Object.defineProperty(fault, 'code', { get: () => expect.fail('shown') })
  expect(faultOf(() => admit([fault])).message).toContain('$[0] is a Fault that cannot be read')
})
