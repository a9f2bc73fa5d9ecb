// Temporarily routes traffic between hosts through a switch that delays, drops and duplicates packets.
import { execFile, spawn } from 'node:child_process'
import { promisify } from 'node:util'
import { processOf } from '../../../node/process-life.ts'
import { programWords } from '../members/program-words.ts'
import type { Loosen } from './grip.ts'
import type { Namespaces } from './namespaces.ts'
import type { Weather } from './weather-link.ts'

const command = promisify(execFile)

/**
 * Gives each host a TUN device and routes to the other hosts. Open connections survive. The devices and routes
 * disappear when the switch exits.
 */
export async function raiseWeather(net: Namespaces, weather: Weather, seed: string): Promise<Loosen> {
  const hosts = Array.from({ length: net.count }, (_, index) => index + 1)
  const names = hosts.map((host) => `${net.record.prefix}t${host}`)
  const loosen = await startSwitch(net, [names.join(','), JSON.stringify(weather), seed])
  for (const host of hosts) {
    const name = names[host - 1] ?? ''
    await command('ip', ['link', 'set', name, 'netns', net.hostName(host)])
    const inside = async (words: string): Promise<unknown> =>
      await command('ip', ['-n', net.hostName(host), ...words.split(' ')])
    await inside(`link set ${name} up`)
    for (const other of hosts)
      if (other !== host)
        await inside(`route add ${net.address(other)}/32 dev ${name} src ${net.address(host)}`)
  }
  return loosen
}

async function startSwitch({ record }: Namespaces, words: readonly string[]): Promise<Loosen> {
  const quiet = '--disable-warning=ExperimentalWarning'
  const child = spawn(process.execPath, [quiet, ...programWords('../ground/weather-switch'), ...words])
  if (child.pid !== undefined) await record.note({ made: 'process', process: await processOf(child.pid) })
  const ended = new Promise<void>((resolve) => child.on('close', () => resolve()))
  let said = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said += text
  })
  await new Promise<void>((resolve, reject) => {
    child.stdout.once('data', () => resolve())
    void ended.then(() => reject(new Error(`the packet switch exited: ${said.trim().slice(0, 500)}`)))
  })
  return async () => {
    child.kill('SIGKILL')
    await ended
  }
}
