// The JSON frames of the WebSocket API. The version is part of its path.
import type { AskOrder } from '../../runtime/protocol/call-message.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { Patch } from '../features/live-views/json-diff.ts'

export const socketPath = '/api/v1/ws'
/** Marks the socket of a client that is leaving another node. A node that is stopping or unhealthy refuses it. */
export const movingQuery = 'moving'
/** Marks the socket of a client that reads parts. A server that knows it sends a greeting, and answers `ping`. */
export const partsQuery = 'parts'
/** Begins a message with a part of a large frame. A browser reports only whole messages, so parts show progress. */
export const partPrefix = { more: '+', last: '.' } as const
/** Stream records that the server sends ahead of the client's acknowledgements. */
export const streamWindow = 64
/** Patches that the server sends ahead of the acknowledgements. After that it skips changes, and then sends a snapshot. */
export const watchWindow = 32
/** The server sends an empty frame this often. */
export const heartbeatMs = 5_000
/** Characters of JSON in the data of one present client. */
export const presenceCharactersMax = 2_048

/** Tagged JSON that preserves dates, bytes, maps, sets, big integers and undefined. */
export type Codec = 'exact'

export interface MessageRequest {
  readonly path: string
  /** The key of an entity, whose type is the path. */
  readonly key?: string | undefined
  readonly message: string
  readonly payload?: unknown
  /** In milliseconds; for a stream, per item. */
  readonly timeout?: number | undefined
  readonly idempotencyKey?: string | undefined
  /** Equal in all attempts of an ask with `retry`; see `CallHeader.retryKey`. */
  readonly retryKey?: string | undefined
  /** Of the payload and the reply. */
  readonly codec?: Codec | undefined
}

export interface MessageOperation {
  readonly type: 'ask' | 'tell' | 'ask-stream'
  readonly input: MessageRequest
  /** Of the reply alone. Unlike the input's, a node that does not know it ignores it. */
  readonly codec?: Codec
  /** Of an ask with `retry`. A node that does not know it ignores it. */
  readonly order?: AskOrder | undefined
}

export type Operation =
  | {
      readonly type: 'call' | 'stream'
      readonly name: string
      readonly input?: object | undefined
      /** Wraps each result as `{ data, text, exitCode }`. */
      readonly render?: boolean | undefined
      readonly idempotencyKey?: string | undefined
    }
  | MessageOperation
  | { readonly type: 'watch-read'; readonly input: { readonly name: string; readonly input: object } }
  | {
      readonly type: 'query' | 'watch-query'
      readonly input: { readonly type: string; readonly query: unknown; readonly codec: Codec }
    }
  | {
      readonly type: 'watch' | 'events' | 'presence'
      readonly input: {
        readonly type: string
        readonly key: string
        /** Of `events`. */
        readonly after?: string | number
        /** Of `presence`: a random text that stays the same when the client reconnects. */
        readonly client?: string
        readonly data?: unknown
        readonly secret?: string | undefined
      }
    }
  | {
      readonly type: 'subscribe'
      readonly topic: string
      readonly codec?: Codec
      /** Asks for the `key` of each message. */
      readonly keys?: boolean
    }

export type ClientFrame =
  | (Operation & {
      readonly id: number
      /** The caller whom the client expects, or null if it does not know. Any other caller is refused. */
      readonly as?: string | null
      /** The client acknowledges the patches of this watch, and understands positional ones. */
      readonly acks?: boolean
      /** With `acks`: the client understands `LeavesFrame`. */
      readonly leaves?: boolean
      /** The client understands `marked`. */
      readonly marks?: boolean
      /**
       * The token with which the operation was made, if the client has not learned whose it is. It replaces `as`.
       * Null stands for cookies that were replaced before any connection used them.
       */
      readonly madeWith?: string | null
    })
  /** Asks for a heartbeat. Only after a greeting. */
  | { readonly type: 'ping' }
  /** Asks for `marked` once the watch has sent all earlier writes. Only after `markable`, and one at a time. */
  | { readonly type: 'mark'; readonly id: number }
  | { readonly type: 'auth'; readonly token: string | undefined }
  /** The client has another socket now, and uses this one only to finish its requests in order. */
  | { readonly type: 'moved' }
  | { readonly type: 'update'; readonly id: number; readonly value: unknown }
  | { readonly type: 'cancel'; readonly id: number }
  | { readonly type: 'ack'; readonly id: number; readonly count: number }

/** A message through the presence with this id, with its payload in exact JSON. It has no reply. */
export type SendFrame = readonly [id: number, message: string, payload?: unknown]

/** The short form of the frame `patch` with a patch of the kind `leaves`. */
export type LeavesFrame = readonly [id: number, runs: readonly unknown[], version: number]

/** An operation ends with exactly one `result` or `error`, unless the client cancels it. */
export type ServerFrame =
  | {
      readonly type: 'heartbeat'
      readonly nodes?: readonly string[] | undefined
      /** See `partsQuery`. It names the user of the socket's cookies. */
      readonly greeting?: { readonly caller: string | undefined }
      /** The client should move to another node. This one keeps serving meanwhile. */
      readonly isLeaving?: true | undefined
      /** The socket closes now. Any unanswered operation that is not listed has not started, and may be sent again. */
      readonly started?: readonly number[]
    }
  | {
      readonly type: 'result' | 'data' | 'subscribed'
      readonly id: number
      readonly value?: unknown
      /** Of a presence: the entity has `connections`. */
      readonly isConnection?: boolean
      /** Of a topic's message: the same for all subscribers. */
      readonly key?: string | undefined
      readonly codec?: Codec | undefined
    }
  /** Precedes the other frames of an operation whose `as` is not its caller. Null stands for anonymous. */
  | { readonly type: 'caller'; readonly id: number; readonly caller: string | null }
  /** Of a seat whose client has `moved`: the room has all its messages, and then: the room uses another socket. */
  | { readonly type: 'flushed' | 'replaced'; readonly id: number }
  | { readonly type: 'markable'; readonly id: number }
  /** Unless `isCurrent`, the client has to open the watch again. */
  | {
      readonly type: 'marked'
      readonly id: number
      readonly isCurrent: boolean
      readonly version?: number | undefined
    }
  | { readonly type: 'progress'; readonly id: number; readonly done: number; readonly all: number }
  | { readonly type: 'patch'; readonly id: number; readonly version?: number; readonly patch: Patch }
  | { readonly type: 'error' | 'stale'; readonly id: number; readonly error: FaultRecord }
