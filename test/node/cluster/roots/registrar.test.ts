// Tests batching and retries of name claims and releases.
import { expect, test } from 'vitest'
import { claimsWaitingMax, Registrar, releaseRetryMs } from '../../../../node/cluster/roots/registrar.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'
import type { Claim, Command } from '../../../../runtime/cluster/commands/command.ts'

function claimOf(top: string): Claim {
  return {
    top,
    onLoss: 'rehome',
    definition: 'soul@1',
    spec: new Uint8Array(1),
    isSingleton: false,
    ticket: 1,
  }
}

class Desk {
  readonly clock = new ManualClock()
  readonly proposed: Command[] = []
  readonly registrar: Registrar
  answer: (command: Command) => Promise<CommandResult>

  constructor(answer: (command: Command) => Promise<CommandResult>) {
    this.answer = answer
    this.registrar = new Registrar({
      clock: this.clock,
      member: () => 4,
      propose: (command) => {
        this.proposed.push(command)
        return this.answer(command)
      },
    })
  }
}

function granted(command: Command): Promise<CommandResult> {
  if (command.type !== 'claim') return Promise.resolve({ type: 'counted', count: 1 })
  const results = command.claims.map((_, index) => ({ type: 'claimed' as const, epoch: 10 + index }))
  return Promise.resolve({ type: 'claims', results })
}

test('batches claims from one turn and returns each epoch', async () => {
  const { clock, registrar, proposed } = new Desk(granted)
  const claims = [registrar.claim(claimOf('one')), registrar.claim(claimOf('two'))]
  await clock.settle()
  expect(await Promise.all(claims)).toEqual([10, 11])
  expect(proposed).toHaveLength(1)
})

test('reports "name-taken" for a taken name and "council-unreachable" for a malformed result', async () => {
  const desk = new Desk(() =>
    Promise.resolve({
      type: 'claims',
      results: [{ type: 'taken', home: { top: 'x', member: 1, epoch: 2 } }],
    }),
  )
  await expect(desk.registrar.claim(claimOf('x'))).rejects.toMatchObject({ code: 'name-taken' })
  desk.answer = () => Promise.resolve({ type: 'counted', count: 0 })
  await expect(desk.registrar.claim(claimOf('x'))).rejects.toMatchObject({
    code: 'council-unreachable',
    outcome: 'unknown',
  })
})

test('rejects every claim of a rejected batch', async () => {
  const desk = new Desk(() => Promise.resolve({ type: 'refused', code: 'member-draining', why: 'it drains' }))
  await expect(desk.registrar.claim(claimOf('x'))).rejects.toMatchObject({ code: 'member-draining' })
})

test('rejects with "homes-full" when the queue is full', () => {
  const desk = new Desk(() => new Promise(() => undefined))
  for (let count = 0; count < claimsWaitingMax; count++) void desk.registrar.claim(claimOf('x'))
  expect(() => desk.registrar.claim(claimOf('x'))).toThrow(
    expect.objectContaining({ code: 'homes-full' }) as Error,
  )
})

test('retries a release until it commits', async () => {
  const desk = new Desk(() => Promise.reject(new Error('no leader')))
  desk.registrar.release({ top: 'x', epoch: 5 })
  await desk.clock.advance(releaseRetryMs)
  expect(desk.proposed).toHaveLength(2)
  desk.answer = granted
  await desk.clock.advance(10 * releaseRetryMs)
  expect(desk.proposed.at(-1)).toEqual({ type: 'release', member: 4, homes: [{ top: 'x', epoch: 5 }] })
  expect(desk.proposed).toHaveLength(3)
  desk.registrar.close()
})

test('counts queued releases towards the limit', async () => {
  const silent = (): Promise<CommandResult> => new Promise(() => undefined)
  const { registrar } = new Desk(silent)
  for (let index = 0; index < claimsWaitingMax; index++) registrar.release({ top: `r${index}`, epoch: 1 })
  expect(() => registrar.claim(claimOf('one'))).toThrow(expect.objectContaining({ code: 'homes-full' }))
})
