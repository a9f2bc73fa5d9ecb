// Records client invocations and responses in a total order.
import type { Operation } from './model.ts'

/** A call that was invoked and has not ended. */
export interface OpenCall<Reply> {
  ok(reply: Reply): void
  /** The call definitely had no effect. */
  fail(): void
}

/** To record an unknown outcome, leave the call open. */
export class LinearLog<Call, Reply> {
  readonly #operations: Operation<Call, Reply>[] = []
  #place = 0

  invoke(client: string, key: string, call: Call): OpenCall<Reply> {
    const invoked = this.#place++
    const index = this.#operations.length
    const open: Operation<Call, Reply> = { client, key, call, invoked, outcome: 'info' }
    this.#operations.push(open)
    return {
      ok: (reply) => {
        this.#operations[index] = { ...open, outcome: 'ok', reply, returned: this.#place++ }
      },
      fail: () => {
        this.#operations[index] = { ...open, outcome: 'fail' }
      },
    }
  }

  /**
   * Runs and records a call. @param unknownIf whether an error leaves the outcome unknown; other errors mean no
   * effect
   */
  async run(
    who: { readonly client: string; readonly key: string },
    call: Call,
    made: () => Promise<Reply>,
    unknownIf: (error: unknown) => boolean,
  ): Promise<void> {
    const open = this.invoke(who.client, who.key, call)
    try {
      open.ok(await made())
    } catch (error) {
      if (!unknownIf(error)) open.fail()
    }
  }

  operations(): readonly Operation<Call, Reply>[] {
    return this.#operations.slice()
  }
}
