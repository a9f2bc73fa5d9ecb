// Generated apps go through a good, a broken and a good release, with kills. All acknowledged work takes effect once.
import { expect } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'

const silentBreaks = ['loops', 'breaks its index', 'hangs', 'asks a random key', 'loops']
const thrownBreaks = [
  'throws',
  'throws after its change',
  'renamed',
  'stricter schema',
  'unstorable',
  'asks late',
]
const handlers = ['h0', 'h1', 'h2']
const keys = ['a', 'b', 'c', 'd']

/** With `isSilent`, the bugs are those that need a worker thread or that throw outside a handler. */
export async function playBadRelease(store, seed: number, isSilent = false) {
  const breaks = isSilent ? silentBreaks : thrownBreaks
  const random = seededRandom(`bad release ${seed}`)
  const pick = <T>(all: readonly T[]) => all[random.integer(all.length)]!
  const requests: any[] = []
  let current
  const ask = (type, key, name, payload?, idempotencyKey?) =>
    store.through(
      (pick<any>(store.nodes()).entity(current[type], key) as any).ask(name, payload, {
        retry: true,
        idempotencyKey,
      }),
    )
  /** Ids in the order of their answers. A request that was refused is answered when it is sent again. */
  const acknowledged: string[] = []
  const acknowledgedBefore = new Map<string, string[]>()
  async function send(request) {
    if (!acknowledgedBefore.has(request.id)) acknowledgedBefore.set(request.id, [...acknowledged])
    if (['tell', 'timer'].includes(request.kind))
      await ask('list', request.from, request.kind, request, request.id)
    else await ask('job', request.id, 'start', request)
    acknowledged.push(request.id)
  }
  const countStuck = () => store.nodes().reduce((sum, node) => sum + node.entityManager.stuck.count, 0)

  const broken = Object.fromEntries(
    handlers.map((name, index) => [name, breaks[(seed + 2 * index) % breaks.length]!]),
  )
  const hasEvents = random.next() < 0.5
  const refused: any[] = []
  for (const faults of [{}, broken, {}]) {
    const url = new URL(
      `release-app.ts?${encodeURIComponent(JSON.stringify([hasEvents, faults]))}`,
      import.meta.url,
    ).href
    const options = isSilent ? { load: [url], threads: 1 } : undefined
    current = await import(url)
    current.loops.block = store.block
    await store.deploy(current.app, undefined, options)
    for (const request of refused.splice(0)) await send(request)
    for (let count = 0; count < 24; count++) {
      const request = {
        id: `r${requests.length}`,
        kind: pick(['tell', 'tell', 'timer', 'ask', 'transact']),
        from: pick(keys),
        to: pick(keys),
        name: pick(handlers),
        ms: pick([0, 1_000, 15_000]),
      }
      requests.push(request)
      await send(request).catch((error) =>
        faults === broken ? refused.push(request) : Promise.reject(error),
      )
      if (count === 12) await store.deploy(current.app, [pick(store.names)], options)
    }
    if (faults !== broken) continue
    await store.advance(isSilent ? 35_000 : 10_000)
    expect(
      countStuck() + store.nodes().flatMap((node) => node.entityManager.hung.list()).length,
    ).toBeGreaterThan(0)
  }
  await store.advance(70_000)

  const receiversOf = ({ kind: how, from, to }) => ({ timer: [from], transact: [from, to] })[how] ?? [to]
  for (const key of keys) {
    const ids: string[] = await ask('list', key, 'ids')
    const expected: string[] = requests.flatMap((one) =>
      receiversOf(one).flatMap((to) => (to === key ? one.id : [])),
    )
    expect(ids.toSorted()).toEqual(expected.toSorted())
    for (const from of keys) {
      const told = requests
        .filter((one) => one.kind === 'tell' && one.from === from && one.to === key)
        .map(({ id }) => id)
      const arrived = ids.filter((id) => told.includes(id))
      for (const [place, id] of arrived.entries()) {
        const overtaken = arrived.slice(place).filter((later) => acknowledgedBefore.get(id)!.includes(later))
        expect(overtaken, `overtaken by ${id}`).toEqual([])
      }
    }
  }
  for (const { id } of requests.filter((one) => ['ask', 'transact'].includes(one.kind)))
    expect(await ask('job', id, 'status')).toMatchObject({ status: 'completed' })
  expect(countStuck()).toBe(0)
  const invoiced = []
  for (let key = 0; key < (isSilent ? 8 : 0); key++)
    invoiced.push(...(await ask('invoices', `k${key}`, 'ids')))
  expect(invoiced).toEqual([...new Set(invoiced)])
}
