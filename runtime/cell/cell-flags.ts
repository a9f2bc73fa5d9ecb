// Bit flags for a cell's state.

// Messages are processed only while no `blocked` flag is set.
/** An async handler or hook is running. */
export const busy = 1
/** Suspended by an operator. Signals are still processed. */
export const suspended = 2
/** Between incarnations: not started, failed, halted or awaiting restart. */
export const down = 4
/** Permanently terminated. */
export const ended = 8
/** Rejects new messages. */
export const closed = 16
/** A trace is active. */
export const traced = 32
/** A halt is in progress: children stop, then the `stopping` hook runs. */
export const halting = 64
/** The handler has stashed the current message. */
export const stashing = 128
/** To be killed when the running actor code returns. */
export const killPending = 256
/** An async start is running; implies `busy`. */
export const starting = 512
/** Stopped by its parent or the runtime, regardless of restart type. */
export const stopOrdered = 1024
/** Paused for a move; neither messages nor signals are processed. */
export const paused = 2048
/** Captured for a move. Messages are routed remotely unless the move is aborted. */
export const detached = 4096
/** Quiescence is waiting for this cell to become idle. */
export const quiescePending = 8192
/** Resources were disposed for a move, and must be reopened before any actor code runs. */
export const resourcesClosed = 65536
/** Takes no further message; see `hold`. */
export const held = 1048576
export const blocked: number =
  resourcesClosed | held | busy | suspended | down | ended | killPending | paused | detached
/** Signals are processed only while none of these is set. */
export const signalsBlocked: number = resourcesClosed | busy | ended | killPending | paused | detached
/** Just moved here. Local sends queue behind earlier messages that its previous home may still return. */
export const settling = 16384
/** Commits are staged, in flight or failed. The handler completes only when they are durable. */
export const committing = 32768
/** Has tasks, deferred replies, open calls or subscriptions. */
export const working = 131072
/** Replies are waiting for the running handler to complete. */
export const replying = 262144
/** An entity that has taken part in a transaction. */
export const enlisted = 524288
/** A remote child, which takes orders from its parent's proxy. */
export const remotelySupervised = 4194304
/** Its current start is not the first of its tree. This flag and the next three belong to `start-order.ts`. */
export const recovering = 8388608
/** It or a descendant has yet to start, so queued siblings wait for it. */
export const unready = 16777216
/** Starts when no earlier sibling is unready; implies `unready` and `down`. */
export const queued = 33554432
/** The first start of an app's declared root, or of a child in it. It implies `recovering`. */
export const booting = 67108864
/** Any of these prevents direct local delivery. */
export const absent: number = ended | detached | settling
