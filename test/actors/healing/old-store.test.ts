// The store of a healing loop that has seen thousands of incidents.
import { serialize } from 'node:v8'
import { expect, test } from 'vitest'
import { newIncident } from '../../../actors/healing/incident.ts'
import { store } from '../../../actors/healing/knowledge/store.ts'

test('its state stops growing', () => {
  const { state: create, events } = store.spec
  const state = create()
  const sizes = []
  for (let id = 1; id <= 6_000; id++) {
    const atMs = 1e12 + id * 3_600_000
    const opened = newIncident(
      { cause: { kind: 'stuck', subject: `worker/${id}`, summary: 'It is stuck' } },
      atMs,
    )
    const attempts = [{ id: opened.uid, atMs, option: { action: 'restart' }, outcome: 'healed' }]
    for (const change of [
      { type: 'incident', value: { ...opened, attempts, closedMs: atMs } },
      { type: 'published', id },
    ])
      events.committed(state, { id: `${change.type} ${id}`, atMs, change })
    if (id % 3_000 === 0) sizes.push(serialize(state).length)
  }
  expect(state.lastId).toBe(6_000)
  expect(sizes[1] / sizes[0]).toBeLessThan(1.01)
})
