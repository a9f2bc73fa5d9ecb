// The `linear` workload: checks linearizability of 3,000 register operations by 20 concurrent clients.
import { checkLinearizable } from '../../scenarios/testing/linearizability/check-linearizable.ts'
import { LinearLog } from '../../scenarios/testing/linearizability/log.ts'
import { registerModel } from '../../scenarios/testing/linearizability/built-in-models.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import type { OpenCall } from '../../scenarios/testing/linearizability/log.ts'
import type { Operation } from '../../scenarios/testing/linearizability/model.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { RegisterCall, RegisterReply } from '../../scenarios/testing/linearizability/built-in-models.ts'
import type { Workload } from '../workload.ts'

const operationCount = 3_000
const clientCount = 20
/** Few, so that a reply fits several orders, and a swap is done now and then. */
const valueCount = 5

/** A pending operation. `reply` is set once it has taken effect. */
interface UnderWay {
  readonly call: RegisterCall
  readonly open: OpenCall<RegisterReply>
  reply?: RegisterReply
}

export const linear: Workload = {
  troupe: async () => {
    let seed = 0
    return async () => {
      // Use a new history each time, so that the JIT cannot specialize for one input.
      const operations = historyOf(seededRandom(`linear ${++seed}`))
      const sinceMs = performance.now()
      const { holds, reason } = checkLinearizable(registerModel, operations)
      const tookMs = performance.now() - sinceMs
      if (holds !== true) throw new Error(`a linearizable history was rejected: ${reason}`)
      return { 'linear/time': tookMs }
    }
  },
}

/** Generates a linearizable history. */
function historyOf(random: Random): readonly Operation<RegisterCall, RegisterReply>[] {
  const log = new LinearLog<RegisterCall, RegisterReply>()
  const clients = new Map<number, UnderWay>()
  let value = registerModel.start
  for (let begun = 0; begun < operationCount || clients.size > 0;) {
    const client = random.integer(clientCount)
    const underWay = clients.get(client)
    if (underWay === undefined) {
      if (begun === operationCount) continue
      begun++
      const call = drawCall(random)
      clients.set(client, { call, open: log.invoke(`client ${client}`, 'register', call) })
    } else if (underWay.reply === undefined) {
      underWay.reply = replyOf(value, underWay.call)
      value = registerModel.step(value, underWay.call, underWay.reply) ?? value
    } else {
      underWay.open.ok(underWay.reply)
      clients.delete(client)
    }
  }
  return log.operations()
}

function drawCall(random: Random): RegisterCall {
  const value = random.integer(valueCount)
  const type = (['read', 'write', 'swap'] as const)[random.integer(3)]
  if (type === 'write') return { type, value }
  return type === 'swap' ? { type, from: value, to: random.integer(valueCount) } : { type: 'read' }
}

function replyOf(value: number, call: RegisterCall): RegisterReply {
  if (call.type === 'read') return value
  return call.type === 'swap' ? value === call.from : null
}
