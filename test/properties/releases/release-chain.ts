// Chains of releases that add, remove and convert fields, compared with a plain model.
import { LiveHub } from '../../../node/features/live-views/live-hub.ts'
import { expect } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { ownerOf } from '../../../node/commands/built-in/journal/journal-actors.ts'
import { Definitions } from '../../../node/platform/modules/definitions.ts'
import { checkRelease } from '../../../node/apps/release-check/check-release.ts'
import { noteDefaults } from '../../../node/apps/release-check/noted-defaults.ts'
import { compiled } from '../../../runtime/definitions/definition.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'

interface Release {
  /** Each version counts in units ten times as small as the one before. */
  version: number
  defaults: Record<string, number>
  hasUpgrade: boolean
  signal: string
}

const upgraded = (state, from: number, to: number) => ({ ...state, amount: state.amount * 10 ** (to - from) })
const visible = (state, { defaults }: Release) =>
  Object.fromEntries(Object.keys(defaults).map((name) => [name, state[name]]))

function appOf(release: Release) {
  const { version, defaults, hasUpgrade, signal } = release
  const item = defineEntity('item', {
    version,
    ...(hasUpgrade && { upgrade: (old, from) => upgraded(old, from, version) }),
    state: () => ({ ...defaults }),
    index: (state) => visible(state, release),
    view: (state) => visible(state, release),
    on: { add: ({ state }, name: string) => void state[name]++, get: ({ state }) => visible(state, release) },
  })
  const run = defineWorkflow('run', (flow) => flow.waitFor(signal))
  return { item, run, app: defineApp({ name: 'items', entities: [item, run] }) }
}

function watch(node, definition, key: string) {
  const { promise, resolve, reject } = Promise.withResolvers()
  const watcher = {
    viewer: { id: 'ada', roles: [], kind: 'user' },
    send: (members) => (resolve(JSON.parse(`{${members}}`).patch[1]), true),
    stalled() {},
    fail: reject,
  }
  const watching = new LiveHub(node).watchView({ definition, key, path: `item/${key}` }, watcher as never)
  return promise.finally(() => watching.end())
}

export async function playReleases(store, seed: number) {
  const random = seededRandom(`release chain ${seed}`)
  const pick = <T>(all: readonly T[]) => all[random.integer(all.length)]!
  /** By key: the last saved state, then its conversions. */
  const stored = new Map<string, { version: number; state: any }[]>()
  const read = (key: string, { version, defaults, hasUpgrade }: Release) => {
    const found = stored
      .get(key)
      ?.findLast((one) => one.version === version || (hasUpgrade && one.version < version))
    return found && { ...defaults, ...upgraded(found.state, found.version, version) }
  }
  /** Without a conversion, a state looks renamed if it lacks a field, and has one that this very release drops. */
  const looksRenamed = (key: string, { version, defaults, hasUpgrade }: Release) => {
    const found = stored
      .get(key)
      ?.findLast((one) => one.version === version || (hasUpgrade && one.version < version))
    const [own, wanted] = [found?.state ?? {}, defaults].map((state) => new Set(Object.keys(state)))
    const dropped = new Set(Object.keys(current.defaults)).difference(wanted)
    return found?.version === version && !own.isDisjointFrom(dropped) && !own.isSupersetOf(wanted)
  }
  const deployed: Release[] = []
  let current: Release = { version: 1, defaults: { amount: 1 }, hasUpgrade: true, signal: 'go' }
  const convert = (key: string) =>
    stored.get(key)?.push({ version: current.version, state: read(key, current) })
  const verdicts = new Set<boolean>()

  async function passesCheck(release: Release) {
    const definitions = new Definitions()
    await definitions.addApp(appOf(release).app)
    const nodes = store.nodes()
    const { durability, clock } = nodes[0].runtime.host
    const stores = durability.journal.isShared
      ? [durability]
      : nodes.map((node) => ({
          ...node.runtime.host.durability,
          isAuthoritative: async (path) => ownerOf(node, path) === node.cluster?.member,
        }))
    const findings = await store.through(checkRelease(definitions, stores, { clock }))
    const isReadable =
      release.signal === 'go' &&
      stored.keys().every((key) => read(key, release) !== undefined && !looksRenamed(key, release))
    expect(
      findings.every(({ level }) => level !== 'failure'),
      JSON.stringify([release, findings]),
    ).toBe(isReadable)
    verdicts.add(isReadable)
    return isReadable
  }

  while (deployed.length < 5) {
    const { app, item, run } = appOf(current)
    await store.deploy(app)
    // A real node does this at its start, and a simulated one does not.
    for (const node of store.nodes())
      await store.through(noteDefaults(node.runtime.host.durability, [compiled(item)], 0))
    deployed.push(current)
    const ask = (type, key, name, payload?) =>
      store.through(pick<any>(store.nodes()).entity(type, key).ask(name, payload, { retry: true }))
    const isReadOnly = deployed.length > 1 && random.next() < 0.4
    await ask(run, `r${deployed.length}`, 'start')
    for (let count = 0; count < 8; count++) {
      const [key, field] = [`k${random.integer(16)}`, pick(Object.keys(current.defaults))]
      const state = read(key, current) ?? current.defaults
      expect(await ask(item, key, 'get')).toEqual(visible(state, current))
      convert(key)
      if (isReadOnly) continue
      await ask(item, key, 'add', field)
      stored.set(key, [{ version: current.version, state: { ...state, [field]: state[field] + 1 } }])
    }
    const node = pick<any>(store.nodes())
    if (random.next() < 0.3) {
      expect(await store.through(node.apps.call('migrate', { type: 'item' }))).toMatchObject({
        entities: stored.size,
        failed: 0,
      })
      for (const key of stored.keys()) convert(key)
    }
    const expected = [...stored.keys()]
      .toSorted()
      .map((key) => ({ key, fields: visible(read(key, current), current) }))
    expect(
      (await store.through(node.query(item, { allowIncomplete: false, timeoutMs: 60_000 }))).rows,
    ).toEqual(expected)
    const exported = await store.through(
      Promise.resolve(node.apps.stream('export', { type: 'item' })).then((lines) => Array.fromAsync(lines)),
    )
    expect(exported.map(({ key, state }) => ({ key, fields: visible(state, current) }))).toEqual(expected)
    for (const { key, fields } of expected.slice(0, 4))
      expect(await store.through(watch(node, item, key))).toEqual(fields)

    const { version, defaults } = current
    const candidates: Release[] = [
      { ...current, defaults: { ...defaults, [`field${deployed.length}`]: 7 } },
      { ...current, defaults: { amount: 1 } },
      { ...current, version: version + 1, hasUpgrade: true },
      { ...current, version: version + 1, hasUpgrade: true, defaults: { ...defaults, extra: 3 } },
      { ...current, version: version + 1, hasUpgrade: false },
      { ...current, hasUpgrade: false },
      { ...current, signal: 'renamed' },
      ...deployed.slice(-2, -1),
    ]
    const passed = await Array.fromAsync(candidates, passesCheck)
    current = pick(candidates.filter((_, index) => passed[index]))
  }
  expect(verdicts.size).toBe(2)
}
