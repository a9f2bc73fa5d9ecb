// Preloaded into tests and benchmarks, and into the processes and threads that they start. New data without a setting
// then gets the compatibility in TEST_UNPINNED instead of 0.4. Unlike TROUPE_COMPATIBILITY, it overrides no pin.

const key = Symbol.for('troupe.unpinned-compatibility')

/** Applies to the nodes and processes that start afterwards. */
export function setUnpinned(value: string = '0.4'): void {
  Object.assign(globalThis, { [key]: value === '0.4' ? 'current' : value })
  process.env['TEST_UNPINNED'] = value
}

setUnpinned(process.env['TEST_UNPINNED'])
