// Counts and logs a node's entities whose records the loaded code cannot read, as after a return to an older release.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'

/** How long a failure counts, so that an alert lasts from one request to the next. */
const countedMs = 600_000
const countedMost = 10_000
const logIntervalMs = 60_000

export class UnreadableTable {
  readonly #host: Host
  readonly #isElsewhere: (path: string) => boolean
  readonly #failedAtMsByPath = new BoundedMap<string, number>(countedMost)
  readonly #loggedAtMsByType = new Map<string, number>()

  /** @param isElsewhere whether another node owns the entity. During a rollout, old nodes cannot read those of new nodes. */
  constructor(host: Host, isElsewhere: (path: string) => boolean) {
    this.#host = host
    this.#isElsewhere = isElsewhere
  }

  count(): number {
    const sinceMs = this.#host.clock.now() - countedMs
    for (const [path, atMs] of this.#failedAtMsByPath)
      if (atMs < sinceMs || this.#isElsewhere(path)) this.#failedAtMsByPath.delete(path)
    return this.#failedAtMsByPath.size
  }

  /** Takes any failure of an entity or of a read of its state, and ignores those with other causes. */
  report(path: string, fault: FaultRecord): void {
    const { code, message } = (fault.code === 'restarts-exhausted' ? fault.cause : undefined) ?? fault
    if (!hasTrait({ code: String(code) }, 'incompatible') || this.#isElsewhere(path)) return
    this.#failedAtMsByPath.refresh(path, this.#host.clock.now())
    this.#log(path, message)
  }

  erase(isErased: (path: string) => boolean): void {
    for (const [path] of this.#failedAtMsByPath) if (isErased(path)) this.#failedAtMsByPath.delete(path)
  }

  #log(path: string, reason: string): void {
    const { clock, events } = this.#host
    const [type = ''] = path.split('/', 1)
    const loggedAtMs = this.#loggedAtMsByType.get(type)
    if (loggedAtMs !== undefined && clock.now() < loggedAtMs + logIntervalMs) return
    this.#loggedAtMsByType.set(type, clock.now())
    const message = `This release cannot read stored entities of "${type}". Deploy the release that wrote them, or one that passes "troupe check". ${reason}`
    events.log('error', { path }, message)
  }
}
