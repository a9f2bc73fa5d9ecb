// Passes a value through the codec of the links, for a receiver in the sender's own thread.
import { refAt } from '../../runtime/messaging/ref.ts'
import { BodyReader } from './body-reader.ts'
import { BodyWriter } from './body-writer.ts'
import { Encoder } from './encoder.ts'
import { copyIfPlain } from './plain.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { NodeServices } from '../../runtime/contracts/node-services.ts'

export function createRoundTrip(host: Host): NodeServices['roundTrip'] {
  const encoder = new Encoder()
  const writer = new BodyWriter()
  const reader = new BodyReader({ refAt: (path) => refAt(host, path) })
  return (value, attempt, transfer) => {
    const copy = transfer === undefined ? copyIfPlain(value) : undefined
    if (copy !== undefined) return copy
    const admitted = encoder.admit(value, attempt, transfer)
    if (typeof value !== 'object' || value === null) return value
    const { bytes, attachments } = writer.encode([admitted], 1)
    return reader.decode(bytes, attachments, 1)[0]
  }
}
