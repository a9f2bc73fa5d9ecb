// Plays an operator's slips in a random order, and compares each restore with what the rightful writer had.
import fc from 'fast-check'
import { vault } from 'troupe/identity'
import { expect } from 'vitest'
import type { Machine, Site } from './site.ts'

const user = { name: 'ada', password: 'a long password for ada' }
const longerThanAnyLeaseMs = 140_000
const dayMs = 86_400_000

/** Each round has every slip once. */
export async function playSlips(site: Site, seed: number, rounds: number) {
  const numbers = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 200 * rounds })
  const pick = <T>(items: readonly T[]) => items[numbers.pop()! % items.length]!
  let writer = await site.serve()
  await writer.call('user create', user)
  await vault(writer.node).set('bank', 'a stored secret')
  /** What each cut must restore, by its time. */
  const model = new Map<string, { ada: string; bob: string }>()
  const outdated = [site.copy(writer.data)]
  const played: string[] = []

  async function intrude(data: string | undefined, ...running: Machine[]) {
    const other = await site.serve(data)
    await other.note('ada', 'wrong')
    for (const ms of [0, longerThanAnyLeaseMs]) {
      await site.runFor(ms, other, ...running)
      await expect(other.call('erase', { actor: 'account/bob' })).rejects.toThrow('backup is unavailable')
    }
    expect(other.problems()).toEqual(['refused'])
    await other.stop()
    outdated.push(other.data)
  }
  async function whileDown(work: () => unknown) {
    await pick([writer.stop, writer.kill])()
    await work()
    writer = await site.serve(writer.data)
  }
  const eitherWay = (data: string | undefined) =>
    pick([true, false]) ? intrude(data, writer) : whileDown(() => intrude(data))
  async function damage(harm: (name: string) => Promise<void>) {
    const kinds = await Promise.all(
      ['data/', 'data/', 'cuts/', 'erasures/'].map(async (prefix) =>
        [...(await site.store.list(prefix)).keys()].toSorted(),
      ),
    )
    const name = pick(pick([...kinds.filter(({ length }) => length > 0), ['latest', 'backup.json']]))
    played.push(name)
    await (pick([true, false]) ? harm(name) : whileDown(() => harm(name)))
    await writer.backup.check()
  }
  const forgetBob = () => model.forEach((notes) => (notes.bob = ''))

  const slips: Record<string, () => unknown> = {
    'restored copy': async () => intrude((await site.restore()).data, writer),
    'copied folder': () => intrude(site.copy(writer.data), writer),
    'folder copied while stopped': () => whileDown(() => intrude(site.copy(writer.data))),
    'empty disk': () => eitherWay(undefined),
    'returning machine': () => eitherWay(pick(outdated)),
    async 'lost machine'() {
      await writer.kill()
      const lost = writer.data
      writer = await site.serve((await site.restore()).data)
      await site.runFor(longerThanAnyLeaseMs, writer)
      await intrude(lost, writer)
    },
    'lost object': () => damage((name) => site.store.remove(name)),
    'altered object': () => damage((name) => site.store.put(name, Buffer.from('altered'))),
    'wrong clock': () => (site.time.wrongByMs = pick([400 * dayMs, -400 * dayMs, 3_600_000, -3_600_000])),
    'corrected clock': () => (site.time.wrongByMs = 0),
    'new passphrase': () => whileDown(site.changePassphrase).then(() => writer.backup.cut()),
    'new identity key': () => writer.call('identity rotate-key'),
    erasure: () => writer.call('erase', { actor: 'account/bob' }).then(forgetBob),
    'erasure while stopped': () =>
      whileDown(async () => {
        await using node = await site.open(writer.data)
        await node.admin.erase('account/bob')
        forgetBob()
      }),
  }

  async function save() {
    const notes = { ada: `ada ${model.size}`, bob: `bob ${model.size}` }
    await writer.note('bob', notes.bob)
    model.set(await writer.save(notes.ada), notes)
    expect(writer.backup.status.ageMs).toBeLessThan(60_000)
    return notes
  }
  const names = Object.keys(slips)
  const order = fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), { seed, numRuns: rounds })
  try {
    for (const name of order.flat()) {
      const newest = await save()
      played.push(name)
      await slips[name]!()
      expect(await site.restoredNotes()).toEqual(newest)
    }
    await writer.stop()
    writer = await site.serve((await site.restore()).data)
    await writer.backup.check()
    for (const [at, notes] of model) {
      const restored = await site.restoredNotes(at).catch((error) => error.message)
      if (typeof restored !== 'string') expect(restored).toEqual(notes)
      else {
        // With a cut lost, its time can become ambiguous after a clock was set back. The next line requires that damage.
        expect(restored).toMatch(/is missing|was altered|a clock was set back/)
        expect(writer.problems(), restored).toEqual(['damaged'])
      }
    }
    expect(await writer.call('login', user)).toHaveProperty('token')
    expect(await vault(writer.node).get('bank')).toBe('a stored secret')
  } catch (cause) {
    throw new Error(`Seed ${seed} failed after: ${played.join(', ')}`, { cause })
  }
}
