// Handles the messages that an access rule sends to the entity whose data a client is receiving.
//
// The rule runs before each delivery. Its ask goes ahead of the mailbox, so that queued work does not hold the data back.
// If its handler writes, that write is new data, whose check would write again, also for every other client. So while
// only checks have run and written, the entity repeats its last reply. Any other message discards the replies, and the
// periodic check always reaches the handler.
import { roomName } from '../protocol/room-messages.ts'
import { copyData } from '../base/copy-data.ts'
import { callName } from '../protocol/call-message.ts'
import { isThenable } from '../base/thenable.ts'
import type { Cell } from '../cell/cell.ts'
import type { AccessCheckHeader } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Bounds the memory of an entity whose clients come and go, and that gets no other message. */
const repliesKept = 100_000

/** Call it before each message. One that a `$call` or a `$room` wraps comes here again, unwrapped. */
export function discardCheckReplies(cell: Cell, { name, call }: Envelope): void {
  if (call?.accessCheck === undefined && name !== callName && name !== roomName)
    cell.extras.checkReplies = undefined
}

export function answerCheck(
  cell: Cell,
  envelope: Envelope,
  { key, mayRepeatReply }: AccessCheckHeader,
  runHandler: () => unknown,
): unknown {
  const { extras, incarnation } = cell
  const seq = extras.durable?.seq ?? 0
  if (extras.checkReplies?.incarnation !== incarnation || extras.checkReplies.byKey.size > repliesKept)
    extras.checkReplies = { incarnation, sinceSeq: seq, byKey: new Map() }
  const { sinceSeq, byKey } = extras.checkReplies
  if (mayRepeatReply && seq !== sinceSeq && byKey.has(key)) return byKey.get(key)
  byKey.delete(key)
  const remember = (reply: unknown): unknown => {
    const isAnsweredLater = cell.isStashing || extras.work?.isDeferred(envelope) === true
    if (!isAnsweredLater) byKey.set(key, copyData(reply))
    return reply
  }
  const result = runHandler()
  return isThenable(result) ? result.then(remember) : remember(result)
}
