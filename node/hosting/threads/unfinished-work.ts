// Lists the work on one thread that a stopping node waits for, and ends it once the stop's deadline has come.
import { killPermanently } from '../../../runtime/lifecycle/termination.ts'
import { subtree } from '../../../runtime/migration/quiesce.ts'
import { backgroundWorkOf, handlerAgeMs, requestWindDown } from '../../../runtime/handlers/running-work.ts'
import { shutdownMsDefault } from '../../../supervisors/supervision-spec.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

export interface UnfinishedWorkQuery {
  /** Younger handlers began after the wait. Waiting for those as well might never end. */
  readonly waitedMs: number
  /** Only the tasks of entities count, because a root's task often runs for as long as the root. */
  readonly entityTypes: readonly string[]
  /** Whether to kill the actors whose handlers are listed. */
  readonly isDue: boolean
}

/** Also keeps workflow runs from starting steps. @returns descriptions such as `poster/a (render)` */
export function unfinishedWork(
  { host, guardian }: Runtime,
  { waitedMs, entityTypes, isDue }: UnfinishedWorkQuery,
): string[] {
  const nowMs = host.clock.now()
  const found: string[] = []
  requestWindDown(host, nowMs)
  for (const root of guardian.children()) {
    const isEntity = entityTypes.includes(root.definition.name)
    // An actor with its own `shutdownMs` gets that time when it is stopped.
    for (const cell of subtree(root).filter(({ spec }) => spec.shutdownMs === shutdownMsDefault)) {
      const handler = (handlerAgeMs(cell, nowMs) ?? -1) >= waitedMs ? cell.current?.name : undefined
      const names = [...(handler === undefined ? [] : [handler]), ...(isEntity ? backgroundWorkOf(cell) : [])]
      if (names.length > 0 && cell.waiting > 0) names.push(`${cell.waiting} queued`)
      if (names.length > 0) found.push(`${cell.path} (${names.join(', ')})`)
      if (isDue && handler !== undefined) killPermanently(cell)
    }
  }
  return found
}
