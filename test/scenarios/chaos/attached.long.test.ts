// Tests that attached chaos runs affect only opted-in nodes.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { fileURLToPath } from 'node:url'
import { runAttached } from '../../../scenarios/chaos/attach/attached-run.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { startLocalNodes } from '../../../node/cluster/local/local-nodes.ts'
import { startNode } from '../../../node/start-node.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import type { LocalNodes, LocalNodesOptions } from '../../../node/cluster/local/local-nodes.ts'
import type { AttachedOutcome } from '../../../scenarios/chaos/attach/attached-run.ts'
import type { Node } from '../../../node/node.ts'

const guest = fileURLToPath(new URL('../../../scenarios/chaos/attach/guest.ts', import.meta.url))
const clock = new SystemClock()

/** Starts the controller's node, which could also host guests. */
async function attached(nodes: LocalNodes): Promise<Node> {
  const { folder, passphraseFile, seeds } = await nodes.admit('chaos')
  return await startNode({ name: 'chaos', load: [guest], cluster: { folder, passphraseFile, seeds } })
}

/** Stops after a given number of faults. */
function run(node: Node, count: number): Promise<AttachedOutcome> {
  const enough = new AbortController()
  let begun = 0
  return runAttached({
    node,
    clock,
    // With two nodes and the run's own it begins with "die", "die" and "stall".
    random: seededRandom('attached 6'),
    faults: ['die', 'stall'],
    lastsMs: 600_000,
    healMs: 60_000,
    signal: enough.signal,
    progress: () => void (++begun === count && enough.abort()),
  })
}

test('repeatedly kills opted-in nodes and waits for recovery', async () => {
  const options: LocalNodesOptions = {
    clock,
    words: (name) => (name === 'n1' ? [] : ['--load', guest]),
    // Act as the external process supervisor.
    changed: ({ name, status }) => {
      if (status !== 'off') return
      ended.push(name)
      up.nodes?.start(name).catch(() => undefined)
    },
  }
  const up: { nodes?: LocalNodes } = {}
  const ended: string[] = []
  await using nodes = await startLocalNodes(2, options)
  up.nodes = nodes
  await using node = await attached(nodes)
  const { nodes: willing, done, judgements } = await run(node, 3)
  expect(willing).toEqual(['n2'])
  expect(done.map(({ fault }) => fault)).toEqual(['die', 'die', 'stall'])
  expect(ended).toEqual(['n2', 'n2'])
  expect(judgements.filter(({ verdict }) => verdict.holds !== true)).toEqual([])
})

test('reports an operation of the app that always fails, but no refusal', async () => {
  const app = fileURLToPath(new URL('careless-app.ts', import.meta.url))
  using data = mkdtempDisposableSync(join(tmpdir(), 'troupe-attached-'))
  await using nodes = await startLocalNodes(1, {
    clock,
    words: () => ['--load', guest, '--load', app, '--journal', data.path],
  })
  await using node = await attached(nodes)
  const ask = () =>
    Promise.allSettled(['ring', 'refuse'].map((name) => node.lookup(`alarm/${name}`).ask(name)))
  using _ = setInterval(ask, 200)
  const { signal } = new AbortController()
  const options = {
    node,
    clock,
    signal,
    random: seededRandom(1),
    faults: ['stall'],
    lastsMs: 100,
    healMs: 60_000,
  }
  const { done, judgements } = await runAttached(options)
  expect(done[0].appFailures.join()).toMatch(/alarm ring failed (\d+) of \1 times .*handler-failed/)
  expect(judgements.at(-1).verdict).toMatchObject({
    holds: false,
    reason: expect.stringMatching(/^alarm ring[^;]*$/),
  })
})

test('refuses to run if no node has opted in', async () => {
  await using nodes = await startLocalNodes(1, { clock })
  await using node = await attached(nodes)
  await expect(run(node, 1)).rejects.toMatchObject({ code: 'chaos-refused' })
})
