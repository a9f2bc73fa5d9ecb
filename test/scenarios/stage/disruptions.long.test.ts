// One file stalls and slows real nodes: local ones, and attached ones that have opted in.
import { fileURLToPath } from 'node:url'
import { playScenario } from 'troupe/testing'
import { expect, test } from 'vitest'
import { startLocalNodes } from '../../../node/cluster/local/local-nodes.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { expectKept } from '../../support/scenario.ts'

const file = fileURLToPath(new URL('disruptions.ts', import.meta.url))

async function playAttached(
  optedIn: string | undefined,
  play: typeof playScenario,
  threads = 0,
): Promise<void> {
  const words = (name: string) => [
    `--threads=${threads}`,
    '--load=./scenarios/stories/hello/counter.ts',
    ...(name === optedIn ? ['--load=./scenarios/chaos/index.ts'] : []),
  ]
  await using nodes = await startLocalNodes(2, { clock: new SystemClock(), words })
  const { folder, passphraseFile, seeds } = await nodes.admit('stage')
  await play(file, { mode: 'attach', cluster: folder, passphraseFile, address: seeds, chaos: true })
  expect(JSON.parse(await nodes.run('n1', 'homes'))).toMatchObject({ data: { homes: [] } })
}

test('local processes', () => expectKept(file, { mode: 'local' }))

test.each([0, 2])('attached nodes with %i worker threads', (threads) =>
  playAttached('n2', expectKept, threads),
)

test.each([
  ['n1', '"n2" has not opted in'],
  [undefined, 'no node has opted in'],
])('refuses to disrupt n2 if the node that has opted in is %s', async (optedIn, message) => {
  await expect(playAttached(optedIn, playScenario)).rejects.toThrow(message)
})
