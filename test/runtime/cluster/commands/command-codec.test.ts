// Round trips and malformed input for the command, result and snapshot codecs.
import fc from 'fast-check'
import { Fault } from 'troupe'
import { expect, test } from 'vitest'
import { answerBytesMax } from '../../../../runtime/cluster/council/replica.ts'
import { commandBytesMax } from '../../../../runtime/cluster/raft/entry.ts'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import {
  claimsThatFit,
  decodeResult,
  decodeCommand,
  encodeResult,
  encodeCommand,
  refusedCommand,
} from '../../../../runtime/cluster/commands/command-codec.ts'
import { batchMax } from '../../../../runtime/cluster/commands/command.ts'
import { refusalCodes } from '../../../../runtime/cluster/commands/result.ts'
import { specBytesMax, rootSegmentsMax } from '../../../../runtime/cluster/state/home.ts'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { commandOf, steps } from '../state/command-generator.ts'
import { claimOf, decision, joinOf, StateFixture } from '../state/state-fixture.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

const claim = (more: object): Command => ({ type: 'claim', member: 1, claims: [claimOf('r', 1, more)] })

test.each<[string, Command]>([
  ['claims: top', claim({ top: '../r' })],
  ['claims: top', claim({ top: Array.from({ length: rootSegmentsMax + 1 }, () => 'a').join('/') })],
  ['claims: definition', claim({ definition: 'counter' })],
  ['claims: spec', claim({ spec: new Uint8Array(specBytesMax + 1) })],
  ['claims: ticket', claim({ ticket: -1 })],
  ['claims: onLoss', claim({ onLoss: 'panic' })],
  [
    'claims',
    { type: 'claim', member: 1, claims: Array.from({ length: batchMax + 1 }, () => claimOf('r', 1)) },
  ],
  ['name', joinOf('a/b')],
  ['peer', joinOf('a', { peer: 'x'.repeat(129) })],
  ['uid', joinOf('a', { uid: '' })],
  ['load', { type: 'update', number: 1, load: Number.NaN }],
  ['load', { type: 'update', number: 1, load: -0 }],
  ['atMs', { type: 'leave', number: 1, atMs: Infinity }],
  ['value', { type: 'set', key: 'k', value: 'x'.repeat(4_097) }],
  ['value', { type: 'set', key: 'k', value: '\uD800' }],
  [
    'decision: facts: value',
    { type: 'remove', number: 1, decision: { ...decision, facts: [{ name: 'n', value: Number.NaN }] } },
  ],
  ['shards: shard', { type: 'shed', member: 1, shards: [{ shard: 4_096, epoch: 1 }] }],
])('a command whose %s is wrong is refused before it is proposed', (at, command) => {
  expect(() => encodeCommand(command)).toThrow(
    expect.objectContaining({ code: 'command-invalid', message: expect.stringContaining(`${at}: `) }),
  )
})

test('rejects arbitrary bytes that are not a command', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      const command = decodeCommand(bytes)
      // The encoding is canonical.
      if (command !== undefined) expect(Buffer.compare(encodeCommand(command), bytes)).toBe(0)
    }),
    { numRuns: 2_000 },
  )
})

test('a mutated command, result or snapshot either decodes or is rejected cleanly', () => {
  fc.assert(
    fc.property(
      steps,
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      fc.boolean(),
      (story, where, flip, isCut) => {
        const state = new ClusterState()
        const spoil = (bytes: Uint8Array): Uint8Array => {
          const place = where % bytes.length
          if (isCut) return bytes.slice(0, place)
          return bytes.map((byte, index) => (index === place ? byte ^ flip : byte))
        }
        for (const [index, step] of story.slice(0, 20).entries()) {
          const command = commandOf(state, step, index)
          const spoilt = spoil(encodeCommand(command))
          const other = decodeCommand(spoilt)
          if (other !== undefined) expect(Buffer.compare(encodeCommand(other), spoilt)).toBe(0)
          const { answer } = state.apply(other ?? command)
          faultOf(() => decodeResult(spoil(encodeResult(answer))), 'answer-malformed')
        }
        const snapshot = spoil(snapshotState(state))
        faultOf(() => {
          const restored = restoreState(snapshot)
          const written = snapshotState(restored)
          // A mutated level can call for another format. Then nothing but the level may have changed.
          state.ledger.formatLevel = restored.formatLevel
          expect(Buffer.compare(written, written[0] === snapshot[0] ? snapshot : snapshotState(state))).toBe(
            0,
          )
          for (const [index, step] of story.slice(20).entries())
            restored.apply(commandOf(restored, step, 100 + index))
        }, 'snapshot-malformed')
      },
    ),
    // The example mutates the snapshot's level.
    { numRuns: 301, examples: [[[{ act: 'join', pick: [0, 0, 0, 0] }], 2, 2, false]] },
  )
})

test('does not allocate for an inflated length', () => {
  const bytes = Uint8Array.of(1, 9, 1, 0xff, 0xff, 0xff, 0x7f)
  expect(decodeCommand(bytes)).toBeUndefined()
})

test('rejects overlong and oversized varints', () => {
  expect(decodeCommand(Uint8Array.of(1, 3, 0x81, 0x00))).toBeUndefined()
  expect(decodeCommand(Uint8Array.of(1, 3, ...Array.from({ length: 9 }, () => 0xff), 1))).toBeUndefined()
  expect(decodeCommand(Uint8Array.of(1, 3, 1))).toEqual({ type: 'up', number: 1 })
  expect(decodeCommand(Uint8Array.of(2, 3, 1))).toBeUndefined()
  expect(decodeCommand(Uint8Array.of(1, 3, 1, 0))).toBeUndefined()
})

test('encodes every rejection code', () => {
  for (const code of refusalCodes) {
    const refusal = { type: 'refused', code, why: 'so' } as const
    expect(decodeResult(encodeResult(refusal))).toEqual(refusal)
  }
  expect(decodeResult(encodeResult(refusedCommand))).toEqual(refusedCommand)
})

test('batches as many claims as fit', () => {
  const large = Array.from({ length: 9 }, (_, n) =>
    claimOf(`r${n}`, n, { spec: new Uint8Array(specBytesMax) }),
  )
  expect(claimsThatFit(large)).toBe(3)
  const small = Array.from({ length: 2_000 }, (_, n) => claimOf(`r${n}`, n))
  expect(claimsThatFit(small)).toBe(batchMax)
  expect(claimsThatFit(small.slice(0, 5))).toBe(5)
  expect(claimsThatFit([])).toBe(0)
  for (const claims of [large.slice(0, 3), small.slice(0, batchMax)])
    expect(encodeCommand({ type: 'claim', member: 1, claims }).length).toBeLessThanOrEqual(commandBytesMax)
})

test('the largest result fits the size limit of the council', () => {
  const home = { top: 'x'.repeat(512), member: Number.MAX_SAFE_INTEGER, epoch: Number.MAX_SAFE_INTEGER }
  const fixture = new StateFixture('a', 'b')
  const tops = Array.from({ length: batchMax }, (_, number) => `r${number}/`.padEnd(250, 'x'))
  fixture.do({
    type: 'claim',
    member: 1,
    claims: tops.map((top, ticket) => claimOf(`${top}/${'y'.repeat(261)}`, ticket)),
  })
  expect(fixture.state.homeCount).toBe(batchMax)
  const answer = fixture.do({
    type: 'claim',
    member: 2,
    claims: tops.map((top, ticket) => claimOf(top, ticket)),
  })
  if (answer.type !== 'claims') throw new Error('The claims were refused')
  const results = answer.results.map((result) => ({ ...result, home }))
  expect(results.every(({ type }) => type === 'refused')).toBe(true)
  expect(encodeResult({ ...answer, results }).length).toBeLessThanOrEqual(answerBytesMax)
})

/** Runs a function that may throw only the expected fault. */
function faultOf(run: () => unknown, code: string): void {
  try {
    run()
  } catch (error) {
    if (!Fault.is(error) || error.code !== code) throw error
  }
}
