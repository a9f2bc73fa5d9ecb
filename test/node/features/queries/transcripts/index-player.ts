// Plays events on a lone node whose second release indexes a further field, under the same `indexVersion`.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, startNode } from 'troupe'
import { expect, onTestFinished } from 'vitest'
import { holdBuilds } from '../tickets/hold-build.ts'
import type { Player } from './transcript.ts'

const meterOf = (release: string) =>
  defineEntity('meter', {
    state: () => ({ value: 0 }),
    index: release === '1' ? ({ value }) => ({ value }) : ({ value }) => ({ value, twice: 2 * value }),
    indexVersion: 1,
    on: { set: ({ state }, value: number) => (state.value = value) },
  })

export function indexPlayer(): Player {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-transcript-'))
  let [node, meter, resumeBuilds] = []
  onTestFinished(async () => {
    await node?.stop()
    folder.remove()
  })
  const typeIndex = async () => (await node.queries.following()).indexes.of(meter)

  async function untilBuilt(): Promise<void> {
    await expect.poll(async () => (await typeIndex()).own.index.isBuilt, { timeout: 30_000 }).toBe(true)
  }

  async function start(release: string, held: string | undefined): Promise<void> {
    await node?.stop()
    if (held !== undefined) resumeBuilds = holdBuilds()
    meter = meterOf(release)
    const apps = [defineApp({ name: 'meters', entities: [meter] })]
    node = await startNode({ journal: folder.path, log: false, apps })
    await (await typeIndex()).serving()
    if (held === undefined) await untilBuilt()
  }

  async function query(field: string, value: string, timeoutMs: string = '30000'): Promise<string> {
    const where = { [field]: { gte: Number(value) } }
    return await node.query(meter, { where, timeoutMs: Number(timeoutMs) }).then(
      ({ rows }) => rows.map(({ key, fields }) => `${key} ${JSON.stringify(fields)}`).join(', '),
      ({ code }) => `fails with ${code}`,
    )
  }

  return {
    async state() {
      const { own, previous } = await typeIndex()
      return [
        `own table ${own.index.isBuilt ? 'built' : 'being built'}; previous table ${previous ? 'in use' : 'not in use'}`,
      ]
    },
    events: [
      [/^release (\d) starts(, and its build is held)?$/, start],
      [
        /^set (\w+) to (\d+)$/,
        async (key, value) => void (await node.entity(meter, key).ask('set', Number(value))),
      ],
      [/^query (\w+) >= (\d+)(?: for at most (\d+) ms)?$/, query],
      [/^the build finishes$/, () => (resumeBuilds(), untilBuilt())],
    ],
  }
}
