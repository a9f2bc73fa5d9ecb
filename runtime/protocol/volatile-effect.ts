// Describes what a message does at its commit without storing it, so that a prepared transaction can take it along.
import type { TaskOptions } from '../definitions/handler-api.ts'

export type VolatileEffect =
  | { readonly type: 'tell'; readonly to: string; readonly name: string; readonly payload: unknown }
  | {
      readonly type: 'timer'
      readonly message: { readonly key: string; readonly name: string; readonly payload: unknown }
      readonly time: { readonly delayMs: number; readonly periodMs?: number }
    }
  | { readonly type: 'task'; readonly options: TaskOptions }
  /** `replace` is for a durable timer that takes the key of a volatile one. */
  | { readonly type: 'cancel' | 'replace'; readonly key: string }
