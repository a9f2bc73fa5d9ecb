// A thread wire's MessagePort, which carries wake-ups, free-space notifications and frames too large for the ring.
import { types } from 'node:util'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { recordWords } from '../../runtime/contracts/wire.ts'
import type { MessagePort } from 'node:worker_threads'
import type { Frame } from '../../runtime/contracts/wire.ts'

/** Must be in the transfer list when posted to another thread. */
export type PortHandle = MessagePort

export interface PortListener {
  /** There is something to read. */
  woken(): void
  /** There is room to write. */
  space(): void
  /** The other end is closed, or its thread has ended. */
  closed(): void
}

const wakeSignal = 0
const spaceSignal = 1

/** Words of all records, body, attachments. */
type PortFrame = readonly [Int32Array, Uint8Array, ArrayBuffer[]]

export function newPorts(): [PortHandle, PortHandle] {
  const { port1, port2 } = new MessageChannel()
  return [port1, port2]
}

/** It never keeps a process or a thread alive. */
export class WirePort {
  readonly #port: MessagePort
  readonly #listener: PortListener
  /** Frames received before their placeholder was read from the ring. */
  readonly #early: unknown[] = []

  constructor(port: PortHandle, listener: PortListener) {
    this.#port = port
    this.#listener = listener
    port.on('message', (message: unknown) => this.#onMessage(message))
    port.on('close', () => listener.closed())
    port.unref()
  }

  wake(): void {
    this.#signal(wakeSignal)
  }

  notifySpace(): void {
    this.#signal(spaceSignal)
  }

  /** Copies the words and body, and transfers the attachments. */
  post(frame: Frame): void {
    const words = frame.words.slice(0, frame.count * recordWords)
    const body = new Uint8Array(frame.body)
    const portFrame: PortFrame = [words, body, [...frame.attachments]]
    this.#port.postMessage(portFrame, [words.buffer, body.buffer, ...frame.attachments])
  }

  /** Takes the next frame, which was posted before its placeholder. Returns undefined if it is missing or malformed. */
  takeFrame(count: number): Frame | undefined {
    const portFrame = this.#take()
    if (!isPortFrame(portFrame)) return undefined
    const [words, body, attachments] = portFrame
    return words.length === count * recordWords ? { words, count, body, attachments } : undefined
  }

  close(): void {
    this.#port.close()
  }

  #signal(signal: number): void {
    // A port between threads has no origin.
    // oxlint-disable-next-line unicorn/require-post-message-target-origin
    this.#port.postMessage(signal)
  }

  #onMessage(message: unknown): void {
    if (message === wakeSignal) this.#listener.woken()
    else if (message === spaceSignal) this.#listener.space()
    else this.#early.push(message)
  }

  #take(): unknown {
    if (this.#early.length > 0) return this.#early.shift()
    for (;;) {
      const received = receiveMessageOnPort(this.#port)
      if (received === undefined) return undefined
      // Ignore wake-ups: the reader is already running.
      if (received.message === spaceSignal) this.#listener.space()
      else if (received.message !== wakeSignal) return received.message
    }
  }
}

function isPortFrame(message: unknown): message is PortFrame {
  if (!Array.isArray(message)) return false
  const [words, body, attachments] = message as unknown[]
  // Under Jest, a port's messages come from another realm, so `instanceof` would fail.
  return types.isInt32Array(words) && types.isUint8Array(body) && Array.isArray(attachments)
}
