// The durable actor that orders changes to identity records. It holds the newest, and moves the others to pages.
// Operators can read any actor's state, so records are encrypted.
import { randomBytes } from 'node:crypto'
import { Fault, appSettings, defineActor, formatLevels } from 'troupe'
import { keyChain, localKey, readKeyText, writeKeyText } from '../cluster-key.ts'
import { applyChanges, checkRoom, page, pageOf, sizeOf } from './page.ts'
import { reencrypt } from './reencrypt.ts'
import type { RefOf, Self } from 'troupe'
import type { KeyConfig } from '../cluster-key.ts'
import type { PageContents, RecordSet, StoredChange } from './page.ts'
import type { IdKind } from '../user-names.ts'

/** Above this size, records move to pages. */
const ownBytesKept = 1024 * 1024
/** Stands for a deleted record that a page may still have. */
const tombstone = ''
const recentWritesKept = 128

export const storePath = 'identity/store'

export interface Write {
  /** The same in each retry. */
  readonly id: string
  /** The version that the writer based its decision on. */
  readonly version: number
  readonly changes: readonly StoredChange[]
}

export interface StoreUpdate extends Omit<Write, 'id'> {
  readonly keyId: string
  /** Absent for data from before format level 11, whose ids are names. */
  readonly ids?: IdKind | undefined
  /** The changes are all records that are not in pages, rather than a difference. */
  readonly isComplete: boolean
  /** With `isComplete`: the version of each page in use. The changes override the pages. */
  readonly pages?: ReadonlyMap<number, number>
}

interface State extends RecordSet {
  /** It is no record, so that it outlasts a discarded key. */
  ids?: IdKind
  keyId: string
  version: number
  /** Lets replicas catch up, and recognizes a retried write by its ID, which is stored as `mac`. */
  recent: { mac: string; ids: string[] }[]
  /** The version of each page in use. Absent until the first move. */
  pages?: Map<number, number>
  /** Each change of the key writes the other of two sets of pages, so that one event switches all records at once. */
  usesSecondPages?: boolean
}

interface Rekeyed {
  readonly keyId: string
  /** All records, unless they are in pages. */
  readonly changes: readonly StoredChange[]
  readonly pages: readonly number[]
}

type Host = Pick<Self<State>, 'state' | 'path' | 'children' | 'spawn' | 'heartbeat'>

export const store = defineActor('identity-store', {
  state: (): State => ({ keyId: '', version: 0, bytes: 0, records: new Map(), recent: [] }),
  events: {
    idsChosen: (state, ids: IdKind) => void (state.ids = ids),
    created: (state, keyId: string): State => emptied(state, { keyId, ids: state.ids }),
    createdWithIds: emptied,
    written(state, { mac, changes }: { mac: string; changes: readonly StoredChange[] }) {
      applyChanges(
        state,
        changes.map(([id, encrypted]) => [id, encrypted ?? (isPaged(state, id) ? tombstone : null)]),
      )
      state.version += 1
      state.recent = [...state.recent, { mac, ids: changes.map(([id]) => id) }].slice(-recentWritesKept)
    },
    rekeyed(state, { keyId, changes, pages }: Rekeyed) {
      Object.assign(state, { keyId, bytes: 0, records: new Map(), recent: [] })
      applyChanges(state, changes)
      state.version += 1
      state.pages = new Map(pages.map((number) => [number, state.version]))
      state.usesSecondPages = state.usesSecondPages !== true
    },
    moved(state, number: number) {
      applyChanges(
        state,
        ownChanges(state, number).map(([id]) => [id, null]),
      )
      state.pages = new Map(state.pages).set(number, state.version)
    },
  },
  snapshots: { deletesEvents: true },
  internal: ['write', 'page', 'rekey'],
  async started(self) {
    const settings = appSettings<KeyConfig & { ids: IdKind | undefined }>(self, 'identity')
    const { keyId } = self.state
    const isFresh = keyId === '' && settings.isFreeOfNames === true
    const ids = settings.config.ids ?? self.state.ids ?? (isFresh ? 'opaque' : undefined)
    const isChosen =
      ids !== undefined && ids !== self.state.ids && self.node.formatLevel >= formatLevels.userIds
    const isNew = keyId === '' || keyId === settings.config.discard
    if (isNew && readKeyText(settings) === undefined)
      writeKeyText(settings, randomBytes(32).toString('base64url'))
    const id = isNew ? localKey(settings).id : keyId
    // A backup takes a store with a single record for an empty one.
    if (id !== keyId && isChosen) await self.persist('createdWithIds', { keyId: id, ids })
    else if (id !== keyId) await self.persist('created', id)
    else if (isChosen) await self.persist('idsChosen', ids)
  },
  on: {
    async since(self, known: number): Promise<StoreUpdate> {
      const { keyId, ids, version, recent, pages } = self.state
      const behind = typeof known === 'number' ? version - known : Infinity
      if (!(behind >= 0 && behind <= recent.length))
        return {
          keyId,
          ids,
          version,
          changes: ownChanges(self.state),
          isComplete: true,
          pages: new Map(pages),
        }
      const changed = new Set(recent.slice(recent.length - behind).flatMap((write) => write.ids))
      return { keyId, ids, version, changes: await read(self, [...changed]), isComplete: false }
    },

    get: async (self, id: string): Promise<string | undefined> =>
      (await read(self, [id]))[0]?.[1] ?? undefined,

    page: (self, number: number): Promise<PageContents> => readPage(self, number),

    /** Moves all records to the key with this ID, if it has replaced theirs. */
    async rekey(self, id: string): Promise<void> {
      const key = localKey(appSettings<KeyConfig>(self, 'identity'), id)
      const replaced = keyChain(key.previous).find((one) => one.id === self.state.keyId)
      if (replaced === undefined) return
      const oldPages = [...(self.state.pages?.keys() ?? [])]
      const paged = await Array.fromAsync(oldPages, async (number) => (await readPage(self, number)).changes)
      const changes = reencrypt(new Map([...paged.flat(), ...ownChanges(self.state)]), replaced, key)
      const fits = changes.reduce((sum, [, encrypted]) => sum + sizeOf(encrypted), 0) <= ownBytesKept
      const pages = Map.groupBy(fits ? [] : changes, ([recordId]) => pageOf(recordId))
      for (const [number, some] of pages) await fillSparePage(self, number, some)
      await self.persist('rekeyed', { keyId: id, changes: fits ? changes : [], pages: [...pages.keys()] })
      for (const number of oldPages) await fillSparePage(self, number, [])
    },

    /** Returns false if another write came first. */
    async write(self, write: Write): Promise<boolean> {
      const { state } = self
      const { id, version, changes } = write
      if (version !== state.version) return state.recent.some(({ mac }) => mac === id)
      try {
        while (self.state.bytes > ownBytesKept) await self.persist('moved', await copyToPage(self))
      } catch (error) {
        // A full page must not block the deletions that make room in it.
        if (!Fault.is(error) || error.code !== 'identity-full') throw error
      }
      checkRoom(self.state, changes)
      await self.persist('written', { mac: id, changes })
      return true
    },
  },
})

function emptied({ version }: State, { keyId, ids }: { keyId: string; ids: IdKind | undefined }): State {
  return { ...(ids && { ids }), keyId, version: version + 1, bytes: 0, records: new Map(), recent: [] }
}

function isPaged({ pages }: State, id: string): boolean {
  return pages?.has(pageOf(id)) === true
}

function ownChange({ records }: State, id: string): StoredChange {
  const encrypted = records.get(id) ?? tombstone
  return [id, encrypted === tombstone ? null : encrypted]
}

/** All that the store itself holds, or the part that belongs in one page. */
function ownChanges(state: State, number?: number): StoredChange[] {
  return [...state.records.keys()]
    .filter((id) => number === undefined || pageOf(id) === number)
    .map((id) => ownChange(state, id))
}

async function read(self: Host, ids: readonly string[]): Promise<StoredChange[]> {
  const { state } = self
  const isMoved = (id: string): boolean => isPaged(state, id) && !state.records.has(id)
  const pages = await Promise.all(
    Array.from(Map.groupBy(ids.filter(isMoved), pageOf), ([number, some]) => readPage(self, number, some)),
  )
  return [
    ...ids.filter((id) => !isMoved(id)).map((id) => ownChange(state, id)),
    ...pages.flatMap(({ changes }) => changes),
  ]
}

async function readPage(self: Host, number: number, ids?: readonly string[]): Promise<PageContents> {
  const ref = pageRef(self, number)
  const contents = await ref.ask('read', { ids })
  self.heartbeat()
  if (contents.version >= (self.state.pages?.get(number) ?? 0)) return contents
  throw new Fault('identity-damaged', `Cannot read identity data: "${ref.path}" has lost records`, {
    hint: 'Restore the journal from a backup.',
  })
}

/** Chooses the page that frees most room. The copy is durable before the store drops its own, and can be repeated. */
async function copyToPage(self: Host): Promise<number> {
  const { records, version, pages } = self.state
  const sizes = new Map<number, number>()
  for (const [id, encrypted] of records)
    sizes.set(pageOf(id), (sizes.get(pageOf(id)) ?? 0) + sizeOf(encrypted))
  const [number] = [...sizes].reduce((a, b) => (b[1] > a[1] ? b : a))
  // A merge would hide that the page is damaged.
  await readPage(self, number, [])
  const changes = ownChanges(self.state, number)
  await pageRef(self, number).ask('merge', { version, changes, isFirst: pages?.has(number) !== true })
  return number
}

/** Replaces the contents of a page of the set that is not in use. */
async function fillSparePage(self: Host, number: number, changes: readonly StoredChange[]): Promise<void> {
  const { version, usesSecondPages = false } = self.state
  await pageRef(self, number, !usesSecondPages).ask('merge', { version: version + 1, changes, isFirst: true })
  self.heartbeat()
}

function pageRef(
  self: Host,
  number: number,
  isSecond = self.state.usesSecondPages === true,
): RefOf<typeof page> {
  const name = `page-${number}${isSecond ? 'b' : ''}`
  const child: unknown = self.children.find(({ path }) => path === `${self.path}/${name}`)
  return (child as RefOf<typeof page> | undefined) ?? self.spawn(page, name)
}
