// What a node knows about the state of the continuous backup, for its log, its metrics and `doctor`.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { Damage } from '../../stores/backup/continuous/archive-check.ts'

/** How long a cut may wait for one node before that node is reported. */
const slowNodeMs = 30_000

export const backupProblemKinds = ['refused', 'damaged', 'slow', 'failing', 'partial'] as const

export interface BackupProblem {
  readonly kind: (typeof backupProblemKinds)[number]
  readonly message: string
  readonly hint: string
}

export interface BackupStatus {
  /** How long ago the data was as the newest restorable cut has it. */
  readonly ageMs: number
  readonly problems: readonly BackupProblem[]
}

/** Ages are measured with the monotonic clock, so that correcting the time of day does not change them. */
export class BackupHealth {
  readonly #app: Pick<AppContext, 'clock' | 'log'>
  readonly #startedMs: number
  #backedUpMs: number | undefined
  /** While the newest cut is damaged, when the first cut with that damage was taken. */
  #damagedSinceMs: number | undefined
  /** By the activity or the node that has the problem. */
  readonly #problems = new Map<string, BackupProblem>()
  #ofCoordinator: readonly BackupProblem[] = []

  constructor(app: Pick<AppContext, 'clock' | 'log'>) {
    this.#app = app
    this.#startedMs = app.clock.now()
  }

  get status(): BackupStatus {
    const sinceMs = this.#damagedSinceMs ?? this.#backedUpMs ?? this.#startedMs
    return {
      ageMs: this.#app.clock.now() - sinceMs,
      problems: [...this.#problems.values(), ...this.#ofCoordinator],
    }
  }

  /** The backup has the data as it was at this monotonic time. */
  backedUp(takenMs: number): void {
    this.#backedUpMs = takenMs
    this.#ofCoordinator = []
  }

  /** A cut that another process took at this time of day. A time in the future says nothing about its age. */
  sawCut(timeMs: number): void {
    if (timeMs > 0 && timeMs <= this.#app.clock.wall()) this.#backedUpMs = this.#monotonic(timeMs)
  }

  /** For a node that does not coordinate. */
  follow({ ageMs, problems }: BackupStatus): void {
    this.#backedUpMs = this.#app.clock.now() - ageMs
    this.#damagedSinceMs = undefined
    this.#problems.clear()
    this.#ofCoordinator = problems
  }

  /** Sets or clears the problem of an activity, and logs it once. */
  set(source: string, problem: BackupProblem | undefined): void {
    if (problem === undefined) return void this.#problems.delete(source)
    if (this.#problems.get(source)?.message !== problem.message)
      this.#app.log.warn(`${problem.message}. ${problem.hint}`)
    this.#problems.set(source, problem)
  }

  /** Names the node if its part of a cut takes long or fails. */
  async waitFor<T>(node: string, work: Promise<T>): Promise<T> {
    const alarm = this.#app.clock.after(slowNodeMs, () =>
      this.set(`node ${node}`, {
        kind: 'slow',
        message: `The backup has waited more than ${slowNodeMs / 1_000} s for the node "${node}"`,
        hint: 'No cut completes without it. Check its disk and its connection to the backup, or drain and stop it.',
      }),
    )
    try {
      return await work
    } catch (cause) {
      throw new Fault('backup-failed', `Cannot back up node "${node}": ${(cause as Error).message}`, {
        hint: 'Check that the node responds, and that it has the same backup settings as the others.',
        cause,
      })
    } finally {
      alarm.cancel()
      this.set(`node ${node}`, undefined)
    }
  }

  checked(damage: readonly Damage[], newestCut: number, timeOf: (cut: number) => number): void {
    const current = damage.filter(({ cuts }) => cuts[1] === newestCut)
    this.#damagedSinceMs =
      current.length === 0 ? undefined : this.#monotonic(timeOf(affectedCuts(current)[0]))
    if (damage.length === 0) return this.set('objects', undefined)
    const [from, to] = affectedCuts(damage).map((cut) => new Date(timeOf(cut)).toISOString())
    this.set('objects', {
      kind: 'damaged',
      message: `The backup may not restore the times from ${from} to ${to}: ${describe(damage)}`,
      hint: 'Remove any lifecycle rule from the location. Put back what the service cannot upload again, or wait until those times expire.',
    })
  }

  repaired(damage: readonly Damage[]): void {
    if (damage.length > 0) this.#app.log.warn(`Uploaded ${damage.length} damaged objects of the backup again`)
  }

  #monotonic(timeMs: number): number {
    const { clock } = this.#app
    return timeMs > clock.wall() ? this.#startedMs : clock.now() - (clock.wall() - timeMs)
  }
}

function affectedCuts(damage: readonly Damage[]): Damage['cuts'] {
  return damage.map(({ cuts }) => cuts).reduce((a, b) => [Math.min(a[0], b[0]), Math.max(a[1], b[1])])
}

function describe([first, ...others]: readonly Damage[]): string {
  const more = others.length === 0 ? '' : `, and ${others.length} more objects are damaged`
  return `${first?.name} ${first?.isMissing === true ? 'is missing' : 'was altered'}${more}`
}
