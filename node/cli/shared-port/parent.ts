// `troupe serve --store --nodes`: runs ordinary nodes of a store, and hands them the connections of one port.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { localEndMsMax } from '../../cluster/local/local-process.ts'
import { envelope } from '../../commands/framework/format/envelope.ts'
import { ForwardingPort } from '../../server/http/forwarding-port.ts'
import { randomToken } from '../../server/http/login/authenticator.ts'
import { urlOf } from '../../server/http/http-options.ts'
import { siblingsVariable } from '../../platform/system/machine-share.ts'
import { SystemClock } from '../../platform/system/system-clock.ts'
import { removeServiceFile, runningService, writeServiceFile } from '../../service/service-file.ts'
import { serviceOptionsOf } from '../../service/settings.ts'
import { wordsOf } from '../serve-nodes.ts'
import { sharedAddressVariable } from './child.ts'
import { NodeSlot } from './node-slot.ts'
import type { Socket } from 'node:net'
import type { Settings } from '../../service/settings.ts'

/** After its stop timeout, a node has this long to exit. */
const exitMs = 5_000

/** Returns the exit code. @throws {Fault} those of the settings and of the port */
export async function serveOnSharedPort(
  count: number,
  { json: isJson, ...flags }: Record<string, unknown>,
  settings: Settings,
  signal: AbortSignal,
): Promise<number> {
  const { http = {}, adminToken, data: folder } = serviceOptionsOf(settings, process.env)
  const [data, token, port] = [resolve(folder), adminToken ?? randomToken(), new ForwardingPort()]
  if ((await runningService(data)) !== undefined)
    throw new Fault('argument-invalid', `Cannot run "troupe serve": another service is using ${data}`, {
      hint: 'Pass another --data folder.',
    })
  const address = await port.open(http)
  const stopping = new AbortController()
  const prefix = settings.name ?? `node-${randomBytes(4).toString('hex')}`
  const nodes = Array.from({ length: count }, (_, index) => `${prefix}-${index + 1}`)
  const env = {
    ...process.env,
    TROUPE_ADMIN_TOKEN: token,
    [siblingsVariable]: `${count}`,
    [sharedAddressVariable]: JSON.stringify(address),
  }
  let turn = 0
  const handOver = (socket: Socket): void => {
    const best = bestOf(slots)
    best[turn++ % best.length]?.take(socket)
  }
  const slots: NodeSlot[] = nodes.map((name, index) => {
    const [listen, announce] = [settings.listen, settings.announce].map((some) =>
      some.map((one) => withNextPort(one, index)),
    )
    return new NodeSlot({
      name,
      env,
      clock: new SystemClock(),
      stopping: stopping.signal,
      words: [
        'serve',
        ...wordsOf({ ...flags, name, listen, announce, data: join(data, 'nodes', `${index + 1}`) }),
      ],
      // Log lines name their node.
      heard: (stream, line) => void (stream === 'err' ? process.stderr : process.stdout).write(`${line}\n`),
      returned: (socket) => port.accept(socket),
      changed() {
        if (!stopping.signal.aborted || !slots.some(({ hasRequests }) => hasRequests))
          for (const slot of slots) slot.proceed()
        if (bestOf(slots).length > 0) port.serve(handOver)
        else if (stopping.signal.aborted) port.close()
        else port.hold()
      },
    })
  })
  // A second signal ends this process at once.
  process.on('exit', () => {
    for (const slot of slots) slot.kill()
  })
  const stopRequested = Promise.race([signal.aborted || once(signal, 'abort'), once(process, 'disconnect')])
  try {
    const started = Promise.all(slots.map((slot) => slot.started()))
    if (await Promise.race([started.then(() => false), stopRequested.then(() => true)])) return 0
    const url = urlOf(address, http)
    await writeServiceFile(data, { url, token, pid: process.pid })
    const lines = [`Nodes ${nodes.join(', ')} are running on PostgreSQL`, `Listening on ${url}`]
    if (adminToken === undefined) lines.push(`To log in, run: troupe service login --data ${data}`)
    process.stdout.write(
      `${isJson === true ? envelope('serve', Date.now(), { data: { nodes, url, data } }) : lines.join('\n')}\n`,
    )
    process.send?.('up')
    await stopRequested
    await removeServiceFile(data)
    return 0
  } catch (error) {
    // The node has said which setting is wrong.
    if (slots.some(({ end }) => end === 'code 2')) return 2
    throw error
  } finally {
    stopping.abort()
    const graceMs = settings.stopTimeout === undefined ? localEndMsMax : settings.stopTimeout + exitMs
    await Promise.all(slots.map((slot) => slot.stop(graceMs)))
    port.close()
  }
}

/** If no node is ready, the others still answer probes and say why. */
function bestOf(slots: readonly NodeSlot[]): NodeSlot[] {
  const ready = slots.filter(({ status, isResponsive }) => status === 'ready' && isResponsive)
  return ready.length > 0 ? ready : slots.filter(({ status }) => status !== 'closed')
}

/** The nodes take consecutive ports for each other. Port 0 stays a free port. */
function withNextPort(address: string, offset: number): string {
  return address.replace(/(?<=\/tcp\/)[1-9]\d*|(?<=^|:)[1-9]\d*$/, (port) => `${Number(port) + offset}`)
}
