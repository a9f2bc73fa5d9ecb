// The first block on a `mesh` stream, which says what the stream is for.
import { BlockReader, encodeBlock } from './blocks.ts'
import { decodeJson, encodeJson, isListOf, isPeerId } from '../routes/mesh-message.ts'
import { isSimplePath, pathRelaysMax } from '../routes/path-policy.ts'
import { LayeredStream } from './layered-stream.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId, PeerStream, Purpose } from '../../../runtime/contracts/transport.ts'

/** How long an operator can keep a connection on one path. */
export const pinMsMax = 86_400_000
const requestMsMax = 5_000
/** The block kind doubles as the format version. */
const requestKind = 1

export interface TunnelRequest {
  readonly type: 'tunnel'
  /** All nodes from the dialler to the destination. */
  readonly path: readonly PeerId[]
  readonly purpose: Exclude<Purpose, 'mesh'>
  readonly pinMs: number
  readonly isCompressed: boolean
}

export type MeshRequest = TunnelRequest | { readonly type: 'echo' }

export function encodeRequest(request: MeshRequest): Uint8Array {
  return encodeBlock(requestKind, encodeJson(request))
}

function decodeRequest(bytes: Uint8Array): MeshRequest | undefined {
  const { type, path, purpose, pinMs, isCompressed } = decodeJson(bytes)
  if (type === 'echo') return { type }
  if (type !== 'tunnel' || !isListOf(path, pathRelaysMax + 2, isPeerId) || !isSimplePath(path))
    return undefined
  if (purpose !== 'main' && purpose !== 'bulk' && purpose !== 'foyer') return undefined
  if (typeof pinMs !== 'number' || pinMs < 0 || pinMs > pinMsMax) return undefined
  // Without relays or compression, a node dials the purpose itself.
  if (path.length === 2 && isCompressed !== true) return undefined
  return { type, path, purpose, pinMs, isCompressed: isCompressed === true }
}

export interface RequestHandler {
  request(request: MeshRequest, stream: PeerStream): void
  malformed(): void
  ended(): void
}

/** An inbound `mesh` stream. It reads the request, and passes on what follows. */
export class RequestStream extends LayeredStream {
  readonly #handler: RequestHandler
  readonly #timeout: Alarm
  #reader: BlockReader | undefined = new BlockReader()

  constructor(below: PeerStream, clock: Clock, handler: RequestHandler) {
    super(below, clock)
    this.#handler = handler
    this.#timeout = clock.alarm(clock.now() + requestMsMax, () => this.#reject())
  }

  protected override receive(bytes: Uint8Array): void {
    const reader = this.#reader
    if (reader === undefined) return this.deliver(bytes)
    const block = reader.read(bytes)
    if (block === undefined) return
    const request =
      block !== 'too-long' && block.kind === requestKind ? decodeRequest(block.payload) : undefined
    if (request === undefined) return this.#reject()
    this.#reader = undefined
    this.#timeout.cancel()
    this.deliver(reader.rest)
    this.#handler.request(request, this)
  }

  protected override finish(fault: Error | undefined): void {
    if (this.isOver) return
    super.finish(fault)
    this.#timeout.cancel()
    this.#handler.ended()
  }

  #reject(): void {
    this.#handler.malformed()
    this.abort(new Error('the mesh request is malformed or late'))
  }
}
