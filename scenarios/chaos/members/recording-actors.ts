// Actors that log each handled message with their incarnation and the time.
import { defineActor } from 'troupe'
import { machineMs } from './machine-clock.ts'
import { logEvent, upgradedVariable } from './member-log.ts'
import type { Self } from 'troupe'

export interface Numbered {
  readonly id: string
  readonly from: string
  readonly seq: number
}

interface Seen {
  /** Start time of the incarnation; reset by restarts and moves. */
  life: number
  thread: number
}

/** Identifies this thread on the machine. */
const thread = machineMs()

const initialState = (): Seen => ({ life: machineMs(), thread })

const on = {
  count({ state, path }: Self<Seen>, message: Numbered) {
    handle(state, path, message)
  },
  echo({ state, path }: Self<Seen>, message: Numbered) {
    handle(state, path, message)
    return message.id
  },
  noise() {},
  poison() {
    throw new Error('poison')
  },
}

export const recordingActor = defineActor('chaos-witness', { state: initialState, moves: 'anywhere', on })

/** The entity variant. */
export const recordingEntity = defineActor('chaos-sprite', {
  version: process.env[upgradedVariable] === undefined ? 1 : 2,
  state: (_key: string) => initialState(),
  on,
})

/** Never finishes stopping. */
export const hangingActor = defineActor('chaos-stubborn', {
  state: () => null,
  on: { noop() {} },
  stopping: () => new Promise<void>(() => {}),
})

function handle(state: Seen, by: string, message: Numbered): void {
  if (state.thread !== thread) Object.assign(state, { life: machineMs(), thread })
  const { life } = state
  logEvent({ type: 'received', by, life, ...message })
  logEvent({ type: 'handled', by, life, id: message.id })
}
