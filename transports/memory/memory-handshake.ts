// Stands in for end-to-end TLS on a stream through relays: both ends send their peer id and check the other's.
import { Fault } from '../../runtime/faults/fault.ts'
import { BlockReader, encodeBlock } from '../mesh/tunnels/blocks.ts'
import { LayeredStream } from '../mesh/tunnels/layered-stream.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { NodeKind, PeerId, PeerStream } from '../../runtime/contracts/transport.ts'

export interface MemoryIdentity {
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly clock: Clock
  admits(peer: PeerId): boolean
}

/** @throws {Fault} `peer-unreachable` `peer-refused` */
export async function secureInMemory(
  below: PeerStream,
  own: MemoryIdentity,
  signal: CancelSignal,
): Promise<PeerStream> {
  const stream = new HandshakeStream(below, own.clock)
  const abort = (): void => stream.abort(new Error('the handshake was cancelled'))
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  stream.write(encodeBlock(0, Buffer.from(`${own.kind} ${own.peer}`)))
  const identity = await stream.identity.promise
  signal.removeEventListener('abort', abort)
  const [kind, ...peer] = identity?.split(' ') ?? []
  if (peer.join(' ') === below.peer && own.admits(below.peer))
    return new LayeredStream(stream, own.clock, { kind: kind as NodeKind })
  const code = identity === undefined ? 'peer-unreachable' : 'peer-refused'
  const fault = new Fault(code, `Cannot complete the handshake with ${below.peer} ${below.address}`, {
    hint: 'Check that the node is running, reachable and not revoked.',
  })
  stream.abort(fault)
  throw fault
}

class HandshakeStream extends LayeredStream {
  /** Undefined if the stream ends first. */
  readonly identity = Promise.withResolvers<string | undefined>()
  #reader: BlockReader | undefined = new BlockReader()

  protected override receive(bytes: Uint8Array): void {
    const reader = this.#reader
    if (reader === undefined) return this.deliver(bytes)
    const block = reader.read(bytes)
    if (block === undefined) return
    this.#reader = undefined
    this.identity.resolve(block === 'too-long' ? '' : Buffer.from(block.payload).toString())
    this.deliver(reader.rest)
  }

  protected override finish(fault: Error | undefined): void {
    super.finish(fault)
    this.identity.resolve(undefined)
  }
}
