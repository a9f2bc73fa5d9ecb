// Volatile actors that log their messages, so checkers can detect duplicate incarnations and lost messages.
import { defineActor } from 'troupe'
import { seen } from '../run-recorder.ts'
import type { Ref, Self } from 'troupe'

export interface VolatileState {
  /** Incarnation id, preserved across moves. */
  life: number
  /** Messages sent by this incarnation, per receiver. */
  readonly sent: Record<string, number>
  /** The definition version of this state. */
  readonly version: number
}

const childrenMax = 3

const initialState = (): VolatileState => ({ life: 0, sent: {}, version: 1 })

function begin(self: Self<VolatileState>): void {
  self.state.life = Math.floor(self.random() * 2 ** 32)
}

function handle(self: Self<VolatileState>, id: string): string {
  const { life } = self.state
  self.log.debug(seen, { type: 'received', id, life })
  self.log.debug(seen, { type: 'handled', id, life })
  return id
}

/** Logs a message sent by this actor. */
function send(self: Self<VolatileState>, id: string, to: string, timer?: string): void {
  const { life, sent } = self.state
  const seq = (sent[to] = (sent[to] ?? 0) + 1)
  const [by, more] = timer === undefined ? ['', {}] : [` timer ${timer}`, { isTimer: true }]
  self.log.debug(seen, { type: 'sent', id, from: `${self.path}#${life}${by}`, to, seq, ...more })
}

/** A supervised child that crashes on request. */
const crashingChild = defineActor('imp', {
  on: {
    crash() {
      throw new TypeError('injected crash')
    },
  },
})

const handlers = {
  note: (self: Self<VolatileState>, id: string) => void handle(self, id),
  echo: handle,
  /** Asks another actor before replying. */
  async pass(
    self: Self<VolatileState>,
    [id, ref, inner]: readonly [id: string, ref: Ref, inner: string],
  ): Promise<string> {
    handle(self, id)
    send(self, inner, ref.path)
    await ref.ask('echo', inner, { timeoutMs: 1_000 })
    return id
  },
  /** Sets a timer. Timer messages are unordered relative to other messages. */
  remind(self: Self<VolatileState>, [id, afterMs]: readonly [id: string, afterMs: number]) {
    handle(self, id)
    send(self, `${id} rang`, self.path, id)
    self.after(afterMs, 'note', `${id} rang`, { key: id })
  },
  /** Spawns a child or crashes an existing one. */
  trouble(self: Self<VolatileState>) {
    const { children } = self
    const child = children[Math.floor(self.random() * childrenMax)]
    if (child !== undefined) child.tell('crash')
    else if (children.length < childrenMax) self.spawn(crashingChild)
  },
  crash() {
    throw new TypeError('injected crash')
  },
}

const supervision = { strategy: 'rest-for-one', intensity: 3, periodMs: 5_000 } as const

/** Defines one version of the root. Its echo is wrong if the state was not upgraded. */
export const defineVolatileActor = (version: number) =>
  defineActor('soul', {
    version,
    state: (): VolatileState => ({ ...initialState(), version }),
    upgrade: (old) => ({ ...(old as VolatileState), version }),
    started: begin,
    supervision,
    on: {
      ...handlers,
      echo: (self: Self<VolatileState>, id: string) =>
        self.state.version === version ? handle(self, id) : `a state of version ${self.state.version}`,
    },
  })

/** The entity variant. */
export const volatileEntity = defineActor('sprite', {
  state: (_key: string) => initialState(),
  started: begin,
  on: handlers,
})
