// Runs each odd change through each path of a store, and compares the stored state with a plain model.
import { expect } from 'vitest'
import {
  changes,
  changesOf,
  described,
  holder,
  kinds,
  logged,
  planned,
  stateOf,
  upgraded,
} from './odd-changes.ts'

/** `restart` ends the last node, and returns one with the same records. */
export interface Store {
  restart(): Promise<any>
}

const paths = {
  message: (_node, ref, name) => ref.ask('change', name),
  transaction: (node, ref, name) =>
    node.transact([node.entity(holder, 'a decider'), ref], async (_, own) => {
      await own.ask('change', name)
      await own.ask('plain')
    }),
}

/** @param every takes only every so many of the combinations */
function casesOf(every: number, ways: string[]) {
  return kinds
    .flatMap((kind) =>
      changesOf(kind).flatMap((name) =>
        ways.map((way) => ({ kind, name, way, key: `${kind}, ${name}, ${way}` })),
      ),
    )
    .filter((_, at) => at % every === 0)
}

export async function compareChanges(store: Store, every = 1): Promise<void> {
  let node = await store.restart()
  const models = new Map<string, unknown>()
  for (const { kind, name, way, key } of casesOf(every, Object.keys(paths))) {
    const [ref, model, { make, place }] = [node.entity(holder, key), stateOf(kind), changes[name]]
    // The third message of a large state is a patch.
    await Promise.all([ref.ask('open', kind), ref.ask('count')])
    const fault = await paths[way](node, ref, name).then(
      () => undefined,
      ({ code, message }) => ({ code, message }),
    )
    const refusal = { code: 'payload-unencodable', message: expect.stringContaining(place ?? '') }
    expect(fault, key).toEqual(place === undefined ? undefined : refusal)
    model.count = place === undefined ? 2 : 1
    if (place === undefined) make(model)
    models.set(key, model)
    expect(await ref.ask('show'), key).toStrictEqual(described(model).state)
    expect(await ref.ask('get'), key).toStrictEqual(described(model))
  }
  node = await store.restart()
  for (const [key, model] of models)
    expect(await node.entity(holder, key).ask('get'), key).toStrictEqual(described(model))
}

/** An event that leaves what no snapshot could store fails its own message. */
export async function compareEvents(store: Store, every = 1): Promise<void> {
  let node = await store.restart()
  const models = new Map<string, unknown>()
  for (const { kind, name, way, key } of casesOf(every, ['apply', 'replace', 'readAndApply'])) {
    const [ref, model, { make, place }] = [node.entity(logged, key), stateOf(kind), changes[name]]
    await ref.ask('open', kind)
    if (place === undefined) {
      await ref.ask(way, name)
      model.count++
      make(model)
    } else {
      const refusal = { code: 'payload-unencodable', message: expect.stringContaining(place) }
      await expect(ref.ask(way, name), key).rejects.toMatchObject(refusal)
    }
    models.set(key, model)
    expect(await ref.ask('get'), key).toStrictEqual(described(model))
  }
  node = await store.restart()
  for (const [key, model] of models)
    expect(await node.entity(logged, key).ask('get'), key).toStrictEqual(described(model))
}

/** An upgrade that gives what cannot be stored leaves the entity's records to the next release. */
export async function compareUpgrades(store: Store, every = 1): Promise<void> {
  // An upgrade that gives NaN is refused as a mistake, although NaN can be stored.
  const cases = casesOf(every, ['upgrade']).filter(({ name }) => name !== 'NaN in state.loose')
  let node = await store.restart()
  for (const { kind, name, key } of cases)
    await Promise.all([
      node.entity(planned, key).ask('open', kind),
      node.entity(planned, key).ask('plan', name),
    ])
  node = await store.restart()
  for (const { kind, name, key } of cases) {
    const [ref, model] = [node.entity(upgraded, key), { ...stateOf(kind), next: name, count: 1 }]
    if (changes[name].place === undefined) {
      changes[name].make(model)
      await ref.ask('count')
      expect(await ref.ask('get'), key).toStrictEqual(described(model))
    } else {
      const refusal = { code: 'upgrade-failed', message: expect.stringContaining(changes[name].place) }
      for (const _ of [1, 2]) await expect(ref.ask('count'), key).rejects.toMatchObject(refusal)
    }
  }
  node = await store.restart()
  for (const { kind, name, key } of cases)
    if (changes[name].place !== undefined)
      expect(await node.entity(planned, key).ask('get'), key).toStrictEqual(
        described({ ...stateOf(kind), next: name }),
      )
}
