// Writes generated changes while faults happen, and compares what clients saw with the reference model.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import fc from 'fast-check'
import { connect } from 'troupe/client'
import { expect } from 'vitest'
import { eventually } from '../../../support/readiness.ts'
import { modelView } from './board-app.ts'
import type { app, Change } from './board-app.ts'

const owners = ['ada', 'bob']

/** Generates batches of changes, with the index of a fault to run during each, if any. */
function plan(steps: number, faults: number) {
  const change = fc.record({
    kind: fc.nat(4),
    owner: fc.constantFrom(...owners),
    text: fc.string({ unit: 'binary' }),
    target: fc.nat(20),
  })
  const batches = fc.array(
    fc.record({ board: fc.nat(2), changes: fc.array(change, { minLength: 1, maxLength: 3 }) }),
    {
      minLength: steps,
      maxLength: steps,
    },
  )
  const order = fc.shuffledSubarray([...Array(faults).keys()], { minLength: faults })
  return fc.sample(fc.record({ batches, order }), 1)[0]!
}

/** Each fault runs once, in a seeded order, while writes continue. */
export async function runModel(
  urls: readonly string[],
  faults: readonly (() => Promise<unknown>)[],
  stepsEach: number,
) {
  using cleanup = new DisposableStack()
  const clientOf = (owner: string, first: number) =>
    cleanup.use(
      connect<typeof app>([...urls.slice(first), ...urls.slice(0, first)], { token: `user:${owner}` }),
    )
  const boards = ['one', 'Tëam 2', 'three'].map((name) => ({ key: `${name}-model`, model: [] as Change[] }))
  const observers = owners.flatMap((owner, index) => {
    const client = clientOf(owner, index % urls.length)
    return boards.map(({ key, model }) => {
      const watch = client.entity('board', key).watch()
      const seen: (typeof watch.state)[] = []
      watch.subscribe((state) => seen.push(state))
      const events: unknown[] = []
      const read = async () => {
        // Every few events the reader starts over from the position that it has kept.
        for (let after: string | undefined; ;)
          for await (const { event, payload, position } of client.entity('board', key).events({ after })) {
            after = position
            if (events.push([event, payload]) % 5 === 0) break
          }
      }
      read().catch((fault: Error) => events.push(fault.message))
      return { owner, model, watch, seen, events }
    })
  })
  const writer = clientOf('writer', urls.length - 1)
  const query = writer.watchQuery('board', { where: { count: { gt: 0 } } })
  const { batches, order } = plan(faults.length * stepsEach, faults.length)
  let id = 0
  for (const [round, fault] of order.entries()) {
    let running: Promise<unknown> | undefined
    for (const [step, batch] of batches.slice(round * stepsEach, (round + 1) * stepsEach).entries()) {
      if (step === stepsEach >> 1) running = faults[fault]!()
      // Spreads the writes over a slow fault.
      if (running !== undefined) await Promise.race([running, sleep(300)])
      const { key, model } = boards[batch.board]!
      const changes = batch.changes.map(({ kind, owner, text, target }): Change => {
        if (kind === 0) return ['audited', text]
        return kind === 1 ? ['removed', id - target] : ['posted', { id: ++id, owner, text }]
      })
      const idempotencyKey = randomUUID()
      await eventually(() =>
        writer
          .entity('board', key)
          .ask('change', changes, { idempotencyKey })
          .catch((error: { code: string }) => expect(error.code).toBe('reply-lost')),
      )
      model.push(...changes)
    }
    await running
  }
  for (const { owner, model, watch, seen, events } of observers) {
    await eventually(() =>
      expect(watch.state).toMatchObject({ status: 'live', value: modelView(model, owner) }),
    )
    const exposed = model.filter(([event]) => event !== 'audited')
    await eventually(() =>
      expect(events.length >= exposed.length || typeof events.at(-1) === 'string').toBe(true),
    )
    expect(events).toEqual(exposed)
    const values = seen.filter(({ value }) => value !== undefined)
    expect(seen.filter(({ status }) => status === 'failed')).toEqual([])
    for (const [index, { value, version }] of values.entries()) {
      expect(value).toEqual(modelView(model.slice(0, value!.count), owner))
      expect(version).toBeGreaterThanOrEqual(values[index - 1]?.version ?? 0)
      expect(value!.count).toBeGreaterThanOrEqual(values[index - 1]?.value?.count ?? 0)
    }
  }
  const rows = boards.map(({ key, model }) => ({ key, fields: { count: model.length } }))
  await eventually(() => expect(query.state.value?.rows).toEqual(expect.arrayContaining(rows)))
  return {
    interruptions: observers.flatMap(({ seen }) => seen.filter(({ status }) => status === 'stale')).length,
  }
}
