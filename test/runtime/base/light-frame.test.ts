// The fast context switch depends on Node.js internals, so a new version must not turn it off unnoticed.
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { hasLightFrames, inFrame, LightFrame } from '../../../runtime/base/light-frame.ts'

// Node.js 24.7 hides the class of its frames, so the public API is used there.
const isOldest = process.versions.node.startsWith('24.7.')

test.skipIf(isOldest)(
  'a light frame lasts across awaits and other stores, and does not reach its caller',
  async () => {
    expect(hasLightFrames).toBe(true)
    const storages = [new AsyncLocalStorage(), new AsyncLocalStorage(), new AsyncLocalStorage()] as const
    const read = () => storages.map((storage) => storage.getStore())
    const run = async () => {
      await setImmediate()
      return storages[2].run(3, read)
    }
    const stores = inFrame(new LightFrame(storages[0], 1, new LightFrame(storages[1], 2)), run, 0, 0)
    expect(read()).toEqual([undefined, undefined, undefined])
    expect(await stores).toEqual([1, 2, 3])
  },
)
