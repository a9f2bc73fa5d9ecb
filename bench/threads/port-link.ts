// The `postmessage` baseline: one postMessage call per message.
import type { MessagePort } from 'node:worker_threads'
import type { MessageHandler, Link } from './link.ts'

interface Posted {
  readonly to: number
  readonly kind: number
  readonly payload: unknown
}

export class PortLink implements Link {
  readonly #port: MessagePort

  constructor(port: MessagePort) {
    this.#port = port
  }

  tell(to: number, kind: number, payload: unknown): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin
    this.#port.postMessage({ to, kind, payload } satisfies Posted)
  }

  listen(onMessage: MessageHandler): void {
    // The other end posts nothing else.
    this.#port.on('message', ({ to, kind, payload }: Posted) => onMessage(to, kind, payload))
  }
}
