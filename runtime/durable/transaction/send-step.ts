// Sends the steps of a transaction, which bypass the sender's gate and metadata.
import { outOfContext } from '../../cell/context.ts'
import { refAt } from '../../messaging/ref.ts'
import { stepName, transactionMsMax } from '../../protocol/transaction-messages.ts'
import type { Host } from '../../cell/cell.ts'
import type { StepMessage } from '../../protocol/transaction-messages.ts'

export function askStep(host: Host, path: string, step: StepMessage): Promise<unknown> {
  return outOfContext(() => refAt(host, path).startAsk(stepName, step, transactionMsMax).promise)
}
