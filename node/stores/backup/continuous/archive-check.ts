// Finds the missing and altered objects of a backup.
//
// A listing shows which of the needed objects are missing, but only reading an object shows that it is intact. Each pass
// reads what is new in the newest cut and whatever the listing shows as changed. It reads a limited number of the others
// in turn, and so learns what the older cuts need.
import { cutNumberIn, prefixOf } from './archive.ts'
import { nameOfRange, rangesOf } from './file-ranges.ts'
import type { Archive, Cut, Head } from './archive.ts'
import type { FileRange } from './file-ranges.ts'

export interface Damage {
  readonly name: string
  readonly isMissing: boolean
  /** The first and the last cut that may need the object. */
  readonly cuts: readonly [first: number, last: number]
  /** Of a data object. */
  readonly range?: FileRange
}

interface ListedObject {
  readonly version: string
  verdict: 'unread' | 'changed' | 'intact' | 'altered'
  /** Orders the objects by their last read; 0 before the first. */
  readNumber: number
}

export class ArchiveCheck {
  #objects = new Map<string, ListedObject>()
  /** By prefix, as the newest known cut that has the file needs it. */
  readonly #files = new Map<string, { readonly bytes: number; readonly lastCut: number }>()
  /** The known cuts, each with the erasures before it once it has been read. */
  readonly #cuts = new Map<number, number | undefined>()
  /** The contents of erasure objects by name, from which they can be stored again. */
  readonly erasures: Map<string, string> = new Map()
  #reads = 0

  get objectCount(): number {
    return this.#objects.size
  }

  /** Notes what a committed cut needs. */
  learn({ atMs, previousMs, erasures, files }: Cut): void {
    this.#cuts.set(atMs, erasures)
    if (previousMs > 0) this.#cuts.set(previousMs, this.#cuts.get(previousMs))
    for (const { prefix, bytes } of files)
      if (atMs > (this.#files.get(prefix)?.lastCut ?? 0)) this.#files.set(prefix, { bytes, lastCut: atMs })
  }

  /** Lists the objects. The head must have been read before, so that all that it needs is already stored. */
  async survey(archive: Archive, head: Head): Promise<void> {
    const objects = new Map<string, ListedObject>()
    for (const prefix of ['erasures/', 'cuts/', 'data/']) {
      for (const [name, version] of await archive.store.list(prefix)) {
        const known = this.#objects.get(name)
        const verdict = known === undefined ? 'unread' : 'changed'
        objects.set(name, known?.version === version ? known : { version, verdict, readNumber: 0 })
      }
    }
    this.#objects = objects
    const cuts = [...objects.keys()].filter((name) => name.startsWith('cuts/')).map(cutNumberIn)
    const kept = [...cuts, head.atMs].filter((cut) => cut > 0 && cut >= head.expiredMs && cut <= head.atMs)
    for (const cut of kept) this.#cuts.set(cut, this.#cuts.get(cut))
    // The oldest cut says which erasures are still needed.
    for (const cut of new Set([kept.reduce((a, b) => Math.min(a, b), head.atMs), head.atMs]))
      if (this.#cuts.get(cut) === undefined) await this.#read(archive, head, `cuts/${cut}`)
    for (const [name, { verdict }] of objects)
      if (verdict === 'changed') await this.#read(archive, head, name)
  }

  /** Reads the unread objects of the newest cut, and `othersMax` more. */
  async verify(archive: Archive, head: Head, othersMax: number, signal: AbortSignal): Promise<void> {
    const isNewest = (name: string): boolean =>
      name === `cuts/${head.atMs}` || (this.#files.get(prefixOf(name))?.lastCut ?? 0) >= head.atMs
    const { urgent = [], other = [] } = Object.groupBy(this.#objects, ([name, { verdict }]) =>
      verdict === 'unread' && isNewest(name) ? 'urgent' : 'other',
    )
    const due = other.toSorted(([, a], [, b]) => a.readNumber - b.readNumber).slice(0, othersMax)
    for (const [name] of [...urgent, ...due]) {
      signal.throwIfAborted()
      await this.#read(archive, head, name)
    }
  }

  /** As of the last survey, which must have had this head. */
  damage(head: Head): Damage[] {
    this.#forgetExpired(head)
    const damage: Damage[] = []
    const require = (name: string, details: Pick<Damage, 'cuts' | 'range'>): void => {
      const object = this.#objects.get(name)
      if (object === undefined || object.verdict === 'altered')
        damage.push({ name, isMissing: object === undefined, ...details })
    }
    const cuts = [...this.#cuts].toSorted(([a], [b]) => a - b)
    for (const [cut] of cuts) require(`cuts/${cut}`, { cuts: [cut, cut] })
    const names = Map.groupBy(this.#objects.keys(), prefixOf)
    for (const [prefix, { bytes, lastCut }] of this.#files) {
      for (const range of rangesOf({ prefix, bytes }, names.get(prefix) ?? []))
        require(nameOfRange(range), { range, cuts: [cutNumberIn(nameOfRange(range)), lastCut] })
    }
    // A cut needs the erasures that came after it.
    let last = head.erasures
    for (const [cut, before = last] of cuts.toReversed())
      for (; last > before; last--) require(`erasures/${last}`, { cuts: [cuts[0]?.[0] ?? cut, cut] })
    return damage
  }

  #forgetExpired({ expiredMs }: Head): void {
    for (const cut of this.#cuts.keys()) if (cut < expiredMs) this.#cuts.delete(cut)
    for (const [prefix, { lastCut }] of this.#files) if (lastCut < expiredMs) this.#files.delete(prefix)
  }

  async #read(archive: Archive, head: Head, name: string): Promise<void> {
    const object = this.#objects.get(name)
    const isCut = name.startsWith('cuts/')
    if (object === undefined || (isCut && cutNumberIn(name) > head.atMs)) return
    object.readNumber = ++this.#reads
    if (name.startsWith('data/')) {
      object.verdict = (await archive.isIntact(name)) ? 'intact' : 'altered'
      return
    }
    const { bytes } = await archive.find(name)
    object.verdict = bytes === undefined ? 'altered' : 'intact'
    if (bytes === undefined) return
    if (isCut) this.learn(JSON.parse(String(bytes)) as Cut)
    else this.erasures.set(name, String(bytes))
  }
}
