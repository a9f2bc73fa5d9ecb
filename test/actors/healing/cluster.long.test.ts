// The loop on real processes: its node is killed during an action, and the provider brings the node back.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'
import { serveProcesses } from '../../support/serve.ts'
import { eventsOf, eventually, incidentWith } from './support.ts'

test('an action survives the loss of its node without running twice', async () => {
  const app = join(import.meta.dirname, 'cluster-app.ts')
  const healing = { ...quickHealing, risk: { 'add-node': 'low' } }
  const releases = { v1: [`--app=${app}`, `--set=healing=${JSON.stringify(healing)}`] }
  const provider = { type: 'local', node: 'n1', attached: true, release: 'v1', releases }
  await using cluster = await serveProcesses({
    count: 2,
    apps: [app],
    config: { healing: { ...healing, provider } },
  })
  const [{ call, data }] = cluster.nodes
  const resolved = (row: object) =>
    vi.waitFor(
      async () =>
        expect(await call('healing incidents')).toContainEqual(
          expect.objectContaining({ ...row, status: 'resolved' }),
        ),
      { timeout: 200_000, interval: 500 },
    )
  const run = async (action: string, args = {}) =>
    resolved({ id: (await call('healing run', { action, args })).incident })

  await run('add-node')
  await run('move', { actor: 'healing/store', to: 'n1-1' })
  const file = join(cluster.folder, 'pages')
  const { incident } = await call('healing run', { action: 'page', args: { file } })
  await eventually(() => expect(readFileSync(file, 'utf8')).toBe('n1-1\n'))
  process.kill(
    JSON.parse(readFileSync(join(data, 'apps/healing/nodes/n1-1/service.json'), 'utf8')).pid,
    'SIGKILL',
  )

  await resolved({ kind: 'node-down', subject: 'n1-1', action: 'restart-node' })
  expect(eventsOf(await incidentWith(call, incident, { closedMs: expect.any(Number) }))).toContain(
    'interrupted',
  )
  expect(readFileSync(file, 'utf8')).toBe('n1-1\n')
  expect(await call('healing nodes')).toEqual([{ name: 'n1-1', release: 'v1', isRunning: true }])
})
