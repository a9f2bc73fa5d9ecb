// Creates the keys of benchmark nodes.
import { join } from 'node:path'
import { connectToJoinServer } from '../../node/cluster/trust/join/join-client.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../node/platform/system/system-durable-disk.ts'
import { scryptPowerBounds } from '../../node/cluster/trust/file-cipher.ts'
import { SystemPathGuard } from '../../node/cluster/trust/path-guard.ts'
import { foundCluster, joinCluster, makeToken } from '../../node/cluster/trust/trust-commands.ts'

export const passphrase = 'a passphrase of the benchmarks'

/** Uses the lowest scrypt cost to keep startup fast. */
const options = {
  clock: new SystemClock(),
  disk: new SystemDurableDisk(),
  guard: new SystemPathGuard(),
  passphrase,
  scryptPower: scryptPowerBounds[0],
}

export async function foundBenchCluster(folder: string): Promise<void> {
  await foundCluster(join(folder, 'trust'), options)
}

/** The founder must be running at `addresses`. */
export async function joinBenchCluster(
  folder: string,
  founderFolder: string,
  addresses: readonly string[],
): Promise<void> {
  const token = await makeToken(join(founderFolder, 'trust'), { ...options, addresses })
  await joinCluster(join(folder, 'trust'), token, {
    ...options,
    call: (read) => connectToJoinServer(read, options.clock),
  })
}
