// The subset of AbortSignal that Troupe uses; consumers may not have the global type.

export interface CancelSignal {
  readonly aborted: boolean
  addEventListener(type: 'abort', listener: () => void, options?: { readonly once?: boolean }): void
  removeEventListener(type: 'abort', listener: () => void): void
}

/** The global `AbortSignal` where that type exists. */
export type HandlerSignal = typeof globalThis extends { AbortSignal: { prototype: infer T } }
  ? T
  : CancelSignal
