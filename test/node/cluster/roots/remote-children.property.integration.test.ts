// Property test of remote children under random crashes, partitions and freezes.
import { expect, test } from 'vitest'
import { boss } from '../fixtures/remote-family.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const file = new URL('../fixtures/remote-family.ts', import.meta.url).pathname
const names = ['a', 'b', 'c', 'd']
const seeds = Number(process.env['SEEDS'] ?? 12)
const first = Number(process.env['FIRST'] ?? 1)

async function story(seed: number): Promise<void> {
  const random = seededRandom(`family ${seed}`)
  const pick = <T>(from: readonly T[]): T => from[random.integer(from.length)]!
  await using cluster = new TestCluster({ seed, shape: { latencyMs: 1, jitterMs: 2 } })
  await cluster.startAll(names, { load: [file] })
  await cluster.until(() =>
    cluster.running.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 4),
  )
  await cluster.through(cluster.node('a').node.spawn(boss, { name: 'chief', restart: 'permanent' }, ''))
  const acting = (path: string): string[] =>
    cluster.running.flatMap(({ name, node, cluster: own }) => {
      const cell = node.runtime.cellAt(path)
      return own.mayAct && cell !== undefined && cell.self !== undefined ? [name] : []
    })
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      await cluster.advance(100)
      for (const path of ['chief', 'hand'])
        expect([seed, path, acting(path).length <= 1]).toEqual([seed, path, true])
    }
  }
  for (let trouble = 0; trouble < 4; trouble++) {
    const name = pick(names)
    const act = pick(['kill', 'cut', 'freeze', 'fail', 'stop', 'fail'] as const)
    const { node } = cluster.node(pick(names))
    if (act === 'kill') {
      cluster.kill(name)
      await pass(random.integer(4_000))
      await cluster.start(name, { load: [file] })
    } else if (act === 'cut') {
      const heal = cluster.cutOff([name], pick(['drop', 'reset'] as const))
      await pass(random.integer(6_000))
      heal()
    } else if (act === 'freeze') {
      cluster.freeze(name)
      await pass(random.integer(6_000))
      cluster.thaw(name)
    } else if (act === 'fail') node.find('hand')?.tell('fail')
    else node.find('chief')?.tell('dismiss')
    await pass(random.integer(3_000))
  }
  cluster.running[0]?.node.find('chief')?.kill()
  await pass(40_000)
  expect([seed, acting('chief').length, acting('hand').length]).toEqual([seed, 1, 1])
  const { node } = cluster.running[0]!
  expect(await cluster.through(node.find('chief')!.ask('work', 1))).toBe(1)
}

test('a child has at most one incarnation, and exactly one after recovery', async () => {
  for (let seed = first; seed < first + seeds; seed++) await story(seed)
})
