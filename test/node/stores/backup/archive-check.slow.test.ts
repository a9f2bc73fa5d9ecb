// The check of a backup finds exactly the objects that a test has removed or altered, however old they are.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ArchiveCheck } from '../../../../node/stores/backup/continuous/archive-check.ts'
import { Archive } from '../../../../node/stores/backup/continuous/archive.ts'
import { joinPages } from '../../../../node/stores/backup/continuous/stores/contract.ts'

const { signal } = new AbortController()
const timeOf = (cut) => 1_800_000_000_000 + cut * 600_000

async function backup(cuts) {
  const objects = new Map()
  const store = {
    reads: 0,
    get: async (name) => (store.reads++, objects.get(name)),
    put: async (name, bytes) => void objects.set(name, { bytes, version: '1' }),
    list: (prefix) => joinPages(store.pages(prefix)),
    async *pages(prefix) {
      const names = [...objects.keys()].filter((name) => name.startsWith(prefix)).toSorted()
      while (names.length > 0) yield names.splice(0, 7).map((name) => [name, objects.get(name).version])
    },
  }
  const archive = new Archive(store, { encrypt: (_, bytes) => bytes, decrypt: (_, bytes) => bytes })
  for (let cut = 0; cut < cuts; cut++) {
    const [prefix, from] = [`data/${timeOf(cut - (cut % 12))}-${'0'.repeat(36)}/`, (cut % 12) * 10]
    const files = [{ prefix, bytes: from + 10 }]
    await archive.put(`${prefix}${from}-${from + 10}`, 'data')
    await archive.put(
      `cuts/${timeOf(cut)}`,
      JSON.stringify({ atMs: timeOf(cut), previousMs: cut && timeOf(cut - 1), erasures: 0, files }),
    )
  }
  await archive.put('erasures/1', 'cart/a')
  const [check, head] = [new ArchiveCheck(), { atMs: timeOf(cuts - 1), expiredMs: 0, erasures: 1 }]
  async function pass(reads) {
    await check.survey(archive, head)
    await check.verify(archive, head, reads, signal)
    return check.damage(head).map(({ name, isMissing }) => [name, isMissing])
  }
  return { objects, store, pass }
}

test('damage shows, and ends with its repair', async () => {
  const { objects, pass } = await backup(30)
  expect(await pass(100)).toEqual([])
  const damage = fc.tuple(
    fc.constantFrom(...objects.keys()),
    fc.constantFrom('removed', 'replaced', 'rotten'),
  )
  for (const [name, kind] of fc.sample(damage, { seed: 1, numRuns: 60 })) {
    const original = objects.get(name)
    if (kind === 'removed') objects.delete(name)
    else objects.set(name, { version: kind === 'rotten' ? original.version : 'other' })
    // Only reading in turn finds what has changed under the same version.
    if (kind === 'rotten') for (let round = 0; round < 7; round++) await pass(10)
    expect(await pass(0), kind).toEqual([[name, kind === 'removed']])
    objects.set(name, { ...original, version: `${original.version}+` })
    expect(await pass(0)).toEqual([])
  }
})

test.each([12, 1_200])('a later check of %i cuts reads only its share', async (cuts) => {
  const { store, pass } = await backup(cuts)
  await pass(5)
  store.reads = 0
  await pass(5)
  expect(store.reads).toBe(5)
})
