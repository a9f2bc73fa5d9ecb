// The packet filter's process. `node:ffi` is experimental and not memory-safe, so it stays out of the node's process.
import { preventExitDeadlock } from '../../platform/system/garbage-collector.ts'
import type { FilterEntry } from './packet-filter.ts'
import type { FilterResponse } from './system-filter-process.ts'

const respond = (response: FilterResponse): void => void process.send?.(response)
const attached = attach(process.argv[2] ?? '')
attached.catch(() => undefined)

process.on('message', (entries: readonly FilterEntry[]) => {
  attached
    .then((sync) => respond({ counters: sync(entries) }))
    .catch((error: unknown) => respond({ error: (error as Error).message }))
})
// A terminal's signals are for the node, which then disconnects.
process.on('SIGINT', () => undefined)
preventExitDeadlock()
process.on('disconnect', () => process.exit(0))

async function attach(device: string) {
  if (process.platform !== 'linux') throw new Error('it needs Linux')
  if (process.getBuiltinModule('node:ffi') === undefined)
    throw new Error('it needs Node.js 26.1 or newer, with node:ffi')
  const filter = new (await import('./system-xdp.ts')).XdpFilter(device)
  return (entries: readonly FilterEntry[]) => filter.sync(entries)
}
