// Chooses the operation that serves a frame.
import { requestInvalid } from '../../fault-status.ts'
import { Operation } from './operation.ts'
import { RequestOperation } from './request.ts'
import { SeatOperation } from './seat.ts'
import { StreamOperation } from './stream.ts'
import { SubscriptionOperation } from './subscription.ts'
import { WatchOperation } from './watch.ts'
import type { JsonObject } from '../../json.ts'
import type { Session } from './operation.ts'

class UnknownOperation extends Operation {
  run(): never {
    throw requestInvalid('"type" is not a known frame type')
  }
}

export function operationFor(id: number, frame: JsonObject, session: Session): Operation {
  switch (frame['type']) {
    case 'call':
    case 'ask':
    case 'tell':
    case 'query':
      return new RequestOperation(id, frame, session)
    case 'stream':
    case 'ask-stream':
      return new StreamOperation(id, frame, session)
    case 'subscribe':
      return new SubscriptionOperation(id, frame, session)
    case 'watch':
    case 'watch-query':
    case 'watch-read':
    case 'events':
      return new WatchOperation(id, frame, session)
    case 'presence':
      return new SeatOperation(id, frame, session)
    default:
      return new UnknownOperation(id, frame, session)
  }
}
