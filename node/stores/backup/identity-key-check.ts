// Finds the identity key of the service that is being backed up, and checks that it belongs to the journal.
import { createHmac } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasRecord } from './check-log.ts'
import { readManifest } from './manifest.ts'
import { chunksOf } from './write-backup.ts'
import type { NodeFolders } from './file-snapshot.ts'
import type { BackupSource } from './write-backup.ts'

/** The identity app's actor, which records the fingerprint of its key, and the shortest key that it accepts. */
const storePath = 'identity/store'
const keyLengthMin = 32

/**
 * The journals must have the key's fingerprint. They are searched as bytes, because a running node holds their lock.
 * A cluster node may have no copy of the identity records; the key must then be the one in its own folder.
 * @throws {Fault} `key-invalid`
 */
export async function checkIdentityKey(
  text: string,
  sources: readonly BackupSource[],
  folders: NodeFolders,
): Promise<void> {
  const key = text.trim()
  if (key.length < keyLengthMin) throw wrongKey(`it has fewer than ${keyLengthMin} characters`)
  const [newest = ''] = key.split(' replaces ')
  const fingerprint = `k${createHmac('sha256', newest).update('id').digest().toString('hex', 0, 8)}`
  // All sources are read concurrently, so that no remote snapshot times out while it waits.
  const journals = sources.filter(({ kind }) => kind === 'journal')
  const found = await Promise.all(journals.map((journal) => search(journal, fingerprint)))
  if (found.includes('key')) return
  if (found.includes('store'))
    throw wrongKey(`the users and secrets in the journal use another key than ${fingerprint}`)
  if (!(await ownKeys(folders)).includes(key))
    throw wrongKey("the journal has no identity records, and the node's own folder does not have this key")
}

async function search({ snapshot }: BackupSource, fingerprint: string): Promise<'key' | 'store' | 'nothing'> {
  let hasStore = false
  for (const file of snapshot.files.filter(({ path }) => !path.startsWith('files/'))) {
    let bytes = Buffer.alloc(0)
    for await (const chunk of chunksOf(snapshot, file)) {
      // The overlap finds text that spans two chunks.
      bytes = Buffer.concat([bytes.subarray(-fingerprint.length), chunk])
      if (bytes.includes(fingerprint)) return 'key'
      hasStore ||= bytes.includes(storePath)
    }
  }
  return hasStore ? 'store' : 'nothing'
}

/** Whether a backup has users, tokens or secrets. The store's first record only names its key. */
export async function needsIdentityKey(backup: string): Promise<boolean> {
  return await hasRecord(
    backup,
    (await readManifest(backup)).files,
    ({ id, seq }) => id === storePath && seq > 1,
  )
}

/** The keys in the places where a service with these folders may keep its own. */
export async function ownKeys({ journal, cluster }: NodeFolders): Promise<string[]> {
  const appFolders = [
    ...(journal === undefined ? [] : [join(journal, '../apps'), `${resolve(journal)}-apps`]),
    ...(cluster === undefined ? [] : [join(cluster, 'apps'), join(cluster, '../apps')]),
  ]
  return (await Promise.all(appFolders.map(readKey))).filter((key) => key !== undefined)
}

function readKey(apps: string): Promise<string | undefined> {
  return readFile(join(apps, 'identity/cluster.key'), 'utf8').then(
    (text) => text.trim(),
    () => undefined,
  )
}

function wrongKey(reason: string): Fault {
  return new Fault('key-invalid', `Cannot back up the identity key: ${reason}`, {
    hint: "Pass this service's DATA/apps/identity/cluster.key as --identity-key.",
  })
}
