// Temporarily routes traffic between hosts through a switch that delays, drops and duplicates packets.
import { execFile, spawn } from 'node:child_process'
import { promisify } from 'node:util'
import { programArgs } from '../members/program-args.ts'
import type { Revert } from './process-control.ts'
import type { Namespaces } from './namespaces.ts'
import type { NetworkConditions } from './emulated-link.ts'

const command = promisify(execFile)

/**
 * Gives each host a TUN device and routes to the other hosts. Open connections survive. The devices and routes
 * disappear when the switch exits.
 */
export async function startEmulation(
  net: Namespaces,
  conditions: NetworkConditions,
  seed: string,
): Promise<Revert> {
  const hosts = Array.from({ length: net.count }, (_, index) => index + 1)
  const names = hosts.map((host) => `${net.record.prefix}t${host}`)
  const revert = await startSwitch(net, [names.join(','), JSON.stringify(conditions), seed])
  for (const host of hosts) {
    const name = names[host - 1] ?? ''
    if (host !== net.ownHost) await command('ip', ['link', 'set', name, 'netns', net.hostName(host)])
    await net.ip(host, `link set ${name} up`)
    for (const other of hosts)
      if (other !== host && [undefined, host, other].includes(conditions.host))
        await net.ip(host, `route add ${net.address(other)}/32 dev ${name} src ${net.address(host)}`)
  }
  return revert
}

async function startSwitch({ record }: Namespaces, args: readonly string[]): Promise<Revert> {
  const quiet = '--disable-warning=ExperimentalWarning'
  const child = spawn(process.execPath, [quiet, ...programArgs('../hosts/packet-switch'), ...args])
  await record.noteProcess(child)
  const ended = new Promise<void>((resolve) => child.on('close', () => resolve()))
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text
  })
  await new Promise<void>((resolve, reject) => {
    child.stdout.once('data', () => resolve())
    void ended.then(() => reject(new Error(`the packet switch exited: ${stderr.trim().slice(0, 500)}`)))
  })
  return async () => {
    child.kill('SIGKILL')
    await ended
  }
}
