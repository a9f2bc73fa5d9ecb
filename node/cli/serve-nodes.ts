// `troupe serve --nodes`: runs a service as a cluster of processes on this machine.
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { optionName } from '../commands/framework/usage.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { defaultDataFolder, settingTable } from '../service/settings.ts'
import type { AnyParameter } from '../commands/framework/parameters.ts'
import type { Settings } from '../service/settings.ts'

/** The settings that the nodes cannot share. */
const ownSettings = ['name', 'journal', 'cluster', 'announce', 'passphraseFile'] as const

/** @throws {Fault} `argument-invalid` if the data would be opened without some of the nodes that hold it */
export function checkNodeCount(
  count: number | undefined,
  { data = defaultDataFolder, cluster, store }: Settings,
): void {
  if (store !== undefined && count !== undefined) return
  let known = 0
  while (existsSync(join(data, 'local-nodes', `n${known + 1}`))) known++
  if (cluster === undefined && (count ?? 0) < known)
    refuse(`${data} belongs to ${known} nodes`, `Pass --nodes ${known}.`)
  if (count !== undefined && known === 0 && existsSync(join(data, 'journal')))
    refuse(`${data} was created without --nodes`, 'Leave out --nodes, or pass a new --data folder.')
}

/** The first node has the data folder and the address. If one node exits, all stop. Returns the exit code. */
export async function serveNodes(
  count: number,
  flags: object,
  settings: Settings,
  signal: AbortSignal,
): Promise<number> {
  const own = ownSettings.find((key) => [settings[key] ?? []].flat().length > 0)
  if (own !== undefined) refuse(`--nodes cannot be combined with --${optionName(own)}`, 'Remove one of them.')
  const listen = [settings.listen ?? []].flat()
  // Refuses an unfit address before any node starts.
  for (const address of listen) withPortOffset(address, count - 1)
  const data = resolve(settings.data ?? defaultDataFolder)
  const folder = join(data, 'local-nodes')
  const { promise: ended, resolve: end } = Promise.withResolvers<unknown>()
  signal.addEventListener('abort', end)
  const announcement: string[] = []
  let print = (line: string): unknown => announcement.push(line)
  const { startLocalNodes } = await import('../cluster/local/local-nodes.ts')
  await using _ = await startLocalNodes(count, {
    clock: new SystemClock(),
    folder,
    signal,
    serves: true,
    words: (name) =>
      wordsOf({
        ...flags,
        listen: listen.map((address) => withPortOffset(address, Number(name.slice(1)) - 1)),
        ...(name === 'n1' ? { data } : { data: join(folder, name), http: '127.0.0.1:0' }),
      }),
    heard(name, stream, line) {
      if (stream === 'err') process.stderr.write(`${name}: ${line}\n`)
      else if (name === 'n1') print(line)
    },
    changed({ name, status }) {
      if (status === 'off') end(name)
    },
  })
  print = (line) => process.stdout.write(`${line}\n`)
  for (const line of announcement) print(line)
  const name = await ended
  if (signal.aborted) return 0
  process.stderr.write(`Exiting for a restart: the node ${String(name)} has ended\n`)
  return 1
}

/** The nodes listen on consecutive ports. Port 0 gives each a free one. */
function withPortOffset(address: string, offset: number): string {
  const pattern = address.startsWith('/') ? /(?<=\/tcp\/)\d+/ : /(?<=:)\d+$/
  const [port] = pattern.exec(address) ?? []
  if (port === undefined || Number(port) + offset > 65_535)
    refuse(
      `--listen ${address} does not leave a port for each node`,
      'Pass HOST:PORT. The nodes take that port and the next ones.',
    )
  return Number(port) === 0 ? address : address.replace(pattern, String(Number(port) + offset))
}

export function wordsOf(flags: Record<string, unknown>): string[] {
  const parameters: Readonly<Record<string, AnyParameter>> = settingTable
  return Object.entries(flags).flatMap(([key, values]) =>
    [values].flat().flatMap((value) => {
      if (value === undefined || value === false) return []
      const unit = parameters[key]?.kind === 'duration' ? 'ms' : ''
      return `--${optionName(key)}${value === true ? '' : `=${value as string}${unit}`}`
    }),
  )
}

function refuse(problem: string, hint: string): never {
  throw new Fault('argument-invalid', `Cannot run "troupe serve": ${problem}`, { hint })
}
