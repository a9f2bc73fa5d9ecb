// The keys of a temporary cluster, which are cheap to derive because they protect nothing.
import { connectToJoinServer } from '../../../node/cluster/trust/join/join-client.ts'
import { joinCluster } from '../../../node/cluster/trust/trust-commands.ts'
import { scryptPowerBounds } from '../../../node/cluster/trust/file-cipher.ts'
import { SystemDurableDisk } from '../../../node/platform/system/system-durable-disk.ts'
import { SystemPathGuard } from '../../../node/cluster/trust/path-guard.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { TrustCommandOptions } from '../../../node/cluster/trust/trust-commands.ts'

export const runPassphrase = 'of a run in a namespace'

export function runTrust(clock: Clock): TrustCommandOptions {
  const files = { disk: new SystemDurableDisk(), guard: new SystemPathGuard() }
  return { ...files, clock, passphrase: runPassphrase, scryptPower: scryptPowerBounds[0] }
}

/** Creates the keys of a further node in its folder. */
export async function joinRun(folder: string, token: string, clock: Clock): Promise<void> {
  await joinCluster(`${folder}/trust`, token, {
    ...runTrust(clock),
    call: (read) => connectToJoinServer(read, clock),
  })
}
