// Measures how long traffic pauses when one link of a five-host ring is cut: Troupe against babeld. It needs root.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { ChaosCluster } from '../../scenarios/chaos/members/chaos-cluster.ts'
import { debianProgram } from '../../test/support/programs.ts'
import { invariant } from '../../runtime/base/invariant.ts'
import { machineMs } from '../../scenarios/chaos/members/machine-clock.ts'
import { Namespaces } from '../../scenarios/chaos/hosts/namespaces.ts'
import type { ChildProcess } from 'node:child_process'
import type { Report, Workloads } from '../standalone.ts'

const hosts = [1, 2, 3, 4, 5]
const runs = 3
const patienceMs = 90_000
/** The address that babeld announces for a host. */
const addressOf = (host: number): string => `10.92.0.${host}`

export const workloads: Workloads = {
  async cut(report) {
    const babeld = debianProgram('babeld')
    const reason = babeld === undefined ? 'babeld is not installed' : await Namespaces.unavailableReason()
    if (babeld === undefined || reason !== undefined) return console.error(`Skipped: ${reason}`)
    await using net = await Namespaces.open(hosts.length)
    summarize(report, 'troupe', await measureTroupe(net, report))
    summarize(report, 'babeld', await measureBabeld(net, babeld))
  },
}

function summarize(report: Report, peer: string, pausesMs: readonly number[]): void {
  const sorted = pausesMs.toSorted((a, b) => a - b)
  for (const [metric, at] of Object.entries({ min: 0, median: runs >> 1, max: runs - 1 }))
    report({ peer, metric: `pause-${metric}`, value: sorted[at] ?? Number.NaN, unit: 'ms', runs })
}

/** The hosts share a bridge, so a ring is made by cutting the links between hosts that are not neighbours. */
async function makeRing(net: Namespaces): Promise<void> {
  await net.heal()
  for (const host of hosts) await net.cutFrames(host, ((host + 1) % hosts.length) + 1)
}

/** Cuts the link from host 1 to host 2, and returns the longest gap between arrivals until they are steady again. */
async function pauseMsOf(net: Namespaces, arrivals: () => readonly number[]): Promise<number> {
  // A random phase against the hello and heartbeat intervals.
  await sleep(1_000 + Math.random() * 1_000)
  const startMs = machineMs()
  await net.cutFrames(1, 2)
  const cutMs = machineMs()
  await until('traffic resumes', () => arrivals().some((atMs) => atMs > cutMs + 200))
  await sleep(1_500)
  const times = [startMs, ...arrivals().filter((atMs) => atMs > startMs)]
  return Math.max(...times.map((atMs, index) => atMs - (times[index - 1] ?? atMs)))
}

async function measureTroupe(net: Namespaces, report: Report): Promise<number[]> {
  await using cluster = new ChaosCluster(net)
  for (const host of hosts) await cluster.start(`n${host}`, host)
  const [sender, receiver] = [cluster.member('n1'), cluster.member('n2')]
  await receiver.ask({ do: 'spawn', root: 'target', on: 'n2' })
  await sender.ask({ do: 'drive', roots: ['target'], ledgers: [], everyMs: 10 })
  const handled = () => receiver.lines.filter((line) => line.type === 'handled')
  const pausesMs: number[] = []
  for (let run = 0; run < runs; run++) {
    await makeRing(net)
    await sleep(2_000)
    // Restores the shortest paths without the wait that doubles after each failure. The pins last 1 ms.
    for (const [from, to, via] of [
      ['n1', 'n2', []],
      ['n1', 'n3', ['n2']],
      ['n5', 'n2', ['n1']],
    ] as const)
      await cluster.member(from).ask({ do: 'reroute', to, via })
    pausesMs.push(await pauseMsOf(net, () => handled().map(({ atMs }) => atMs)))
  }
  await sender.ask({ do: 'rest' })
  await sleep(1_000)
  const ids = new Set(handled().map(({ id }) => id))
  const sent = sender.lines.filter((line) => line.type === 'sent')
  report({ peer: 'troupe', metric: 'sent', value: sent.length, unit: 'messages' })
  report({
    peer: 'troupe',
    metric: 'lost',
    value: sent.filter(({ id }) => !ids.has(id)).length,
    unit: 'messages',
  })
  return pausesMs
}

/** UDP shows when the route works again. TCP would resume later, at its next retransmission. */
async function measureBabeld(net: Namespaces, babeld: string): Promise<number[]> {
  const inside = (host: number, ...args: string[]): string[] => ['netns', 'exec', net.hostName(host), ...args]
  await makeRing(net)
  for (const host of hosts) {
    execFileSync('ip', inside(host, 'ip', 'addr', 'add', `${addressOf(host)}/32`, 'dev', 'lo'))
    for (const device of ['all', 'eth0'])
      execFileSync(
        'ip',
        inside(host, 'sh', '-c', `echo 0 > /proc/sys/net/ipv4/conf/${device}/send_redirects`),
      )
  }
  const config = [
    // `wired` declares a link down after two missed hellos out of three, the fastest of babeld's estimators.
    'interface eth0 type wired split-horizon false hello-interval 1',
    'redistribute local ip 10.92.0.0/24 allow',
    'redistribute local deny',
  ].flatMap((line) => ['-C', line])
  const start = (host: number): ChildProcess => {
    const files = ['-c', '/dev/null', '-I', '', '-S', `${net.record.folder}/babel-${host}`]
    return spawn('ip', inside(host, babeld, ...files, ...config), { stdio: 'ignore' })
  }
  const entry = `${import.meta.dirname}/udp-entry.ts`
  const arrivals: number[] = []
  createInterface({ input: net.run(2, [entry, addressOf(2)]).stdout }).on('line', (line) =>
    arrivals.push(Number(line)),
  )
  net.run(1, [entry, addressOf(1), addressOf(2)])
  const hasRoute = (from: number, to: number, via: number): boolean =>
    execFileSync('ip', ['-n', net.hostName(from), 'route', 'show', addressOf(to)], {
      encoding: 'utf8',
    }).includes(`via ${net.address(via)} `)
  const pausesMs: number[] = []
  for (let run = 0; run < runs; run++) {
    await makeRing(net)
    // Fresh daemons, because running ones take a long time to return to a repaired link.
    const daemons = hosts.map(start)
    await until('babeld converges', () => hasRoute(1, 2, 2) && hasRoute(5, 2, 1) && hasRoute(1, 3, 2))
    await sleep(2_000)
    pausesMs.push(await pauseMsOf(net, () => arrivals))
    await Promise.all(daemons.map((daemon) => (daemon.kill(), once(daemon, 'exit'))))
  }
  return pausesMs
}

async function until(what: string, condition: () => boolean): Promise<void> {
  const endMs = machineMs() + patienceMs
  while (!condition()) {
    invariant(machineMs() < endMs, `Timed out before ${what}`)
    await sleep(250)
  }
}
