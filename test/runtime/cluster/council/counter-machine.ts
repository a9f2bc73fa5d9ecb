// A counter state machine that records its commands and reports them to the checker.
import { crc32 } from 'node:zlib'
import type { CouncilMachine } from '../../../../runtime/cluster/council/council.ts'

/** Observes the commands that each replica applies. */
export type ApplyObserver = (index: number, command: string, hash: number) => void

export class CounterMachine implements CouncilMachine {
  readonly #judge: ApplyObserver
  seen: string[] = []
  hash = 0
  index = 0

  constructor(judge: ApplyObserver) {
    this.#judge = judge
  }

  apply(index: number, command: Uint8Array): Uint8Array {
    const text = Buffer.from(command).toString()
    this.index = index
    this.hash = crc32(`${index}:${text}`, this.hash)
    this.seen.push(text)
    this.#judge(index, text, this.hash)
    return Buffer.from(String(this.seen.length))
  }

  snapshot(): Uint8Array {
    return Buffer.from(JSON.stringify({ seen: this.seen, hash: this.hash, index: this.index }))
  }

  restore(bytes: Uint8Array): void {
    const { seen, hash, index } = JSON.parse(Buffer.from(bytes).toString()) as CounterMachine
    this.seen = [...seen]
    this.hash = hash
    this.index = index
  }
}
