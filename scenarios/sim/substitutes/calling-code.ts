// Finds the node, actor and step on whose behalf the running code calls a substitute.
import { Cell } from '../../../runtime/cell/cell.ts'
import { contextMessage, contextOwner } from '../../../runtime/cell/context.ts'
import { processClock } from '../../testing/process-context.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

function callingActor(): Cell | undefined {
  const actor = contextMessage()?.to
  return actor instanceof Cell ? actor : undefined
}

/** Undefined for code that belongs to no simulated process, such as the simulator's own. */
export function callingClock(): Clock | undefined {
  return callingActor()?.host.clock ?? contextOwner()?.clock ?? processClock.getStore()
}

/** Such as `renewal/ada step "charge" (attempt 2)`. Undefined outside actors. */
export function describeCaller(): string | undefined {
  const owner = contextOwner()
  if (owner?.step === undefined) return callingActor()?.path ?? owner?.path
  return `${owner.path} step "${owner.step}"${owner.round === 1 ? '' : ` (attempt ${owner.round})`}`
}
