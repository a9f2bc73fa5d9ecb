// The `start` and `hundred` workloads. Each repetition measures itself in a fresh process.
import { execFileSync } from 'node:child_process'
import { foundCluster } from '../../node/cluster/trust/trust-commands.ts'
import { join } from 'node:path'
import { Subprocess } from './subprocess.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../node/platform/system/system-durable-disk.ts'
import { SystemPathGuard } from '../../node/cluster/trust/path-guard.ts'
import { temporaryFolder } from '../journal/folder.ts'
import type { SubprocessOptions } from './subprocess.ts'
import type { BenchNodeOptions } from './bench-node.ts'
import type { Repetition, Sample, Workload } from '../workload.ts'

/** The libp2p packages that the transport imports. */
const libp2pPackages: readonly string[] = [
  'libp2p',
  '@libp2p/circuit-relay-v2',
  '@libp2p/crypto/keys',
  '@libp2p/peer-id',
  '@libp2p/utils',
  '@libp2p/yamux',
  '@multiformats/multiaddr',
]

export const start: Workload = {
  troupe: starting,
  limit: () => Promise.resolve(() => measured({ entry: 'load-entry', input: libp2pPackages })),
  tls: () => Promise.resolve(() => measured({ entry: 'load-entry', input: ['node:tls'] })),
}
export const hundred: Workload = {
  troupe: () => Promise.resolve(() => measured({ entry: 'hundred-entry', input: 'count' })),
}

/** Uses the built package, and the same key derivation cost as `troupe cluster init`. */
async function starting(): Promise<Repetition> {
  execFileSync('npm', ['run', '--silent', 'build'], { stdio: 'ignore' })
  const folder = temporaryFolder()
  const passphrase = 'a passphrase of the benchmarks'
  await foundCluster(join(folder, 'trust'), {
    clock: new SystemClock(),
    disk: new SystemDurableDisk(),
    guard: new SystemPathGuard(),
    passphrase,
  })
  const input = { name: 'a', folder, passphrase, seeds: [] } satisfies BenchNodeOptions
  return () => measured({ entry: 'start-entry', input, isBuilt: true })
}

async function measured(options: SubprocessOptions): Promise<Sample> {
  await using subprocess = await Subprocess.start(options)
  return await subprocess.next<Sample>()
}
