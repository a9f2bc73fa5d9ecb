// Binds the codec of records to a thread's refs.
import { BodyCodec } from './commit-codec.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import type { Host } from '../../runtime/cell/cell.ts'

/** The host may not exist yet. */
export function hostCodec(host: () => Host): BodyCodec {
  return new BodyCodec((path) => refAt(host(), path))
}
