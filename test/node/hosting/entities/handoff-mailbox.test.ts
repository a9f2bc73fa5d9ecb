// Tests that a shard handoff collects all unhandled messages.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { MigrationHarness } from '../../../runtime/migration/harness.ts'
import { defineActor } from 'troupe'
import { handoffStopMsMax } from '../../../../node/hosting/shard-handoff/timings.ts'
import { stopForHandoff } from '../../../../node/hosting/shard-handoff/handoff-stop.ts'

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

async function spawnHoarder() {
  const mail: unknown[] = []
  const stop = () => stopForHandoff(carrier.cell('gate'), ({ payload }) => mail.push(payload))
  return { old: await carrier.spawn(hoarder, 'gate'), mail, stop }
}

test('collects stashed messages in order, except timer ticks', async () => {
  const { old, mail, stop } = await spawnHoarder()
  old.tell('beat', 1)
  old.tell('note', 'one')
  await carrier.clock.advance(2)
  old.tell('note', 'two')
  await carrier.clock.settle()
  expect(carrier.books().stashed).toBe(3)
  old.tell('note', 'three')
  ending.resolve()
  stop()
  await carrier.clock.settle()
  expect(mail).toEqual(['one', 'two', 'three'])
})

test('collects messages received during the stopping hook, despite repeated handoff requests', async () => {
  const { old, mail, stop } = await spawnHoarder()
  stop()
  await carrier.clock.settle()
  old.tell('note', 'one')
  stop()
  await carrier.clock.advance(handoffStopMsMax + 1)
  old.tell('note', 'two')
  ending.resolve()
  await carrier.clock.settle()
  expect(mail).toEqual(['one', 'two'])
})
