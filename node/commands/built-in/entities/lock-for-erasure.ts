// Keeps an erasure from removing a decision for which the other entities of a transaction are still waiting.
import { lockName, stepName, transactionMsMax } from '../../../../runtime/protocol/transaction-messages.ts'
import { askStep } from '../../../../runtime/durable/transaction/send-step.ts'
import { storedDecisions } from '../../../../runtime/durable/transaction/stored-decisions.ts'
import { randomId } from '../../../../runtime/messaging/outgoing-call.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../../runtime/messaging/retry.ts'
import { ChangeMonitor } from '../../../features/live-views/change-monitor.ts'
import { durabilityOf } from '../../../features/live-views/live-node.ts'
import { RecordClient } from '../../../features/live-views/record-client.ts'
import { erasingHolder } from '../../../../runtime/protocol/room-messages.ts'
import type { Decision } from '../../../../runtime/protocol/transaction-messages.ts'
import type { LiveNode } from '../../../features/live-views/live-node.ts'

/**
 * Locks an entity, unless it hangs or cannot start, and completes the transactions that it has decided.
 * @returns a function that unlocks it
 * @throws {Fault} one of their other entities cannot be reached
 */
export async function lockForErasure(node: LiveNode, path: string): Promise<(() => void) | undefined> {
  if (path.split('/').length !== 2 || node.entityManager.register.find(path)?.definition.isAtomic !== true)
    return undefined
  const { host } = node.runtime
  const [id, ref] = [randomId(host.random), refAt(host, path)]
  try {
    await ref.startAsk(
      lockName,
      { id, decider: path, holder: `${erasingHolder} ${host.name}` },
      transactionMsMax,
    ).promise
    await askStep(host, path, { id, type: 'flush' })
  } catch {
    for (const decision of await decisionsOf(node, path))
      for (const other of decision.prepared)
        await retryOn(host.clock, () => askStep(host, other, { id: decision.id, type: 'commit' }), {})
  }
  return () => ref.tellFrom(undefined, stepName, { id, type: 'abort' })
}

async function decisionsOf(node: LiveNode, path: string): Promise<Decision[]> {
  const client = new RecordClient(node, new ChangeMonitor(node))
  const timers = await storedDecisions(
    durabilityOf(node).codec,
    async (from) => (await client.read({ path, from })).records,
  )
  return timers.map(({ payload }) => payload as Decision)
}
