// Finds the missing and altered objects of a backup.
//
// A listing shows which of the needed objects are missing, but only reading an object shows that it is intact. Each pass
// reads what is new in the newest cut and whatever the listing shows as changed. It reads a limited number of the others
// in turn, and so learns what the older cuts need.
import { cutNumberIn } from './archive.ts'
import { CutListing } from './cut-listing.ts'
import { nameOfRange } from './file-ranges.ts'
import { filesIn, ListedFile } from './listed-file.ts'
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

export class ArchiveCheck {
  objectCount = 0
  /** The contents of erasure objects by name, from which they can be stored again. */
  readonly erasures: Map<string, string> = new Map()
  #listedCuts = new CutListing()
  /** The versions of the erasures that a cut still needs, by name. */
  #listedErasures = new Map<string, string>()
  #listedFiles = new Map<string, ListedFile>()
  /** The names of cuts and erasures. */
  readonly #altered = new Set<string>()
  /** By prefix, as the newest known cut that has the file needs it. */
  readonly #neededFiles = new Map<string, { readonly bytes: number; readonly lastCut: number }>()
  /** Cuts that must exist. One is kept here only until a listing shows it. */
  readonly #neededCuts = new Set<number>()
  /** By a number of erasures, the last known cut that began after that many. */
  readonly #lastCuts = new Map<number, number>()
  #readEnds = new Set<number>()
  /** The place in the round through all objects, and the reads that come next. */
  #round = this.#batches()
  #due: (string | FileRange)[] = []

  /** Notes what a committed cut needs. */
  learn({ atMs, previousMs, erasures, files }: Cut): void {
    this.#neededCuts.add(atMs)
    if (previousMs > 0) this.#neededCuts.add(previousMs)
    this.#lastCuts.set(erasures, Math.max(atMs, this.#lastCuts.get(erasures) ?? 0))
    for (const { prefix, bytes } of files)
      if (atMs > (this.#neededFiles.get(prefix)?.lastCut ?? 0))
        this.#neededFiles.set(prefix, { bytes, lastCut: atMs })
  }

  /** Lists the objects. The head must have been read before, so that all that it needs is already stored. */
  async survey(archive: Archive, head: Head): Promise<void> {
    await this.#surveyCuts(archive, head)
    this.#forgetExpired(head)
    await this.#surveyErasures(archive, head)
    let count = this.#listedCuts.count + this.#listedErasures.size
    const files = new Map<string, ListedFile>()
    for await (const { prefix, versions } of filesIn(archive.store.pages('data/'))) {
      const file = this.#listedFiles.get(prefix) ?? new ListedFile(prefix)
      await file.update(archive, versions)
      files.set(file.prefix, file)
      count += versions.size
    }
    this.#listedFiles = files
    this.objectCount = count
  }

  /** Reads the unread objects of the newest cut, those of changed files, and `othersMax` more. */
  async verify(archive: Archive, head: Head, othersMax: number, signal: AbortSignal): Promise<void> {
    for (const [prefix, file] of this.#listedFiles) {
      const isNewest = (this.#neededFiles.get(prefix)?.lastCut ?? 0) >= head.atMs
      if (isNewest || file.hasChanged) await file.readRest(archive, signal)
    }
    for (let left = Math.min(othersMax, this.objectCount); left > 0; left--) {
      signal.throwIfAborted()
      const next = await this.#nextInTurn(archive)
      if (typeof next === 'string') await this.#read(archive, next)
      else if (next !== undefined) await this.#listedFiles.get(next.prefix)?.read(archive, next)
    }
  }

  /** As of the last survey, which must have had this head. */
  damage(head: Head): Damage[] {
    this.#forgetExpired(head)
    const damage: Damage[] = []
    const require = (name: string, cuts: Damage['cuts']): void => {
      const isMissing = !this.#isListed(name)
      if (isMissing || this.#altered.has(name)) damage.push({ name, isMissing, cuts })
    }
    const cuts = [...this.#neededCuts].toSorted((a, b) => a - b)
    for (const cut of cuts) require(`cuts/${cut}`, [cut, cut])
    for (const [prefix, { bytes, lastCut }] of this.#neededFiles) {
      for (const range of (this.#listedFiles.get(prefix) ?? new ListedFile(prefix)).damage(bytes)) {
        const name = nameOfRange(range)
        damage.push({ name, isMissing: range.isMissing, range, cuts: [cutNumberIn(name), lastCut] })
      }
    }
    // A cut needs the erasures that came after it.
    const oldest = Math.min(this.#listedCuts.oldest ?? head.atMs, cuts[0] ?? head.atMs)
    let last = head.erasures
    for (const [before, cut] of [...this.#lastCuts].toSorted(([a], [b]) => b - a))
      for (; last > before; last--) require(`erasures/${last}`, [oldest, cut])
    return damage
  }

  async #surveyCuts(archive: Archive, head: Head): Promise<void> {
    const listing = await CutListing.read(archive.store.pages('cuts/'), head)
    const changed = new Set(this.#listedCuts.changesIn(listing))
    this.#listedCuts = listing
    // The oldest cut says which erasures are still needed.
    const ends = new Set([listing.oldest ?? head.atMs, head.atMs].filter((cut) => cut > 0))
    const unread = changed.union(ends.difference(this.#readEnds))
    for (const cut of unread) this.#neededCuts.add(cut)
    for (const cut of unread) await this.#read(archive, `cuts/${cut}`)
    this.#readEnds = ends
  }

  async #surveyErasures(archive: Archive, head: Head): Promise<void> {
    const isOldestKnown = !this.#altered.has(`cuts/${this.#listedCuts.oldest}`)
    const obsolete = this.#lastCuts.keys().reduce((a, b) => Math.min(a, b), isOldestKnown ? head.erasures : 0)
    const isNeeded = (name: string): boolean => Number(name.slice('erasures/'.length)) > obsolete
    const [before, listed] = [this.#listedErasures, new Map<string, string>()]
    for await (const page of archive.store.pages('erasures/'))
      for (const [name, version] of page) if (isNeeded(name)) listed.set(name, version)
    this.#listedErasures = listed
    for (const name of this.erasures.keys()) if (!isNeeded(name)) this.erasures.delete(name)
    for (const [name, version] of listed) if (before.get(name) !== version) await this.#read(archive, name)
  }

  #forgetExpired({ expiredMs }: Head): void {
    for (const name of this.#altered) if (!this.#isListed(name)) this.#altered.delete(name)
    for (const cut of this.#neededCuts) {
      const isSound = this.#listedCuts.has(cut) && !this.#altered.has(`cuts/${cut}`)
      if (isSound || cut < expiredMs) this.#neededCuts.delete(cut)
    }
    for (const [erasures, cut] of this.#lastCuts) if (cut < expiredMs) this.#lastCuts.delete(erasures)
    for (const [prefix, { lastCut }] of this.#neededFiles)
      if (lastCut < expiredMs) this.#neededFiles.delete(prefix)
  }

  /** One round through all objects. It goes on with the newest listing. */
  *#batches(): Generator<string[] | ListedFile, undefined> {
    yield [...this.#listedErasures.keys()]
    for (
      let cuts = this.#listedCuts.after(0);
      cuts.length > 0;
      cuts = this.#listedCuts.after(Math.max(...cuts))
    )
      yield cuts.map((cut) => `cuts/${cut}`)
    for (const prefix of Array.from(this.#listedFiles.keys())) yield this.#listedFiles.get(prefix) ?? []
  }

  /** Undefined between two rounds. */
  async #nextInTurn(archive: Archive): Promise<string | FileRange | undefined> {
    while (this.#due.length === 0) {
      const batch = this.#round.next().value
      if (batch === undefined) {
        this.#round = this.#batches()
        return undefined
      }
      this.#due = Array.isArray(batch) ? batch : await batch.objects(archive)
    }
    return this.#due.shift()
  }

  #isListed(name: string): boolean {
    return name.startsWith('cuts/') ? this.#listedCuts.has(cutNumberIn(name)) : this.#listedErasures.has(name)
  }

  /** Reads a cut or an erasure. */
  async #read(archive: Archive, name: string): Promise<void> {
    if (!this.#isListed(name)) return
    const { bytes } = await archive.find(name)
    const isCut = name.startsWith('cuts/')
    if (bytes === undefined) {
      this.#altered.add(name)
      if (isCut) this.#neededCuts.add(cutNumberIn(name))
      return
    }
    this.#altered.delete(name)
    if (isCut) this.learn(JSON.parse(String(bytes)) as Cut)
    else this.erasures.set(name, String(bytes))
  }
}
