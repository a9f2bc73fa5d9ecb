// C-ACCOUNT: the message counters balance and every sent message is accounted for.
import { isBalanced } from '../../../runtime/cell/diagnostics/accounting.ts'
import { isComplete } from '../history/history.ts'
import { broken, kept, missing } from './verdict.ts'
import type { Account } from '../../../runtime/cell/diagnostics/accounting.ts'
import type { History, Id, Sent } from '../history/history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee D1, second half. Without counter snapshots, only the messages are checked. */
export function checkAccount(history: History): Verdict {
  let last: Account | undefined
  const open = new Map<Id, Sent>()
  let count = 0
  for (const event of history) {
    if (event.type === 'books') {
      const { path, account } = event
      if (!isBalanced(account))
        return broken(`the counters of "${path}" do not balance: ${JSON.stringify(account)}`)
      if (path === '') last = account
    }
    if (event.type === 'sent' && event.isTimer !== true) {
      open.set(event.id, event)
      count++
    }
    if (event.type === 'lost') open.clear()
    if (event.type === 'handled' || event.type === 'dead') open.delete(event.id)
  }
  return judge(history, { last, open, count })
}

/** Messages without an outcome must still be held, according to the node's last counters. */
function judge(
  history: History,
  found: { readonly last: Account | undefined; readonly open: Map<Id, Sent>; readonly count: number },
): Verdict {
  const { last, open, count } = found
  const held = last === undefined ? 0 : last.waiting + last.stashed + last.inHand
  const [first] = open.values()
  if (first === undefined || open.size <= held) return kept(count, 'messages')
  return missing(
    isComplete(history),
    `${open.size} messages have no outcome and ${held} are held: the first is ${first.id} from "${first.from}" to "${first.to}"`,
  )
}
