// An actor whose handlers crash or block its thread.
import { defineActor } from 'troupe'

export const threadCrasher = defineActor('chaos-saboteur', {
  state: () => null,
  child: { restart: 'temporary' },
  on: {
    spin() {
      for (;;);
    },
    exit: () => process.exit(3),
    throw: () => void Promise.reject(new Error('injected unhandled rejection')),
    heap() {
      const hoard: number[][] = []
      for (;;) hoard.push(Array.from({ length: 1_000 }, () => hoard.length))
    },
    buffers() {
      const hoard: Uint8Array[] = []
      for (;;) hoard.push(new Uint8Array(4_000_000).fill(1))
    },
  },
})
