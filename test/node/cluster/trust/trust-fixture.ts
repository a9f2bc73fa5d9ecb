// Trust test fixture: a crashable disk, a manual clock and cluster helpers.
import { CrashDisk } from '../../../../scenarios/testing/disk/crash-disk.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { foundCluster, joinCluster, makeToken } from '../../../../node/cluster/trust/trust-commands.ts'
import { openGuard } from '../../../../node/cluster/trust/path-guard.ts'
import { Trust } from '../../../../node/cluster/trust/trust.ts'
import { TrustFolder } from '../../../../node/cluster/trust/trust-folder.ts'
import type { Founded, TrustCommandOptions } from '../../../../node/cluster/trust/trust-commands.ts'
import type { Caller } from '../../../../node/cluster/trust/join/join-server.ts'

export const passphrase = 'correct horse battery'
export const binding: Uint8Array = new Uint8Array(32).fill(7)
export const address = '/ip4/127.0.0.1/tcp/4001'

export class TrustFixture {
  readonly clock: ManualClock
  readonly disk: CrashDisk

  constructor(clock: ManualClock = new ManualClock(), disk: CrashDisk = new CrashDisk()) {
    this.clock = clock
    this.disk = disk
  }

  get options(): TrustCommandOptions {
    return { clock: this.clock, disk: this.disk, guard: openGuard, passphrase, scryptPower: 12 }
  }

  /** The same fixture with a post-crash disk. */
  after(disk: CrashDisk): TrustFixture {
    return new TrustFixture(this.clock, disk)
  }

  found(path: string, leafLifeMs?: number): Promise<Founded> {
    return foundCluster(path, { ...this.options, leafLifeMs })
  }

  folder(path: string): Promise<TrustFolder> {
    return TrustFolder.open(path, this.options)
  }

  async open(path: string): Promise<Trust> {
    return Trust.open(await this.folder(path), this.clock)
  }

  token(path: string, lifeMs?: number): Promise<string> {
    return makeToken(path, { ...this.options, addresses: [address], lifeMs })
  }

  /** Joins through a node's join server over a dedicated channel. */
  join(path: string, token: string, founder: Trust, more: Partial<Caller> = {}): Promise<Founded> {
    return joinCluster(path, token, {
      ...this.options,
      call: async () => ({ binding, ask: askOf(founder, more) }),
    })
  }
}

export function askOf(
  founder: Trust,
  more: Partial<Caller> = {},
): (request: Uint8Array) => Promise<Uint8Array> {
  const caller = { source: '10.0.0.9', binding, ...more }
  return async (request) => {
    if (founder.joinServer === undefined) throw new Error('That node has no desk')
    return founder.joinServer.answer(request, caller)
  }
}
