// The trust folder: encryption, integrity, permissions and crash safety.
import { chmod, mkdir, mkdtemp, readFile, rename, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { foundCluster, joinCluster, makeToken } from '../../../../node/cluster/trust/trust-commands.ts'
import { isClusterId, makeClusterId } from '../../../../node/cluster/trust/cluster-id.ts'
import { permissionProblem, openGuard, SystemPathGuard } from '../../../../node/cluster/trust/path-guard.ts'
import { makePassphrase, passphraseFrom } from '../../../../node/cluster/trust/passphrase.ts'
import { readIdentity, Trust } from '../../../../node/cluster/trust/trust.ts'
import { TrustFolder, trustFileBytesMax } from '../../../../node/cluster/trust/trust-folder.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { SystemDisk } from '../../../../node/platform/system/system-disk.ts'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { passphrase, TrustFixture } from './trust-fixture.ts'

const code = (name: string): unknown => expect.objectContaining({ code: name })
const options = {
  clock: new SystemClock(),
  disk: new SystemDurableDisk(),
  guard: new SystemPathGuard(),
  passphrase,
  scryptPower: 12,
}
let place: string
let path: string

beforeEach(async () => {
  place = await mkdtemp(join(tmpdir(), 'troupe-trust-'))
  path = join(place, 'trust')
})
afterEach(() => rm(place, { recursive: true, force: true }))

test('reopens a founded cluster', async () => {
  const founded = await foundCluster(path, options)
  expect(isClusterId(founded.cluster)).toBe(true)
  await using trust = await Trust.open(await TrustFolder.open(path, options), options.clock)
  expect(trust.identity.peer).toBe(founded.peer)
  expect(trust.credentials.current).toMatchObject({ cluster: founded.cluster, roots: trust.authority?.roots })
  expect(trust.credentials.isExpired).toBe(false)
})

test('files are owner-only and contain no plaintext private key', async () => {
  await foundCluster(path, options)
  await using trust = await Trust.open(await TrustFolder.open(path, options), options.clock)
  expect((await stat(path)).mode & 0o777).toBe(0o700)
  const names = ['cluster', 'identity.sealed', 'leaf.sealed', 'roots.sealed', 'authority.sealed']
  for (const name of names) {
    expect((await stat(join(path, name))).mode & 0o777).toBe(0o600)
    const bytes = await readFile(join(path, name))
    expect(bytes.includes(Buffer.from(trust.identity.protobuf().subarray(4, 36)))).toBe(false)
    expect(bytes.includes(Buffer.from(trust.credentials.leaf.key.pkcs8().subarray(-32)))).toBe(false)
  }
})

test('rejects a wrong passphrase', async () => {
  await foundCluster(path, options)
  const wrong = { ...options, passphrase: `${passphrase}!` }
  await expect(TrustFolder.open(path, wrong)).rejects.toThrow(code('passphrase-wrong'))
})

test('detects modified, truncated and renamed files', async () => {
  await foundCluster(path, options)
  const folder = await TrustFolder.open(path, options)
  const file = join(path, 'leaf.sealed')
  const bytes = await readFile(file)
  for (const at of [0, 11, 12, 100, bytes.length - 17, bytes.length - 1]) {
    const changed = Buffer.from(bytes)
    changed.writeUInt8((changed.readUInt8(at) ^ 1) & 0xff, at)
    await writeFile(file, changed)
    await expect(folder.read('leaf')).rejects.toThrow(code('trust-damaged'))
  }
  for (const length of [0, 27, bytes.length - 1]) {
    await writeFile(file, bytes.subarray(0, length))
    await expect(folder.read('leaf')).rejects.toThrow(code('trust-damaged'))
  }
  await rename(join(path, 'roots.sealed'), file)
  await expect(Trust.open(folder, options.clock)).rejects.toThrow(code('trust-damaged'))
  await writeFile(file, Buffer.alloc(trustFileBytesMax + 1))
  await expect(folder.read('leaf')).rejects.toThrow(code('trust-damaged'))
})

test('rejects a damaged header or an excessive scrypt cost', async () => {
  await foundCluster(path, options)
  const head = await readFile(join(path, 'cluster'))
  const powerAt = head.indexOf(Buffer.from([3, 0, 1, 12])) + 3
  const dear = Buffer.from(head)
  dear.writeUInt8(30, powerAt)
  for (const bytes of [dear, head.subarray(0, 20), Buffer.from('hello'), Buffer.alloc(0)]) {
    await writeFile(join(path, 'cluster'), bytes)
    await expect(TrustFolder.open(path, options)).rejects.toThrow(code('trust-damaged'))
  }
})

test('rejects a file of another cluster with the same passphrase', async () => {
  const other = join(place, 'other')
  await foundCluster(path, options)
  await foundCluster(other, options)
  await rename(join(other, 'identity.sealed'), join(path, 'identity.sealed'))
  await expect(readIdentity(await TrustFolder.open(path, options))).rejects.toThrow(code('trust-damaged'))
})

test('a file that others may read is refused, whatever is in it', async () => {
  await foundCluster(path, options)
  const folder = await TrustFolder.open(path, options)
  for (const mode of [0o644, 0o640, 0o602, 0o700]) {
    await chmod(join(path, 'identity.sealed'), mode)
    const read = readIdentity(folder)
    if (mode === 0o700) await expect(read).resolves.toBeDefined()
    else await expect(read).rejects.toThrow(code('key-exposed'))
  }
})

test('a folder that others may enter, and a link in the place of a file or folder, are refused', async () => {
  await foundCluster(path, options)
  await chmod(path, 0o755)
  await expect(TrustFolder.open(path, options)).rejects.toThrow(code('key-exposed'))
  await chmod(path, 0o700)
  const link = join(place, 'link')
  await symlink(path, link)
  await expect(TrustFolder.open(link, options)).rejects.toThrow(code('key-exposed'))
  await rename(join(path, 'identity.sealed'), join(place, 'elsewhere'))
  await symlink(join(place, 'elsewhere'), join(path, 'identity.sealed'))
  await expect(readIdentity(await TrustFolder.open(path, options))).rejects.toThrow(code('key-exposed'))
})

test('tokens are not written into a folder that others may enter', async () => {
  await foundCluster(path, options)
  await mkdir(join(path, 'tokens'))
  await chmod(join(path, 'tokens'), 0o777)
  await expect(makeToken(path, { ...options, addresses: [] })).rejects.toThrow(code('key-exposed'))
})

test('the permission check rejects a foreign owner and special files', () => {
  const mine = { kind: 'file', mode: 0o600, owner: 1000 } as const
  expect(permissionProblem(mine, 'file', [1000, 0])).toBeUndefined()
  expect(permissionProblem({ ...mine, owner: 0 }, 'file', [1000, 0])).toBeUndefined()
  expect(permissionProblem({ ...mine, owner: 1001 }, 'file', [1000, 0])).toContain('user 1001')
  expect(permissionProblem({ ...mine, kind: 'other' }, 'file', [1000])).toContain('not a file')
  expect(permissionProblem({ ...mine, kind: 'folder' }, 'folder', [1000])).toBeUndefined()
  expect(permissionProblem({ ...mine, mode: 0o666 }, 'file', [])).toBeUndefined()
})

test('refuses to overwrite an existing cluster or open a missing one', async () => {
  await expect(TrustFolder.open(path, options)).rejects.toThrow(code('trust-missing'))
  const first = await foundCluster(path, options)
  await expect(foundCluster(path, options)).rejects.toThrow(code('trust-taken'))
  await using trust = await Trust.open(await TrustFolder.open(path, options), options.clock)
  expect(trust.identity.peer).toBe(first.peer)
})

test('two processes do not use one folder at once', async () => {
  await foundCluster(path, options)
  const folder = await TrustFolder.open(path, options)
  await using first = await Trust.open(folder, options.clock)
  await expect(Trust.open(folder, options.clock)).rejects.toThrow(code('folder-locked'))
  expect(await makeToken(path, { ...options, addresses: ['/ip4/127.0.0.1/tcp/1'] })).toContain(
    'troupe-join-1.',
  )
  expect(first.cluster).toBe(folder.cluster)
})

test('validates the certificate lifetime and cluster id', async () => {
  await expect(foundCluster(path, { ...options, leafLifeMs: 1_000 })).rejects.toThrow(code('life-invalid'))
  await expect(foundCluster(path, { ...options, cluster: 'Amsterdam' })).rejects.toThrow(
    code('cluster-invalid'),
  )
  const ids = Array.from({ length: 100 }, makeClusterId)
  expect(ids.every(isClusterId)).toBe(true)
  const wrong = ['Troupetroupe2345', 'troupetroupe1345', 'troupe']
  expect(wrong.some(isClusterId)).toBe(false)
  expect(new Set(ids).size).toBe(100)
})

test('a passphrase is the first line of a file that its owner alone may read', async () => {
  const file = join(place, 'passphrase')
  const disk = new SystemDisk()
  const { guard } = options
  await writeFile(file, `${passphrase}\nanother line\n`, { mode: 0o600 })
  expect(await passphraseFrom({ passphraseFile: file }, disk, guard)).toBe(passphrase)
  await symlink(file, join(place, 'handed over'))
  expect(await passphraseFrom({ passphraseFile: join(place, 'handed over') }, disk, guard)).toBe(passphrase)
  await chmod(file, 0o644)
  await expect(passphraseFrom({ passphraseFile: file }, disk, guard)).rejects.toThrow(code('key-exposed'))
  await expect(passphraseFrom({}, disk, guard)).rejects.toThrow(code('passphrase-invalid'))
  await expect(passphraseFrom({ passphrase: 'short' }, disk, guard)).rejects.toThrow(
    code('passphrase-invalid'),
  )
  await expect(foundCluster(path, { ...options, passphrase: '' })).rejects.toThrow(code('passphrase-invalid'))
  const both = { passphrase, passphraseFile: file }
  await expect(passphraseFrom(both, disk, guard)).rejects.toThrow(code('passphrase-invalid'))
  expect(await passphraseFrom({ passphrase: makePassphrase() }, disk, guard)).toHaveLength(27)
})

test('a file that is replaced is the old one or the new one after any crash', async () => {
  const fixture = new TrustFixture()
  await fixture.found('/t')
  const folder = await fixture.folder('/t')
  await folder.write('note', Uint8Array.of(1))
  const disks: Promise<Uint8Array | undefined>[] = []
  fixture.disk.hook = () => {
    for (const disk of fixture.disk.crashStates({ samples: 20 })) {
      disks.push(
        fixture
          .after(disk)
          .folder('/t')
          .then((found) => found.read('note')),
      )
    }
  }
  await folder.write('note', Uint8Array.of(2))
  fixture.disk.hook = undefined
  const seen = await Promise.all(disks)
  expect(seen.length).toBeGreaterThan(10)
  expect(seen.filter((bytes) => bytes?.[0] !== 1 && bytes?.[0] !== 2)).toEqual([])
  for (const disk of fixture.disk.crashStates()) {
    expect(await (await fixture.after(disk).folder('/t')).read('note')).toEqual(Uint8Array.of(2))
  }
})

test('a node has no credentials before it joins', async () => {
  const fixture = new TrustFixture()
  await TrustFolder.make('/n', makeClusterId(), fixture.options)
  await expect(fixture.open('/n')).rejects.toThrow(code('trust-missing'))
  const refuses = { ...fixture.options, call: () => Promise.reject(new Error('unreachable')) }
  await expect(joinCluster('/n', 'troupe-join-1.AAAA', refuses)).rejects.toThrow(code('token-invalid'))
  await openGuard.check('/n', 'folder')
})
