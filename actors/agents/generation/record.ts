// The durable record of one request: the agents' messages, their result and the user's decision.
import { Fault, defineActor } from 'troupe'
import type { DryRunOptions, Endpoint, Pipeline, SourceTable } from 'troupe/pipelines'
import type { CheckReport } from '../data/check.ts'
import type { DataScope, ScopeTable } from '../data/scope.ts'

/** The definition that a request revises. */
export interface Base {
  readonly text: string
  /** Approval fails unless this is still the pipeline's latest version. A draft of a new pipeline has none. */
  readonly version?: number | undefined
  /** The error of the run to repair. */
  readonly failure?: string
  /** The error's hint, if it is known to quote no data. Any other hint is part of `failure`. */
  readonly hint?: string
}

/** With `sources`, the agents write a whole definition. Without, they write one query. */
export interface GenerationRequest extends DataScope {
  readonly request: string
  readonly tables: ScopeTable[]
  readonly name: string | undefined
  readonly target: Endpoint | undefined
  readonly image: string | undefined
  readonly model: string
  /** Requests of earlier versions have none, and continue as `team`. */
  readonly mode?: 'loop' | 'team'
  readonly rounds: number
  readonly spendUsd: number
  readonly outputTokens?: number
  readonly caseCount: number
  /** Whether the request's words choose the mode, cursor and schedule. */
  readonly isFull?: boolean
  readonly timeZone?: string
  /** The `timeZone` of the pipeline. */
  readonly sqlTimeZone?: string | undefined
  /** The saved definition, whose rows the targets have. */
  readonly deployed?: Pipeline | undefined
  /** The project's pipelines. A new one must not get the name, and so the default target, of any of them. */
  readonly takenNames?: readonly string[]
  readonly base?: Base | undefined
  /** Where the sources of the saved pipeline of this name continue. */
  readonly checkpoints?: DryRunOptions['checkpoints']
}

export interface TeamMessage {
  readonly id: string
  readonly from: string
  /** Roles, or `all`. */
  readonly to: readonly string[]
  readonly text: string
  readonly tools: readonly string[]
}

export interface Generation {
  readonly id: string
  request: string
  status: 'new' | 'running' | 'ready' | 'failed' | 'approving' | 'approved' | 'rejected'
  tables: SourceTable[]
  readonly messages: TeamMessage[]
  spentUsd: number
  /** While running: the role that is working, or `checks`. */
  working?: string
  /** While running: why the model has not answered yet. */
  waitingFor?: string | undefined
  /** Whether the user chose the name, which allows a new version of an existing pipeline. */
  isNamed?: boolean
  pipeline?: Pipeline
  /** `pipeline` as YAML, with the user's comments. */
  text?: string
  base?: Base | undefined
  /** The sources that the user chose, which a revision of this draft may also use. */
  sources?: readonly Endpoint[]
  explores?: boolean
  /** Approval creates a strict pipeline. */
  check?: CheckReport
  suggestions?: string[]
  error?: string
  saved?: { name: string; version: number }
}

export interface Change {
  /** The change is refused in any other status. */
  readonly from: readonly Generation['status'][]
  readonly set: Partial<Generation>
  readonly message?: TeamMessage
}

/** Keyed by `PROJECT:ID`. */
export const generationRecord = defineActor('agents-record', {
  state: (key: string): Generation => ({
    id: key.slice(key.indexOf(':') + 1),
    request: '',
    status: 'new',
    tables: [],
    messages: [],
    spentUsd: 0,
  }),
  events: {
    changed: (state, { set, message }: Change): Generation => ({
      ...state,
      ...set,
      messages: message ? [...state.messages, message] : state.messages,
    }),
  },
  on: {
    get: (self): Generation => self.state,
    /** Safe to repeat. */
    async change(self, change: Change): Promise<void> {
      const { id, status, messages } = self.state
      if (status === change.set.status || messages.some((message) => message.id === change.message?.id))
        return
      if (!change.from.includes(status)) {
        throw new Fault(
          'generation-status-invalid',
          `The request "${id}" is ${status}, not ${change.from.join(' or ')}`,
          { hint: `See it with: troupe agents show ${id}`, details: { status: 409 } },
        )
      }
      await self.persist('changed', change)
    },
  },
})
