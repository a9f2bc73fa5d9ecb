// The app of the autoscale scenario: a pool of slow workers, and encoders that keep threads busy.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, defineApp, definePool } from 'troupe'

const downloader = defineActor('downloader', { on: { download: () => sleep(200) } })

export const downloaders = definePool('downloaders', {
  worker: downloader,
  size: 2,
  sizeMax: 32,
  routing: 'least-busy',
})

/** Holds its thread for a fifth of the time, like a synchronous native call, without using a core. */
export const encoder = defineActor('encoder', {
  started: (self) => self.every(200, 'encode'),
  on: { encode: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40) },
})

export const app = defineApp({
  name: 'thumbnails',
  requires: ['healing'],
  actors: [downloader, downloaders, encoder],
})
