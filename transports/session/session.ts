// A reliable wire between two node incarnations. It survives broken streams by retransmitting on the next one.
import { invariant } from '../../runtime/base/invariant.ts'
import { encodeHello } from './hello.ts'
import { badStreamsMax, sessionRoomDefault } from './session-options.ts'
import { SessionStream, replacedError } from './session-stream.ts'
import { replaces } from './stream-choice.ts'
import { LaneMultiplexer } from './lane-multiplexer.ts'
import { streamBroken } from './stream-broken.ts'
import type { PeerStream } from '../../runtime/contracts/transport.ts'
import type { Frame, Lane, Wire, WireCounts, WireListener } from '../../runtime/contracts/wire.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Hello, LaneWindow } from './hello.ts'
import type { SessionOptions, SessionWatcher } from './session-options.ts'
import type { StreamOwner } from './session-stream.ts'
import type { StreamRank } from './stream-choice.ts'
import type { Malformed } from './packet.ts'

/**
 * Frames may be written before a stream is attached, up to the available credit. A session ends only when one side
 * closes or cuts it, or when the peer no longer knows it.
 */
export class Session implements Wire {
  readonly #options: SessionOptions
  readonly #room: Readonly<Record<Lane, LaneWindow>>
  readonly #lanes: LaneMultiplexer
  /** Distinguishes this endpoint from one with the same session id in an earlier process. */
  readonly #end: string
  #otherEnd: string | undefined = undefined
  #listener: WireListener | undefined = undefined
  #watcher: SessionWatcher = {}
  #current: SessionStream | undefined = undefined
  #rank: StreamRank | undefined = undefined
  /** Aborts the previous stream, which the peer uses until it learns of the current one. */
  #endRetired: () => void = () => undefined
  /** Outbound streams awaiting the peer's hello, with their generations. */
  readonly #joining = new Map<SessionStream, number>()
  /** The highest generation seen. */
  #generation = 0
  /** Whether this side and the peer have finished writing. */
  #isEnding = false
  #isOtherEnding = false
  #ended: 'closed' | 'cut' | undefined = undefined
  readonly #malformed = new Map<Malformed, number>()
  #violations = 0
  readonly #owner: StreamOwner = this.#newOwner()

  constructor(options: SessionOptions) {
    const { clock, pool, random, room } = options
    this.#options = options
    this.#room = room ?? sessionRoomDefault
    this.#lanes = new LaneMultiplexer({ clock, pool, room: this.#room })
    this.#end = [0, 0]
      .map(() =>
        random
          .integer(2 ** 32)
          .toString(16)
          .padStart(8, '0'),
      )
      .join('')
  }

  get id(): string {
    return this.#options.id
  }

  /** The active stream; undefined while disconnected. */
  get stream(): PeerStream | undefined {
    return this.#lanes.isReady ? this.#current?.stream : undefined
  }

  /** Chunks received on the active stream. A change shows that its path works. */
  get reads(): number {
    return this.#current?.reads ?? 0
  }

  get ended(): 'closed' | 'cut' | undefined {
    return this.#ended
  }

  /** Aborted streams, counted by reason. */
  get malformed(): ReadonlyMap<Malformed, number> {
    return this.#malformed
  }

  /** Sets the listener for session events. */
  watch(watcher: SessionWatcher): void {
    this.#watcher = watcher
  }

  write(lane: Lane, frame: Frame): boolean {
    return this.#isEnding || this.#ended !== undefined ? false : this.#lanes.write(lane, frame)
  }

  listen(listener: WireListener): void {
    invariant(this.#listener === undefined, 'A wire was given a second listener')
    this.#listener = listener
    if (this.#ended !== undefined) return this.#notifyClosed(this.#ended)
    this.#options.clock.later(() => {
      if (this.#ended !== undefined) return
      this.#lanes.listen(listener)
      this.#endIfDone()
    })
  }

  close(): void {
    if (this.#isEnding || this.#ended !== undefined) return
    this.#isEnding = true
    this.#lanes.end()
  }

  cut(): void {
    if (this.#ended !== undefined) return
    this.#lanes.sendAck()
    const streams = [this.#current, ...this.#joining.keys()]
    this.#finish('cut')
    for (const stream of streams) stream?.refuse('session-cut', true)
  }

  counts(lane: Lane): WireCounts {
    return this.#lanes.counts(lane)
  }

  /** Sends a hello on an outbound stream. The session switches to it when the peer responds. */
  join(stream: PeerStream): void {
    if (this.#ended !== undefined) return stream.close()
    const joining = new SessionStream(stream, this.#options.clock, this.#owner)
    this.#generation++
    this.#joining.set(joining, this.#generation)
    this.#sendHello(joining, this.#generation)
  }

  /** Resumes the session on an inbound stream whose hello has arrived. */
  accept(stream: SessionStream, hello: Hello): void {
    if (this.#ended !== undefined) return stream.refuse(`session-${this.#ended}`, true)
    const refusal = this.#refusalOf(hello, stream.stream)
    if (refusal !== undefined) return stream.refuse(refusal, refusal === 'session-unknown')
    const rank = { generation: hello.generation, isByLower: this.#options.peer < this.#options.self }
    if (!replaces(rank, this.#rank)) return stream.refuse('stream-superseded', false)
    stream.setOwner(this.#owner)
    this.#adopt(stream, hello, rank)
    this.#sendHello(stream, hello.generation)
  }

  /** Aborts the current stream. The peer sees a broken connection. */
  drop(why: Fault): void {
    const stream = this.#current
    if (stream === undefined) return
    stream.abort(why)
    this.#lost(stream, why, undefined)
  }

  #newOwner(): StreamOwner {
    const lanes = (): LaneMultiplexer => this.#lanes
    return {
      hello: (stream, hello) => this.#onHello(stream, hello),
      acknowledged: (state) => {
        const wasReady = lanes().isReady
        const reason = lanes().acknowledged(state)
        if (!wasReady && lanes().isReady && this.#current !== undefined)
          this.#watcher.attached?.(this.#current.stream)
        this.#endIfDone()
        return reason
      },
      segment: (flags, number, length) =>
        this.#isOtherEnding ? 'order' : lanes().segment(flags, number, length),
      piece: (bytes) => lanes().piece(bytes),
      end: () => this.#onPeerEnd(),
      prompt: () => lanes().ackRequested(),
      refused: (stream, code, isFinal) => this.#refused(stream, code, isFinal),
      read: () => lanes().read(),
      drained: () => lanes().flush(),
      lost: (stream, why, reason) => this.#lost(stream, why, reason),
      isWaiting: () => lanes().isWaiting,
    }
  }

  #sendHello(stream: SessionStream, generation: number): void {
    const { id, greeting } = this.#options
    const hello = {
      session: id,
      end: this.#end,
      otherEnd: this.#otherEnd,
      generation,
      room: this.#room,
      greeting: greeting?.() ?? new Uint8Array(0),
    }
    stream.write(encodeHello(hello))
    stream.write(this.#lanes.acknowledgement())
  }

  /** Handles the peer's hello on an outbound stream. */
  #onHello(stream: SessionStream, hello: Hello): void {
    const generation = this.#joining.get(stream)
    this.#joining.delete(stream)
    if (generation === undefined || this.#ended !== undefined) return stream.close()
    const refusal = this.#refusalOf(hello, stream.stream)
    if (refusal !== undefined) {
      stream.refuse(refusal, refusal === 'session-unknown')
      return this.#watcher.refused?.(refusal, false)
    }
    const rank = { generation, isByLower: this.#options.self < this.#options.peer }
    if (replaces(rank, this.#rank)) this.#adopt(stream, hello, rank)
    else stream.close()
  }

  /** The code with which to reject the stream, or undefined to accept it. */
  #refusalOf(hello: Hello, stream: PeerStream): string | undefined {
    const { id, admits } = this.#options
    const isOther = this.#otherEnd !== undefined && hello.end !== this.#otherEnd
    const isMistaken = hello.otherEnd !== undefined && hello.otherEnd !== this.#end
    if (hello.session !== id || isOther || isMistaken) return 'session-unknown'
    if (isNarrower(hello.room.signals, this.#room.signals)) return 'session-narrow'
    if (isNarrower(hello.room.messages, this.#room.messages)) return 'session-narrow'
    return admits?.(hello.greeting, stream)
  }

  #adopt(stream: SessionStream, hello: Hello, rank: StreamRank): void {
    const old = this.#current
    this.#otherEnd = hello.end
    this.#current = stream
    this.#rank = rank
    this.#generation = Math.max(this.#generation, rank.generation)
    this.#isOtherEnding = false
    this.#lanes.attach(stream)
    this.#endRetired()
    this.#endRetired = () => undefined
    if (stream.stream.isDialled) old?.abort(replacedError())
    else if (old !== undefined) this.#endRetired = old.retire()
  }

  #lost(stream: SessionStream, why: Fault | undefined, reason: Malformed | undefined): void {
    const isCurrent = stream === this.#current
    this.#joining.delete(stream)
    if (isCurrent) this.#detach()
    if (this.#ended !== undefined) return
    if (reason !== undefined) this.#countMalformed(reason)
    const fault = why ?? streamBroken(stream.stream, 'the peer closed it')
    if (isCurrent) this.#watcher.detached?.(fault)
    else this.#watcher.missed?.(fault)
  }

  #detach(): void {
    this.#current = undefined
    this.#rank = undefined
    this.#lanes.detach()
  }

  #refused(stream: SessionStream, code: string, isFinal: boolean): void {
    this.#joining.delete(stream)
    if (stream === this.#current) this.#detach()
    if (this.#ended !== undefined) return
    if (!isFinal) return this.#watcher.refused?.(code, false)
    // Abort all streams so that late data, for example after a partition heals, is not delivered.
    const streams = [this.#current, ...this.#joining.keys()]
    // The peer closes gracefully only after receiving everything, including our end packet; its last acknowledgement
    // may be lost.
    this.#finish(code === 'session-closed' && this.#isOtherEnding ? 'closed' : 'cut')
    for (const other of streams) other?.abort(new Error('the session is over'))
    this.#watcher.refused?.(code, true)
  }

  #onPeerEnd(): void {
    this.#isOtherEnding = true
    this.#lanes.ackRequested()
    this.close()
    this.#endIfDone()
  }

  /** Closes once both sides have finished writing and all frames are delivered. */
  #endIfDone(): void {
    const lanes = this.#lanes
    if (this.#ended !== undefined || !this.#isOtherEnding || !lanes.isTaken || !lanes.isDelivered) return
    lanes.sendAck()
    const stream = this.#current
    this.#finish('closed')
    stream?.close()
  }

  #finish(why: 'closed' | 'cut'): void {
    this.#ended = why
    this.#current = undefined
    this.#endRetired()
    for (const stream of why === 'closed' ? this.#joining.keys() : []) stream.close()
    this.#joining.clear()
    this.#lanes.finish(why === 'closed')
    if (this.#listener !== undefined) this.#notifyClosed(why)
    this.#watcher.ended?.(why)
  }

  #notifyClosed(why: 'closed' | 'cut'): void {
    this.#options.clock.later(() => this.#listener?.closed(why))
  }

  #countMalformed(reason: Malformed): void {
    const count = (this.#malformed.get(reason) ?? 0) + 1
    this.#malformed.set(reason, count)
    this.#watcher.malformed?.(reason, count)
    if (reason === 'silence' || reason === 'hello-late') return
    this.#violations++
    if (this.#violations % badStreamsMax === 0) this.#watcher.distrusted?.(this.#violations)
  }
}

function isNarrower(theirs: LaneWindow, ours: LaneWindow): boolean {
  return theirs.records < ours.records || theirs.bytes < ours.bytes
}
