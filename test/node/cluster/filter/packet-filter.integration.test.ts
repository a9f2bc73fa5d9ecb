// Tests the eBPF packet filter, only on the interfaces of namespaces that the test creates.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { expect, test } from 'vitest'
import { eventually } from '../../../support/readiness.ts'
import { Namespaces } from '../../../../scenarios/chaos/hosts/namespaces.ts'
import { requireNamespaces } from '../../../scenarios/chaos/in-namespaces.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'

const entry = `${import.meta.dirname}/filter-host-entry.ts`

function clientOf(child: ChildProcessWithoutNullStreams): (line: string) => Promise<any> {
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return async (line) => {
    child.stdin.write(`${line}\n`)
    return JSON.parse(String((await lines.next()).value)) as unknown
  }
}

test('counts packets per peer, drops blocked sources, and detaches when the node is killed', async (context) => {
  await requireNamespaces(context)
  await using net = await Namespaces.open(3)
  const ip = (host: number, args: string): string =>
    execFileSync('ip', ['-n', net.hostName(host), ...args.split(' ')], { encoding: 'utf8' })
  const send = (host: number, to: string) => once(net.run(host, [entry, 'send', to]), 'exit')
  const [own, member, stranger] = [net.address(1), net.address(2), net.address(3)]
  const host = net.run(1, [entry, 'filter', 'eth0', member])
  const ask = clientOf(host)
  const { unavailable } = await ask('status')
  if (/it needs|ENOSYS/.test(String(unavailable))) context.skip(String(unavailable))
  expect([unavailable, ip(1, 'link show eth0')]).toEqual([null, expect.stringContaining('xdp')])

  expect(await ask(`block ${member}`)).toMatchObject({ code: 'argument-invalid' })
  await ask('block 10.91.0.0/24')
  for (const at of [1, 3]) ip(at, `addr add fd00::${at}/64 dev eth0 nodad`)
  ip(3, 'neigh add fd00::1 lladdr 02:00:00:00:00:01 dev eth0')
  await ask('block fd00::3')
  await Promise.all([send(2, own), send(3, own), send(3, 'fd00::1')])
  const sources = [
    { source: '10.91.0.0/24', isBlocked: true, packets: 20 },
    { source: 'fd00::3', isBlocked: true, packets: 20 },
    // Ethernet, IP and UDP headers take 42 bytes.
    { source: member, peers: ['member'], isBlocked: false, packets: 20, bytes: 20 * 142 },
  ]
  const expectSoon = (check: (status: any) => void) => eventually(async () => check(await ask('status')))
  await expectSoon((status) => expect(status).toMatchObject({ sources, received: { [member]: 20 } }))
  expect((await ask('unblock 10.91.0.0/24')).received).toEqual({ [member]: 20 })
  await send(3, own)
  await expectSoon(({ received }) => expect(received).toEqual({ [member]: 20, [stranger]: 20 }))

  host.kill('SIGKILL')
  await eventually(() => expect(ip(1, 'link show eth0')).not.toContain('xdp'))
})

test('reports itself unavailable without privileges, or without its interface', async (context) => {
  await requireNamespaces(context)
  if (process.getBuiltinModule('node:ffi') === undefined) context.skip('this Node.js has no node:ffi')
  await using net = await Namespaces.open(1)
  const unprivileged = ['setpriv', '--bounding-set=-bpf,-perfmon,-net_admin,-sys_admin', '--inh-caps=-all']
  const args = ['netns', 'exec', net.hostName(1), ...unprivileged, process.execPath, entry, 'filter', 'eth0']
  const ask = clientOf(spawn('ip', args))
  expect(await ask('status')).toMatchObject({
    unavailable: 'it needs root, or CAP_BPF, CAP_PERFMON and CAP_NET_ADMIN',
    warnings: [expect.stringContaining('The packet filter is unavailable')],
  })
  expect(await ask('block 10.91.0.9')).toMatchObject({ code: 'filter-unavailable' })
  await using other = await Namespaces.open(1)
  const missing = await clientOf(other.run(1, [entry, 'filter', 'eth9']))('status')
  expect(missing.unavailable).toBe('there is no interface "eth9"')
})
