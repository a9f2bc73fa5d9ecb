// The work of the node that coordinates a continuous backup: it takes the cuts, and checks and repairs the objects.
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { ArchiveCheck } from '../../stores/backup/continuous/archive-check.ts'
import { tokensSetting } from '../../stores/backup/continuous/lineage.ts'
import { nextCut, timeOfCut } from '../../stores/backup/continuous/timeline.ts'
import { withCut } from '../../stores/backup/cut.ts'
import { watchPlacement } from '../../stores/backup/placement.ts'
import { settleAll } from '../../stores/backup/write-backup.ts'
import { includesKey } from '../../stores/backup/identity-key.ts'
import { missingText } from '../../stores/backup/missing-data.ts'
import { keptVersionsWarning } from '../../stores/backup/continuous/stores/contract.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { ArchiveAccess } from '../../stores/backup/continuous/archive-access.ts'
import type { Damage } from '../../stores/backup/continuous/archive-check.ts'
import type { Cut, Head, ShippedFile } from '../../stores/backup/continuous/archive.ts'
import type { Shipment } from '../../stores/backup/continuous/shipper.ts'
import type { Writer } from '../../stores/backup/continuous/writer.ts'
import type { CutDeps, CutPart } from '../../stores/backup/cut.ts'
import type { Node } from '../../node.ts'
import type { MissingData } from '../../stores/backup/missing-data.ts'
import type { BackupHealth, BackupProblem } from './backup-health.ts'

const keyCheckMs = 2_000
const keptKeyProblem: BackupProblem = {
  kind: 'failing',
  message:
    "The backup keeps its earlier identity key, because this node's key does not open the logins and secrets",
  hint: 'Run "troupe doctor". "troupe restore --identity-key FILE" writes the key that the backup has.',
}
const checkEveryMs = 3_600_000
/** A busy service checks sooner: after this many cuts, plus one cut for every `objectsPerCut` objects to list. */
const cutsPerCheck = 6
const objectsPerCut = 300
/** Older objects that a check reads: in the first pass, in each later one, and for each cut since the last pass. */
const olderReads = { first: 100, later: 5, perCut: 4 }

export interface ShipRequest extends Shipment {
  readonly parts: readonly Pick<CutPart, 'id' | 'kind'>[]
  /** Shows the other nodes that the passphrase has changed. */
  readonly header?: string
}

interface Parts {
  readonly access: ArchiveAccess
  readonly writer: Writer
  readonly health: BackupHealth
}

export class BackupCoordinator {
  readonly #node: Node
  readonly #app: AppContext
  readonly #parts: Parts
  readonly #cutDeps: CutDeps
  readonly #cutting = new Mutex()
  readonly #checking = new Mutex()
  readonly #check = new ArchiveCheck()
  /** The last cut of this process, and a description of its files. */
  #last: (Pick<Cut, 'identityKey'> & { readonly cut: number; readonly contents: string }) | undefined
  readonly #uncheckedCuts: Cut[] = []
  #checkedMs: number | undefined
  #prunedUpTo = 0
  /** While a node ships a log with a gap, the last whole cut must not expire. */
  #hasLogDamage = false
  /** The council's log also grows in an idle cluster, so its length does not show whether a cut is needed. */
  #councilChanges = 0

  constructor(node: Node, app: AppContext, parts: Parts) {
    const { name, cluster } = node
    this.#node = node
    this.#app = app
    this.#parts = parts
    const alone = { version: 0, trusted: [{ name, peer: '', addresses: [] }], others: [] }
    this.#cutDeps = {
      clock: node.runtime.host.clock,
      signal: app.signal,
      placement: cluster === undefined ? () => Promise.resolve(alone) : watchPlacement(cluster),
      mayLackRoots: true,
      request: (member, request) =>
        parts.health.waitFor(member.name, app.peers.call(member.name, 'backup', request)),
    }
    cluster?.councilClient.directory.watch(
      (change) => {
        const isOwn = change.type === 'setting-changed' && change.key === tokensSetting
        if (!isOwn && change.type !== 'load-changed') this.#councilChanges++
      },
      () => void this.#councilChanges++,
    )
  }

  /** Takes a cut unless nothing has changed since the last. Passing `repairs`, even none, forces the cut. */
  cut(repairs?: Shipment['repairs']): Promise<void> {
    return this.#cutting.run(async () => {
      const { access, writer, health } = this.#parts
      const before = await writer.hold()
      if (access.needsNewPassphrase) {
        await writer.changePassphrase()
        this.#app.log.info('The backup now has the new passphrase. Remove --backup-previous-passphrase-file.')
      }
      const councilChanges = this.#councilChanges
      await withCut(this.#cutDeps, async (parts, { missing = [] }) => {
        const [takenMs, wallMs] = [this.#app.clock.now(), this.#app.clock.wall()]
        const identityKey = await this.#identityKey(before)
        const contents = JSON.stringify([councilChanges, before.erasures, identityKey, describeFiles(parts)])
        if (repairs !== undefined || this.#last?.cut !== before.atMs || this.#last.contents !== contents) {
          const previous = await writer.confirm()
          const { atMs, offsets } = nextCut(previous, wallMs)
          const files = await this.#ship(parts, { atMs, previousMs: previous.atMs, repairs })
          const cut = {
            atMs,
            previousMs: previous.atMs,
            erasures: before.erasures,
            files,
            identityKey,
            ...(missing.length > 0 && { missing }),
          }
          await writer.commit(cut, offsets)
          this.#last = { cut: atMs, contents, identityKey }
          this.#uncheckedCuts.push(cut)
          await this.#noteLogDamage(parts)
        }
        health.backedUp(takenMs)
        health.set('roots', missing.length === 0 ? undefined : partialProblem(missing))
      })
    })
  }

  async recordErasure(path: string): Promise<void> {
    this.#check.erasures.set(await this.#parts.writer.recordErasure(path), path)
  }

  get isCheckDue(): boolean {
    if (this.#last === undefined || this.#parts.writer.phase !== 'writing') return false
    if (this.#checkedMs === undefined || this.#app.clock.now() - this.#checkedMs >= checkEveryMs) return true
    return this.#uncheckedCuts.length >= cutsPerCheck + this.#check.objectCount / objectsPerCut
  }

  /** Repairs what it can, reports the remaining damage, and deletes expired objects. */
  check(): Promise<void> {
    return this.#checking.run(async () => {
      const { access, writer } = this.#parts
      const { clock, log, signal } = this.#app
      await writer.confirm()
      if (await access.repairHeader()) log.warn('The backup had lost backup.json, which is now stored again')
      const { first, later, perCut } = olderReads
      const reads = this.#checkedMs === undefined ? first : later + perCut * this.#uncheckedCuts.length
      // Reading can take long, so missing objects are repaired before it.
      let head = await this.#repair(await this.#survey())
      const archive = await access.current()
      await this.#check.verify(archive, head, reads, signal)
      if (this.#checkedMs === undefined && archive.store.keepsVersions?.() === true)
        log.warn(keptVersionsWarning)
      head = await this.#repair(head)
      this.#checkedMs = clock.now()
      if (this.#hasLogDamage) return
      if (head.expiredMs > this.#prunedUpTo) await archive.prune()
      this.#prunedUpTo = head.expiredMs
    })
  }

  async #noteLogDamage(parts: readonly CutPart[]): Promise<void> {
    const asked = Array.from(new Set(parts.map(({ member }) => member.name)), async (name) => {
      // A node that has just been lost cannot tell.
      const files = await this.#app.peers.call<string[]>(name, 'backup-log-damage').catch(() => [])
      return files.map((file) => `${file} of "${name}"`)
    })
    const damaged = (await Promise.all(asked)).flat()
    this.#hasLogDamage = damaged.length > 0
    const problem = {
      kind: 'damaged',
      message: `The backup's newest cuts lack records, because the journal is damaged in ${damaged.join(', ')}`,
      hint: 'Run "journal verify" there. The earlier cuts are kept until the damage is repaired or accepted.',
    } as const
    this.#parts.health.set('journal', this.#hasLogDamage ? problem : undefined)
  }

  async #survey(): Promise<Head> {
    const { access, writer } = this.#parts
    for (const cut of this.#uncheckedCuts.splice(0)) this.#check.learn(cut)
    const head = await writer.hold()
    await this.#check.survey(await access.current(), head)
    return head
  }

  /** @returns the head of the last survey */
  async #repair(surveyed: Head): Promise<Head> {
    const { access, health } = this.#parts
    const damage = this.#report(surveyed)
    // Nodes can upload only the files of the newest cut. A new cut replaces a lost newest one.
    const repairable = damage.filter(
      ({ name, cuts }) => cuts[1] === surveyed.atMs || this.#check.erasures.has(name),
    )
    if (repairable.length === 0) return surveyed
    for (const { name } of repairable) {
      const path = this.#check.erasures.get(name)
      if (path !== undefined) await (await access.current()).put(name, path)
    }
    await this.cut(repairable.flatMap(({ range }) => range ?? []))
    const head = await this.#survey()
    const remaining = new Set(this.#report(head).map(({ name }) => name))
    health.repaired(damage.filter(({ name }) => !remaining.has(name)))
    return head
  }

  #report(head: Head): Damage[] {
    const damage = this.#check.damage(head)
    this.#parts.health.checked(damage, head.atMs, (cut) => timeOfCut(head, cut))
    return damage
  }

  async #ship(parts: readonly CutPart[], shipment: Shipment): Promise<ShippedFile[]> {
    const { access, health } = this.#parts
    const { peers, signal } = this.#app
    const { header } = (await access.current()).keys
    const uploads = Array.from(
      Map.groupBy(parts, ({ member }) => member.name),
      ([name, own]) => {
        const request: ShipRequest = { ...shipment, header, parts: own.map(({ id, kind }) => ({ id, kind })) }
        return health.waitFor(name, peers.run<ShippedFile[]>(name, 'backup-ship', request, signal))
      },
    )
    return (await settleAll(uploads)).flat()
  }

  /**
   * Undefined if the key comes from the configuration. A lost or stray key must not push the right one out of the
   * backup, so an unrelated key replaces that of the previous cut only once it has opened the users' records.
   */
  async #identityKey({ atMs }: Head): Promise<string | undefined> {
    const { access, health } = this.#parts
    const file = join(this.#app.dataDir, '../identity/cluster.key')
    const own = existsSync(file)
      ? `${(await readFile(file, 'utf8')).trim()}
`
      : undefined
    const previous = this.#last?.cut === atMs ? this.#last : await (await access.current()).findCut(atMs)
    const kept = previous?.identityKey
    const isRight = kept === undefined || includesKey(own ?? '', kept) || (await this.#opensIdentities())
    health.set('key', isRight ? undefined : keptKeyProblem)
    return isRight ? own : kept
  }

  async #opensIdentities(): Promise<boolean> {
    const read = async (): Promise<unknown> => await this.#node.apps.access.provider?.nextTokenExpiry?.()
    return await this.#app.clock.withTimeout(keyCheckMs, read).then(
      () => true,
      () => false,
    )
  }
}

function partialProblem(missing: readonly MissingData[]): BackupProblem {
  return {
    kind: 'partial',
    message: `The backup's newest cuts lack ${missingText(missing)}`,
    hint: 'The last whole cut is kept meanwhile. Start that node, or replace its machine and restore its journal.',
  }
}

/** A log changes only by growing or by being replaced. Other files are rewritten. */
function describeFiles(parts: readonly CutPart[]): string[] {
  return parts
    .flatMap(({ member, files }) =>
      files
        .filter(({ path }) => !path.startsWith('council/'))
        .map(
          ({ path, bytes, identity, modifiedMs }) =>
            `${member.name} ${path} ${bytes} ${identity ?? modifiedMs}`,
        ),
    )
    .toSorted()
}
