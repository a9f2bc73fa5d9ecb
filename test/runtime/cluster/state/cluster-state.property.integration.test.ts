// Cluster state invariants under random commands: unique homes, increasing epochs, colocation and determinism.
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ClusterState } from '../../../../runtime/cluster/state/cluster-state.ts'
import {
  decodeResult,
  decodeCommand,
  encodeResult,
  encodeCommand,
} from '../../../../runtime/cluster/commands/command-codec.ts'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { commandOf, steps } from './command-generator.ts'
import { StateChecker } from './state-checker.ts'

const runs = { numRuns: 400 }

test('change events are complete and invariants hold', () => {
  fc.assert(
    fc.property(steps, (story) => {
      const state = new ClusterState()
      const witness = new StateChecker()
      for (const [index, step] of story.entries()) {
        const before = snapshotState(state)
        const applied = state.apply(commandOf(state, step, index))
        witness.hear(state, applied)
        if (applied.answer.type === 'refused') expect(snapshotState(state)).toEqual(before)
      }
      expect(witness.flaws).toEqual([])
    }),
    runs,
  )
})

test('replicas of the same log have identical snapshots, including a restored one', () => {
  fc.assert(
    fc.property(steps, fc.nat(60), (story, restoredAt) => {
      const one = new ClusterState()
      let other = new ClusterState()
      for (const [index, step] of story.entries()) {
        if (index === restoredAt % story.length) other = restoreState(snapshotState(other))
        const command = commandOf(one, step, index)
        const bytes = encodeCommand(command)
        const decoded = decodeCommand(bytes)
        if (decoded === undefined) throw new Error('A command was not decoded')
        expect(decoded).toEqual(command)
        const first = one.apply(command)
        const second = other.apply(decoded)
        // Computing a diff would take longer than shrinking.
        expect(isDeepStrictEqual(second, first)).toBe(true)
        expect(decodeResult(encodeResult(first.answer))).toEqual(first.answer)
      }
      expect(Buffer.compare(snapshotState(one), snapshotState(other))).toBe(0)
    }),
    runs,
  )
})
