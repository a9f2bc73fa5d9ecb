// Respawns or ends the roots of a lost thread, as the loss policy decides.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import { EntitySuspects } from './entity-suspects.ts'
import { decideAfterLoss } from './loss-policy.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { NODE_LOST } from '../../../runtime/protocol/exit.ts'
import { isWithin } from '../../../runtime/contracts/path.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { respawnRequestOf } from '../directory/spawn-request.ts'
import type { LossDecision } from './loss-policy.ts'
import type { WorkerPool, PoolWorker } from '../threads/worker-pool.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { NodeDirectory } from '../directory/node-directory.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { RootSpawnRequest } from '../directory/spawn-request.ts'

/** Start attempts before a root without a backoff is ended, for example while the disk is full. */
export const returnTriesMax = 6
/** Initial retry delay; doubles with each attempt. */
export const returnRetryMs = 250

export interface RespawnerDeps {
  readonly host: Host
  readonly workerPool: WorkerPool
  readonly directory: NodeDirectory
  spawn(thread: number, order: RootSpawnRequest): Promise<unknown>
  /** Whether that fault of a spawn says that the thread itself was lost. */
  wasLost(thread: number, fault: unknown): boolean
}

export class Respawner {
  readonly #deps: RespawnerDeps
  readonly #suspects = new EntitySuspects()

  constructor(deps: RespawnerDeps) {
    this.#deps = deps
  }

  /** Resolves when each root has respawned or ended. @param isExplained the blame lies with stored work */
  async recover(
    entries: readonly HomeEntry[],
    lost: Pick<PoolWorker, 'kind' | 'slot'>,
    why: Fault,
    isExplained: boolean = false,
  ): Promise<void> {
    const culprit = why.details?.['actor']
    const roots = entries.map(({ top: rootPath, restart, losses, isEntity }) => ({
      path: rootPath,
      restart: isEntity ? 'permanent' : restart,
      isEnding: false,
      wasRunning: typeof culprit === 'string' ? isWithin(culprit, rootPath) : undefined,
      home: lost.kind,
      record: (isEntity ? this.#suspects.recordOf(rootPath) : undefined) ?? losses,
    }))
    const decided = decideAfterLoss(roots, {
      nowMs: this.#deps.host.clock.now(),
      isBlameless: isExplained || why.code === 'thread-terminated',
      isOutOfMemory: why.code === 'thread-memory-full',
      hasQuarantine: true,
    })
    const acts = decided.flatMap((decision, index) => {
      const entry = entries[index]
      return entry === undefined ? [] : [this.#act(entry, decision, { slot: lost.slot, why })]
    })
    await Promise.all(acts)
  }

  /** The quarantine thread for an entity that is suspected of ending threads; otherwise undefined. */
  threadOfSuspect(path: string): number | undefined {
    return this.#suspects.isIsolated(path, this.#deps.host.clock.now()) ? this.#quarantine()?.id : undefined
  }

  async #act(
    entry: HomeEntry,
    decision: LossDecision,
    { slot, why }: { readonly slot: number; readonly why: Fault },
  ): Promise<void> {
    const { host, directory } = this.#deps
    if (decision.isBlamed === true) {
      const message = `It is blamed for the loss of its thread, because ${decision.why}. ${why.message}`
      host.events.emit('log', { path: entry.top }, { level: 'error', message, details: { code: why.code } })
    }
    if (entry.isEntity) {
      // Its next message activates it again, after a cooldown if it ends as failed.
      this.#suspects.note(decision, host.clock.now())
      directory.abandon(entry, decision.act === 'end' ? decision.exit : NODE_LOST)
      return
    }
    entry.losses = decision.record
    if (decision.act === 'end') {
      directory.abandon(entry, decision.exit)
      return
    }
    const member = decision.act === 'quarantine' ? this.#quarantine() : this.#successor(slot)
    if (member === undefined) directory.abandon(entry, { cause: 'node-lost', fault: why.toJSON() })
    else await this.#respawn(entry, member)
  }

  /** The lost thread's replacement, or else any shared thread. */
  #successor(slot: number): PoolWorker | undefined {
    const { workerPool } = this.#deps
    const successor = slot === 0 ? undefined : workerPool.inSlot(slot)
    return successor ?? workerPool.serving.find(({ kind, isLost }) => kind === 'shared' && !isLost)
  }

  /** The quarantine thread, or a shared thread if the pool is full. */
  #quarantine(): PoolWorker | undefined {
    const { workerPool } = this.#deps
    const known = workerPool.serving.find(({ kind, isLost }) => kind === 'quarantine' && !isLost)
    if (known !== undefined) return known
    try {
      return workerPool.add('quarantine')
    } catch (fault) {
      if (!Fault.is(fault)) throw fault
      return this.#successor(0)
    }
  }

  async #respawn(entry: HomeEntry, member: PoolWorker): Promise<void> {
    const { host, directory, spawn, wasLost } = this.#deps
    directory.homes.rehome(entry, member.id)
    const { epoch, top: rootPath } = entry
    const isOurs = (): boolean => directory.homes.get(rootPath) === entry && entry.epoch === epoch
    for (let tries = 1; isOurs(); tries++) {
      entry.state = 'returning'
      entry.respawnAttempt = { exit: undefined }
      const fault = await spawn(member.id, respawnRequestOf(entry.order, epoch)).then(
        () => undefined,
        (error: unknown) => Fault.wrap(error, 'start-failed', `Cannot start "${rootPath}" again`),
      )
      // If this thread was lost too, the handling of that loss takes over.
      if (!isOurs() || wasLost(member.id, fault)) return
      // If the root was stopped meanwhile, its supervisor decides whether it restarts.
      if (fault === undefined || fault.code === 'start-abandoned') {
        directory.finishRespawn(entry)
        return
      }
      // The thread may have reported it as placed before the start failed.
      entry.state = 'returning'
      if (tries === returnTriesMax) directory.abandon(entry, { cause: 'failed', fault: fault.toJSON() })
      else await pause(host.timers, backoffMs(returnRetryMs, tries - 1))
    }
  }
}
