// Seeds the demo with a runbook and a cache. The tour makes the cache leak, and starts a crash loop that no move ends.
import { randomBytes } from 'node:crypto'
import { fileURLToPath } from 'node:url'
import { defineActor, Fault } from 'troupe'
import type { DemoContext } from 'troupe'

export const config = { budget: 20 }

const runbook = `# Memory leak in the thumbnail cache

The cache stops evicting thumbnails. A restart is safe, because they are rendered again on demand.
If the leak returns within minutes, roll back the last release.
`

export const thumbnailCache = defineActor('thumbnail-cache', {
  isDisposable: true,
  state: () => ({ thumbnails: [] as Uint8Array[], evicts: true }),
  started: (self) => self.every(500, 'render'),
  on: {
    render({ state }) {
      // The second bound protects the demo while healing is switched off.
      if (state.thumbnails.push(randomBytes(200_000)) > (state.evicts ? 10 : 1_000)) state.thumbnails.shift()
    },
    stopEvicting({ state }) {
      state.evicts = false
    },
  },
})

export const feedReader = defineActor('feed-reader', {
  started: (self) => self.after(200, 'poll'),
  on: { poll: (): unknown => JSON.parse('<html>The feed has moved</html>') },
})

/** Its fault is in the data, so the reader crashes on every node. The move is judged ineffective and undone. */
export const priceFeed = defineActor('price-feed', {
  started: (self) => void self.spawn(feedReader, { name: 'reader', backoff: { minMs: 1_500, maxMs: 1_500 } }),
  on: {},
})

export async function seed({ call }: DemoContext): Promise<void> {
  await call('healing runbook add', { name: 'thumbnail-leak', file: runbook })
}

export async function start({ call }: DemoContext): Promise<void> {
  await call('load', { file: fileURLToPath(import.meta.url) })
  await call('spawn', { definition: 'thumbnail-cache', path: 'thumbnails' }).catch((error: unknown) => {
    // The cache has returned by itself after a crash.
    if (!Fault.is(error) || error.code !== 'name-taken') throw error
  })
}
