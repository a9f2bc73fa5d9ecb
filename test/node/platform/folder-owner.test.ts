// Root works in the private folder of a service user.
import { chownSync, mkdirSync, mkdtempDisposableSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../node/platform/system/system-durable-disk.ts'
import { scryptPowerBounds } from '../../../node/cluster/trust/file-cipher.ts'
import { SystemPathGuard } from '../../../node/cluster/trust/path-guard.ts'
import { foundCluster, makeToken } from '../../../node/cluster/trust/trust-commands.ts'

test.skipIf(process.getuid?.() !== 0)('what root creates there belongs to the service user', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-owner-'))
  chownSync(folder.path, 61_234, 61_235)
  const disk = new SystemDurableDisk()
  const options = {
    disk,
    guard: new SystemPathGuard(),
    clock: new SystemClock(),
    passphrase: 'a passphrase for this test',
    scryptPower: scryptPowerBounds[0],
  }
  const trust = join(folder.path, 'node/trust')
  await foundCluster(trust, options)
  await makeToken(trust, { ...options, kind: 'trusted', addresses: ['/ip4/127.0.0.1/tcp/4001'] })
  const lock = await disk.lock(folder.path)
  mkdirSync(join(folder.path, 'index'))
  writeFileSync(join(folder.path, 'index/made-by-a-library'), '')
  await lock.release()

  const names = readdirSync(folder.path, { recursive: true })
  expect(names.length).toBeGreaterThan(8)
  const owners = names.map((name) => statSync(join(folder.path, name))).map(({ uid, gid }) => `${uid}:${gid}`)
  expect(new Set(owners)).toEqual(new Set(['61234:61235']))
})
