// Keeps a view from changing the state that other viewers and later events use.
import { lazyCopy } from './lazy-copy.ts'

/**
 * Returns a function that calls `view` on a frozen copy of `state`, which all viewers share. A view that writes to
 * its argument, as `sort` does, is called again with a copy of its own. Use the results before `state` changes.
 */
export function isolatedView<V>(
  view: (state: unknown, viewer: V) => unknown,
  state: unknown,
): (viewer: V) => unknown {
  let shared: unknown
  let writes = false
  return (viewer) => {
    try {
      if (!writes) return view((shared ??= lazyCopy(state, { isFrozen: true })), viewer)
    } catch (error) {
      if (!(error instanceof TypeError)) throw error
      writes = true
    }
    return view(lazyCopy(state, { isFrozen: false }), viewer)
  }
}
