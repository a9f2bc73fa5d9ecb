// Tests that a shard handoff forwards all unhandled messages.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { MigrationHarness } from '../../runtime/migration/harness.ts'
import { defineActor } from 'troupe'
import { stopForHandoff, handoffStopMsMax } from '../../../node/entities/handoff-stop.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'

let carrier = new MigrationHarness()
let ending = Promise.withResolvers<void>()
beforeEach(() => {
  carrier = new MigrationHarness()
  ending = Promise.withResolvers()
})
afterEach(async () => {
  carrier.books()
  await carrier.stop()
})

/** Stashes all notes and stops slowly. */
const hoarder = defineActor('hoarder', {
  state: () => ({}),
  stopping: () => ending.promise,
  on: {
    note: (self, _what: string) => self.stash(),
    beat: (self, ms: number) => self.after(ms, 'note', 'a beat'),
  },
})

/** The next incarnation, on the other node. */
const heir = defineActor('heir', {
  state: () => ({ notes: [] as string[] }),
  on: {
    note: (self, what: string) => void self.state.notes.push(what),
    notes: (self) => self.state.notes,
  },
})

async function spawnBoth(): Promise<{ readonly old: LocalRef; readonly notes: () => Promise<unknown> }> {
  const old = await carrier.spawn(hoarder, 'gate')
  const next = await carrier.b.spawn(heir, 'gate')
  return { old, notes: () => next.ask('notes') }
}

test('forwards stashed messages in order, except timer ticks', async () => {
  const { old, notes } = await spawnBoth()
  old.tell('beat', 1)
  old.tell('note', 'one')
  await carrier.clock.advance(2)
  old.tell('note', 'two')
  await carrier.clock.settle()
  expect(carrier.books().stashed).toBe(3)
  old.tell('note', 'three')
  ending.resolve()
  stopForHandoff(carrier.cell('gate'))
  await carrier.clock.settle()
  expect(await notes()).toEqual(['one', 'two', 'three'])
})

test('forwards messages received during the stopping hook, despite repeated handoff requests', async () => {
  const { old, notes } = await spawnBoth()
  stopForHandoff(carrier.cell('gate'))
  await carrier.clock.settle()
  old.tell('note', 'one')
  stopForHandoff(carrier.cell('gate'))
  await carrier.clock.advance(handoffStopMsMax + 1)
  old.tell('note', 'two')
  ending.resolve()
  await carrier.clock.settle()
  expect(await notes()).toEqual(['one', 'two'])
})
