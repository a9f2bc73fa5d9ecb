// Seeded trees of pools and children with backoffs. They are made at import, so that every node can load them.
import { defineApp, definePool, defineSupervisor } from 'troupe'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { client, counter } from './actors.ts'

/** Of a pool, and of the generated backoffs. */
export const longestBackoffMs = 5_000
const firstSeed = Number(process.env['TEST_SEED'] ?? 1)
const actors = [client, counter]

function generateTree(seed: number) {
  const random = seededRandom(`tree ${seed}`)
  const pick = (list) => list[random.integer(list.length)]
  const placement = () => (random.integer(4) === 0 ? { place: 'anywhere' } : {})
  const paths = { roots: ['top'], parents: ['top'], servers: [] }
  let lastId = 0

  function child(parent: string, depth: number) {
    const kind = pick(['client', 'client', 'counter', 'pool', ...(depth < 2 ? ['tree', 'tree'] : [])])
    const line = { name: `${kind}-${seed}-${++lastId}`, ...placement() }
    const path = line.place === undefined ? `${parent}/${line.name}` : line.name
    if (line.place !== undefined) paths.roots.push(path)
    if (kind !== 'tree') paths.servers.push(path)
    if (kind === 'counter') return { ...line, actor: counter }
    if (kind === 'client')
      return { ...line, actor: client, backoff: { maxMs: pick([1_000, longestBackoffMs]) } }
    paths.parents.push(path)
    const routing = pick(['round-robin', 'least-busy', 'consistent-hash'])
    const actor =
      kind === 'tree'
        ? supervisor(line.name, path, depth + 1)
        : definePool(line.name, {
            worker: client,
            size: pick([1, 3]),
            routing,
            key: (_, key) => key,
            ...placement(),
          })
    actors.push(actor)
    return { ...line, actor }
  }

  function supervisor(name: string, path: string, depth: number) {
    const children = Array.from({ length: pick([2, 3]) }, () => child(path, depth))
    return defineSupervisor(name, {
      strategy: pick(['one-for-one', 'one-for-all', 'rest-for-one']),
      children,
    })
  }

  const definition = supervisor(`top-${seed}`, 'top', 0)
  actors.push(definition)
  return { seed, definition, ...paths }
}

export const trees = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 12) }, (_, index) =>
  generateTree(firstSeed + index),
)
export const app = defineApp({ name: 'generated-trees', actors })
