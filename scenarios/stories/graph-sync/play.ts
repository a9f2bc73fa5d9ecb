// Graph scenario: three devices edit while offline, two are killed, and all converge.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineScenario } from 'troupe/testing'
import { DeviceProcess } from './device-process.ts'
import type { QueryResult } from 'troupe/graph'

const withinMs = 90_000
const notesEach = 10
const query = { match: [{ node: 'n' }], select: ['n', 'n.text'], order: ['n'] }

async function haveConverged(devices: readonly DeviceProcess[]): Promise<boolean> {
  const results = await Promise.all(devices.map((device) => device.call('query', { query })))
  return new Set(results.map((result) => JSON.stringify(result))).size === 1
}

export const graphSync = defineScenario({
  summary: 'Three devices edit a knowledge graph while offline, two are killed, and all converge.',
  modes: ['local'],
  promise: '3 devices agree on 32 notes, with 3 of 3 concurrent edits; the deleted draft reads "edited"',

  async play(stage) {
    await using cleanup = new AsyncDisposableStack()
    const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-graph-'))).path
    const create = (name: string): DeviceProcess =>
      cleanup.adopt(new DeviceProcess(name, folder), (device) => device.kill())
    const devices = [create('laptop'), create('phone'), create('tablet')] as const
    const [laptop, phone, tablet] = devices
    await Promise.all(devices.map((device) => device.start()))
    for (const id of ['plan', 'draft']) await laptop.call('put', { id, text: 'Plan\n' })
    for (const device of [phone, tablet])
      await device.call('pair', { code: (await laptop.call<{ code: string }>('invite')).code })
    await stage.until('the first notes have reached all devices', () => haveConverged(devices), withinMs)
    stage.say('phone and tablet are paired with laptop')

    for (const device of devices) await device.call('sync', { action: 'pause' })
    await laptop.call('delete', { id: 'draft' })
    await phone.call('put', { id: 'draft', text: 'edited' })
    for (const device of devices) {
      await device.call('put', { id: 'plan', text: `Plan\nfrom ${device.name}\n` })
      for (let index = 0; index < notesEach; index++)
        await device.call('put', { id: `${device.name}/${index}`, text: 'See [[plan]].' })
    }
    stage.say('offline, all edit one note and add 10; laptop deletes a draft that phone edits')
    await tablet.kill()
    stage.say('tablet is killed before it has sent anything')
    for (const device of [laptop, phone]) await device.call('sync', { action: 'resume' })
    await phone.kill()
    stage.say('phone is killed as it reconnects')
    await Promise.all([phone.start(), tablet.start()])
    await tablet.call('sync', { action: 'resume' })
    await stage.until('the devices have converged', () => haveConverged(devices), withinMs)

    const { rows } = await tablet.call<QueryResult>('query', { query })
    const textOf = (id: string): string => String(rows.find((row) => row['n'] === id)?.['n.text'])
    const edits = devices.filter(({ name }) => textOf('plan').includes(`from ${name}\n`)).length
    return `3 devices agree on ${rows.length} notes, with ${edits} of 3 concurrent edits; the deleted draft reads "${textOf('draft')}"`
  },
})
