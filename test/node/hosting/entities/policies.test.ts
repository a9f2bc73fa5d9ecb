// Tests the pure passivation, sweep, capacity and cooldown policies.
import { expect, test } from 'vitest'
import { Fault } from 'troupe'
import { failedExit, KILLED, STOPPED } from '../../../../runtime/protocol/exit.ts'
import {
  cooldownMsMax,
  Cooldowns,
  cooldownsKeptMax,
  nextCooldown,
} from '../../../../node/hosting/entities/cooldown.ts'
import {
  passivationBlockers,
  passivationBlocker,
  sweepPeriodMs,
  sweepDecision,
} from '../../../../node/hosting/entities/passivation-policy.ts'
import { checkCapacity } from '../../../../node/hosting/entities/entity-types.ts'
import type { PassivationInput } from '../../../../node/hosting/entities/passivation-policy.ts'

const idle: PassivationInput = {
  isBusy: false,
  hasMail: false,
  children: 0,
  timers: 0,
  stashed: 0,
  watchers: 0,
  watching: 0,
  accepted: 1,
  isUnsaved: false,
}

const problems: readonly [Partial<PassivationInput>, string][] = [
  [{ isBusy: true }, 'busy'],
  [{ hasMail: true }, 'mail'],
  [{ children: 1 }, 'children'],
  [{ timers: 1 }, 'timers'],
  [{ stashed: 1 }, 'stash'],
  [{ watchers: 1 }, 'watched'],
  [{ watching: 1 }, 'watching'],
  [{ isUnsaved: true }, 'unsaved'],
  [{ accepted: 0 }, 'fresh'],
]

test('a used, idle entity can be passivated', () => {
  expect(passivationBlocker(idle, false)).toBeUndefined()
})

test.each(problems)('%j blocks passivation with %s', (facts, reason) => {
  expect(passivationBlocker({ ...idle, ...facts }, false)).toBe(reason)
})

test('covers every blocker', () => {
  expect(problems.map(([, reason]) => reason).toSorted()).toEqual([...passivationBlockers].toSorted())
})

test('a fresh entity can be passivated after a long idle time', () => {
  expect(passivationBlocker({ ...idle, accepted: 0 }, true)).toBeUndefined()
})

test.each([
  [true, 0, 'used'],
  [true, 5_000, 'used'],
  [false, 999, 'wait'],
  [false, 1_000, 'due'],
] as const)('a sweep with changed=%s after %i ms decides %s', (isChanged, nowMs, verdict) => {
  expect(sweepDecision({ isChanged, usedMs: 0, nowMs, idleMs: 1_000 })).toBe(verdict)
})

test('sweeps four times per idle period', () => {
  expect(sweepPeriodMs(60_000)).toBe(15_000)
  expect(sweepPeriodMs(1)).toBe(1)
})

test.each([
  [9, 99, 'room'],
  [10, 99, 'kind-full'],
  [9, 100, 'node-full'],
  [10, 100, 'kind-full'],
] as const)('with %i of 10 and %i of 100 active the result is %s', (resident, nodeResident, expected) => {
  expect(checkCapacity({ resident, residentMax: 10, nodeResident, nodeResidentMax: 100 })).toBe(expected)
})

test('the cooldown doubles up to a minute and resets after a minute without failures', () => {
  let cooldown = nextCooldown(undefined, 0)
  const pausesMs = [cooldown.untilMs]
  for (let attempt = 2; attempt <= 8; attempt++) {
    const nowMs = cooldown.untilMs
    cooldown = nextCooldown(cooldown, nowMs)
    pausesMs.push(cooldown.untilMs - nowMs)
  }
  expect(pausesMs).toEqual([1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000])
  expect(nextCooldown(cooldown, cooldown.untilMs + cooldownMsMax + 1).attempt).toBe(1)
})

test('only permanent failures start a cooldown, and the oldest is evicted at the limit', () => {
  const cooldowns = new Cooldowns()
  const failed = failedExit(new Fault('a-fault', 'a: b', { hint: 'c' }))
  expect([STOPPED, KILLED, failed].map((exit, index) => cooldowns.note(`x/${index}`, exit, 0))).toEqual([
    false,
    false,
    true,
  ])
  for (let count = 0; count < cooldownsKeptMax - 1; count++) cooldowns.note(`y/${count}`, failed, 0)
  expect(cooldowns.isCooling('x/2', 1)).toBe(true)
  cooldowns.note('z', failed, 0)
  expect(cooldowns.isCooling('x/2', 1)).toBe(false)
  expect(cooldowns.isCooling('z', 999)).toBe(true)
  expect(cooldowns.isCooling('z', 1_000)).toBe(false)
})
