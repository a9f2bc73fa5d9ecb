// Reports this node's journal to the council, so that a wiped, damaged or outdated one does not count as a copy.
import { entityKey } from '../../../../runtime/cluster/state/entity-setting.ts'
import { headsBelow } from '../../../journal/heads-below.ts'
import { refusalFault } from '../../consensus/refusal-fault.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { importedTypesMax } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { missingLossMarker, writeLossMarker } from './loss-marker.ts'
import { checkReturn } from '../catch-up/return-check.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { Alarm } from '../../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { JournalCondition, RegisterJournal } from '../../../../runtime/cluster/commands/command.ts'

/** Minimum interval between position reports. A copy of the journal that is older than this is recognized as outdated. */
export const positionReportMsMin = 5_000
const retryMs = 200

type JournalState = Pick<RegisterJournal, 'position' | 'condition'>

export class JournalRegistration {
  readonly #context: ReplicationContext
  readonly #unsubscribe: () => void
  /** The state at startup, until the council has it. */
  #opened: JournalState | undefined
  #isUnregisteredBackup: boolean
  /** Whether `#opened` is suspect only because a crash tore the last write. */
  #isOnlyTorn: boolean
  #registration: { readonly member: number; readonly done: Promise<void> } | undefined = undefined
  #alarm: Alarm | undefined = undefined
  #reportedMs = -Infinity

  /** Construct before any journal write, which would hide that it was shorter. */
  constructor(context: ReplicationContext) {
    this.#context = context
    const { journal, isRestored, isFromBackup } = context
    this.#isUnregisteredBackup = isFromBackup === true
    this.#opened = { position: journal.tip, condition: conditionOf(journal, isRestored === true) }
    this.#isOnlyTorn = journal.isOnlyTorn === true && journal.tip > 1
    this.#unsubscribe = journal.onTip(() => this.#scheduleReport())
  }

  /** Registers once per membership. @throws {Fault} `journal-foreign` `name-taken` */
  async register(): Promise<void> {
    const member = this.#context.member()
    if (member === 0) return
    if (this.#registration?.member !== member) this.#registration = { member, done: this.#register(member) }
    await this.#registration.done
  }

  /** Makes the next membership begin with unverified copies. */
  distrust(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#isOnlyTorn = false
    this.#opened ??= { position: this.#context.journal.tip, condition: 'suspect' }
  }

  close(): void {
    this.#unsubscribe()
    this.#alarm?.cancel()
  }

  async #register(member: number): Promise<void> {
    const { clock, facts, journal, propose } = this.#context
    const name = facts().member(member)?.name ?? ''
    const isFirstJoin = facts().journalOf(name) === undefined
    const importedTypes = isFirstJoin ? await this.#storedTypes() : []
    if (this.#opened !== undefined && this.#isFromBackup(this.#opened))
      this.#opened = { ...this.#opened, condition: 'backup' }
    // A torn write was never acknowledged. If the disk tore a synced one instead, the return check finds it on a peer.
    if (this.#opened?.condition === 'suspect' && this.#isOnlyTorn)
      this.#opened = { ...this.#opened, condition: 'intact' }
    if (this.#opened?.condition === 'intact' && (await missingLossMarker(this.#context, name)) !== undefined)
      this.#opened = { ...this.#opened, condition: 'suspect' }
    while (this.#context.member() === member) {
      const state = this.#opened ?? { position: journal.tip, condition: 'intact' }
      const result = await this.#checkReturn(name)
        .then(() => this.#dropNodesNotRestored())
        .then(() => propose({ type: 'journal', member, importedTypes, ...state }))
        .catch(() => undefined)
      if (result?.type === 'done') {
        this.#opened = undefined
        this.#isUnregisteredBackup = false
        if (state.condition === 'damaged' && !isFirstJoin) await this.#dismissDamage()
        // Without the marker, the next start only compares more than it needs to.
        await writeLossMarker(this.#context, name).catch(() => undefined)
        return
      }
      if (result?.type === 'refused' && result.code !== 'member-unknown') {
        const hint =
          'Join with an empty journal folder under an unused name, and keep this folder: it is unchanged.'
        throw refusalFault(`Cannot join the cluster as "${name}"`, result.code, { why: result.why, hint })
      }
      await pause(clock, retryMs)
    }
  }

  /** Positions are reported too rarely to show that a backup of the last seconds is outdated. */
  #isFromBackup({ condition }: JournalState): boolean {
    return this.#isUnregisteredBackup && (condition === 'intact' || condition === 'suspect')
  }

  /** Only for a journal that the council would trust, and that has been out of this process's hands. */
  async #checkReturn(name: string): Promise<void> {
    const { position = Infinity } = this.#context.facts().journalOf(name) ?? {}
    if (this.#opened?.condition === 'intact' && this.#opened.position >= position)
      await checkReturn(this.#context)
  }

  /**
   * A node that was down at the cut stays in sync for all that nobody has written since. Once the restored journals count
   * as unverified, that data would wait for it. So it first leaves the sets in which a restored node is in sync.
   */
  async #dropNodesNotRestored(): Promise<void> {
    const { facts, propose, restoredNodes } = this.#context
    if (restoredNodes === undefined || this.#opened === undefined) return
    const holders = new Set(Iterator.from(facts().replicaSets()).flatMap(([, { inSync }]) => inSync))
    const nodes = [...holders].filter(
      (node) => !restoredNodes.includes(node) && facts().memberByName(node) === undefined,
    )
    if (nodes.length > 0) await propose({ type: 'retire', nodes, ownRoots: [], isFinal: false })
  }

  /** The council now counts this copy as lost, so its actors run again only after a new copy or `accept-loss`. */
  async #dismissDamage(): Promise<void> {
    const { journal, warn } = this.#context
    const { damage } = journal
    if (damage === undefined) return
    warn(`The journal is damaged (${damage.where}): its records are copied again from other replicas`)
    await damage.dismiss()
  }

  /** The first path segments that could name an entity type. */
  async #storedTypes(): Promise<string[]> {
    const counts = new Map<string, number>()
    for await (const { id } of headsBelow(this.#context.journal)) {
      const [, type] = /^([A-Za-z][\w.-]*)\/[^/$]+(?:\/|$)/.exec(id) ?? []
      if (type !== undefined && entityKey(type) !== undefined) counts.set(type, (counts.get(type) ?? 0) + 1)
    }
    const largestFirst = [...counts].toSorted(([, a], [, b]) => b - a)
    return largestFirst.slice(0, importedTypesMax).map(([type]) => type)
  }

  #scheduleReport(): void {
    const { clock, isClosed } = this.#context
    if (this.#opened !== undefined || isClosed()) return
    this.#alarm ??= clock.alarm(Math.max(clock.now(), this.#reportedMs + positionReportMsMin), () =>
      this.#report(),
    )
  }

  #report(): void {
    const { clock, journal, member, propose } = this.#context
    this.#alarm = undefined
    this.#reportedMs = clock.now()
    propose({
      type: 'journal',
      member: member(),
      position: journal.tip,
      condition: 'intact',
      importedTypes: [],
    }).catch(() => this.#scheduleReport())
  }
}

function conditionOf({ tip, mayLack, damage }: Journal, isRestored: boolean): JournalCondition {
  if (damage !== undefined) return 'damaged'
  if (isRestored) return 'restored'
  return tip === 1 || mayLack === true ? 'suspect' : 'intact'
}
