// Finds out whether an app's synchronous function depends on the time of day.

/** More than a year, so that each part of a date differs. */
const shiftMs = 34_567_891_234

/** Runs `work` while `Date` shows a later time. No other code runs meanwhile. */
export function atAnotherTime<T>(work: () => T): { readonly value: T; readonly hasReadClock: boolean } {
  const real = Date
  let hasReadClock = false
  const now = (): number => {
    hasReadClock = true
    return real.now() + shiftMs
  }
  globalThis.Date = new Proxy(real, {
    construct: (_, args: unknown[], made) =>
      Reflect.construct(real, args.length === 0 ? [now()] : args, made) as Date,
    apply: () => new real(now()).toString(),
    get: (_, key): unknown => (key === 'now' ? now : Reflect.get(real, key)),
  })
  try {
    const value = work()
    return { value, hasReadClock }
  } finally {
    globalThis.Date = real
  }
}
