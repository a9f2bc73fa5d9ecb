// `troupe backup` and `troupe restore`.
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { addressesOf, keyOptions, systemTrustContext } from '../../framework/trust-context.ts'
import { backUpCluster } from '../../../stores/backup/cluster-backup.ts'
import { backUpNode } from '../../../stores/backup/write-backup.ts'
import { checkIdentityKey, needsIdentityKey, ownKeys } from '../../../stores/backup/identity-key-check.ts'
import { readManifest } from '../../../stores/backup/manifest.ts'
import { missingText } from '../../../stores/backup/missing-data.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { file, flag, option, text } from '../../framework/parameters.ts'
import { restoreNode, verifyBackup } from '../../../stores/backup/restore.ts'
import { passphraseFrom } from '../../../cluster/trust/passphrase.ts'
import { sealKey } from '../../../stores/backup/identity-key.ts'
import { sizeText } from '../../framework/format/units.ts'
import { TrustFolder } from '../../../cluster/trust/trust-folder.ts'
import { withOperatorClient } from '../../../cluster/recovery/operator-client.ts'
import { defineCommand } from '../../framework/define.ts'
import { Archive, headerName } from '../../../stores/backup/continuous/archive.ts'
import { keptVersionsWarning } from '../../../stores/backup/continuous/stores/contract.ts'
import { download } from '../../../stores/backup/continuous/download.ts'
import { objectStore } from '../../../stores/backup/continuous/object-store.ts'
import { timeOf } from '../../framework/date-text.ts'
import type { ByteProgress } from '../../../stores/backup/durable-copy.ts'
import type { Download } from '../../../stores/backup/continuous/download.ts'
import type { BackupOptions } from '../../../stores/backup/write-backup.ts'
import type { BackupSummary, Contents } from '../../../stores/backup/manifest.ts'
import type { ClusterBackupSummary } from '../../../stores/backup/cluster-backup.ts'
import type { Command } from '../../framework/define.ts'
import type { NodeFolders } from '../../../stores/backup/file-snapshot.ts'
import type { TrustContext } from '../../framework/trust-context.ts'
import type { Style } from '../../framework/format/style.ts'

interface CommonInput extends NodeFolders {
  readonly backup: string
  readonly wholeCluster: boolean
  readonly identityKey: string | undefined
  readonly passphraseFile: string | undefined
}

/** The file holds 64 hexadecimal digits, or a key of the operator's choice. */
const identityKeyBytesMax = 4_096

const readableWarning =
  'Anyone with the backup can read actor records, and a knowledge graph that has no passphrase.'

interface BackupInput extends CommonInput {
  readonly allowPartial: boolean
}

interface BackedUp extends ClusterBackupSummary {
  /** Why the backup lacks the identity key, although it has users or secrets. */
  readonly keyProblem?: string
}

export const backupTask: Command = defineCommand<BackupInput, BackedUp>({
  name: 'backup',
  summary: 'Back up a running or stopped node, or a whole running cluster, to a new folder.',
  details:
    'The backup has every write acknowledged before it began. Keys stay encrypted; journals are not encrypted. Exits with 1 if the backup has logins or secrets, but not their key.',
  risk: 'medium',
  role: 'admin',
  parameters: {
    backup: file('folder to create'),
    journal: option(file("the node's journal folder")),
    cluster: option(file("the node's cluster folder")),
    wholeCluster: flag(
      "fetch the folders of all trusted members; --cluster must be a running voter's folder",
    ),
    allowPartial: flag(
      'with --whole-cluster, proceed although some records are only on nodes that are down or untrusted',
    ),
    identityKey: option(
      file(
        "a service's apps/identity/cluster.key, to include encrypted with the passphrase; default the one beside the node's folders",
      ),
    ),
    passphraseFile: option(
      file('passphrase for --whole-cluster and the identity key; default TROUPE_PASSPHRASE_FILE'),
    ),
  },
  examples: [
    'backup ./monday --journal ./data',
    'backup ./monday --journal ./data --cluster ./amsterdam',
    'backup ./monday --whole-cluster --cluster ./amsterdam --passphrase-file ./passphrase',
  ],
  runsIn: 'offline',
  async run(input, { signal, clock }) {
    const context = systemTrustContext(clock, process)
    const key = await identityKeyOf(input, context)
    const options = { backup: input.backup, clock, signal, allowPartial: input.allowPartial, ...key }
    const summary = await backUp(input, context, options)
    if (summary.hasIdentityKey || !(await needsIdentityKey(input.backup))) return summary
    return { ...summary, keyProblem: key.problem }
  },
  view: {
    isNo: ({ keyProblem }) => keyProblem !== undefined,
    print(summary, style) {
      const { hasIdentityKey, skipped, keyProblem } = summary
      const secrets = `the passphrases of cluster nodes${hasIdentityKey ? ' and of the identity key' : ''}`
      const lines = [
        summaryText('backed up', summary, style),
        `Keep separately: ${secrets}.`,
        readableWarning,
      ]
      if (skipped.length > 0)
        lines.push(
          style.paint('warning', `not included (down or untrusted): ${style.safe(skipped.join(', '))}`),
        )
      if (keyProblem !== undefined)
        lines.push(
          style.paint(
            'warning',
            `This backup cannot restore logins and secrets, because it lacks the identity key. ${keyProblem}`,
          ),
        )
      return lines.join('\n')
    },
  },
})

/** Only a key that the operator has named can refuse the backup. `problem` explains a backup that lacks the key. */
async function identityKeyOf(
  input: BackupInput,
  context: TrustContext,
): Promise<Pick<BackupOptions, 'identityKey' | 'verifyKey'> & { readonly problem: string }> {
  const { identityKey: keyFile } = input
  const [key] =
    keyFile === undefined ? await ownKeys(input) : [await context.disk.read(keyFile, identityKeyBytesMax)]
  const problem = "The node's folders do not have that key: name its file with --identity-key."
  if (key === undefined) return { problem }
  if (keyFile === undefined && (input.passphraseFile ?? context.passphraseFile) === undefined)
    return { problem: 'Give --passphrase-file, so that the key can be encrypted.' }
  return {
    problem,
    identityKey: await sealKey(key, await passphraseOf(context, input)),
    async verifyKey(sources) {
      try {
        await checkIdentityKey(key, sources, input)
        return true
      } catch (error) {
        if (keyFile === undefined && Fault.is(error) && error.code === 'key-invalid') return false
        throw error
      }
    },
  }
}

async function backUp(
  input: BackupInput,
  context: TrustContext,
  options: BackupOptions,
): Promise<ClusterBackupSummary> {
  const { journal, cluster, wholeCluster } = input
  if (!wholeCluster) {
    if ((journal ?? cluster) === undefined)
      throw missing('backup', '--journal FOLDER, --cluster FOLDER or both')
    return { ...(await backUpNode(input, options)), skipped: [] }
  }
  if (cluster === undefined) throw missing('backup --whole-cluster', '--cluster FOLDER')
  const keys = await TrustFolder.open(`${cluster}/trust`, await keyOptions(context, input))
  const addresses = await addressesOf(context, cluster)
  return await withOperatorClient(keys, context.clock, (control) =>
    backUpCluster(control, { addresses }, options),
  )
}

interface RestoreInput extends CommonInput {
  readonly node: string | undefined
  readonly check: boolean
  readonly allowPartial: boolean
  readonly at: string | undefined
}

interface Restored extends BackupSummary {
  readonly action: string
  /** Records were restored without the key that decrypts a service's users and secrets. */
  readonly lacksIdentityKey: boolean
}

const waysToStart = [
  'To replace the service:  troupe serve              runs the stored timers, steps and messages',
  'To look at the data:     troupe serve --hold-work  runs none of them',
].join('\n')

export const restoreTask: Command = defineCommand<RestoreInput, Restored>({
  name: 'restore',
  summary: "Verify a backup and restore one node's folders from it.",
  details:
    'The target folders must be empty. Start the node under its former name. By default it rejoins its running cluster and catches up.',
  risk: 'high',
  role: 'admin',
  parameters: {
    backup: file('folder made by "troupe backup", or the folder or s3:// URL of a continuous backup'),
    at: option(text('with a continuous backup, the time to return to; default the newest')),
    journal: option(file('journal folder to create')),
    cluster: option(file('cluster folder to create')),
    node: option(text('node to restore, if the backup has several')),
    wholeCluster: flag(
      'every node returns to this backup: also restore the cluster state; stop all nodes first',
    ),
    identityKey: option(file('where to write the identity key: DATA/apps/identity/cluster.key')),
    passphraseFile: option(
      file('passphrase of the identity key or the continuous backup; default TROUPE_PASSPHRASE_FILE'),
    ),
    allowPartial: flag(
      'restore a backup although it lacks some roots or shards, or without the passphrase of its identity key',
    ),
    check: flag('only verify the checksums of all files and records'),
  },
  examples: [
    'restore ./monday --check',
    'restore s3://bucket/shop --at 2027-01-05T09:30Z --journal ./data/journal',
    'restore ./monday --journal ./data',
    'restore ./monday --whole-cluster --node berlin --journal ./data --cluster ./berlin',
  ],
  runsIn: 'offline',
  async run(input, { signal, clock, progress }) {
    if (!input.check && (input.journal ?? input.cluster ?? input.identityKey) === undefined)
      throw missing('restore', '--journal FOLDER, --cluster FOLDER or --check')
    const context = systemTrustContext(clock, process)
    await using cut = await downloadCut(input, context, signal, progress)
    const backup = cut?.folder ?? input.backup
    if (input.check)
      return {
        ...(await verifyBackup(backup, cut)),
        ...(cut?.keepsVersions === true && { keepsVersions: true }),
        action: 'verified',
        lacksIdentityKey: false,
      }
    const contents = cut ?? (await readManifest(backup))
    if (!input.allowPartial) requireWhole(contents)
    // Records must stay within reach if the passphrase is lost.
    const lacksPassphrase =
      input.allowPartial && (input.passphraseFile ?? context.passphraseFile) === undefined
    // A node that rejoins gets the current key from its cluster.
    const rejoins =
      cut === undefined && !input.wholeCluster && contents.files.some(({ kind }) => kind === 'cluster')
    const skipsKey = lacksPassphrase || rejoins
    const keyFile =
      input.identityKey ?? (contents.identityKey === undefined || skipsKey ? undefined : keyFileBeside(input))
    if (cut === undefined && contents.identityKey !== undefined && !skipsKey && !input.allowPartial)
      requireKeyPlace(input)
    const identityKey =
      keyFile === undefined ? undefined : { file: keyFile, passphrase: await passphraseOf(context, input) }
    const lacksIdentityKey = identityKey === undefined && input.journal !== undefined
    return {
      ...(await restoreNode({ ...input, backup, identityKey, signal, progress }, cut)),
      action: 'restored',
      lacksIdentityKey,
    }
  },
  view: {
    counts: 'bytes',
    print(summary, style) {
      const result = summaryText(summary.action, summary, style)
      const done = summary.action === 'restored' ? `${result}\n${waysToStart}` : result
      if (!summary.lacksIdentityKey) return done
      const remedy = summary.hasIdentityKey
        ? 'Restore it with --identity-key DATA/apps/identity/cluster.key'
        : 'The backup does not have it: put your copy of apps/identity/cluster.key back'
      const warning = `Without the identity key, the logins and secrets of "troupe serve" are missing. ${remedy}, unless the node rejoins a running cluster.`
      return `${done}\n${style.paint('warning', warning)}`
    },
  },
})

/** @throws {Fault} `backup-incomplete` */
function requireWhole({ at, missing: gaps = [], wholeAt }: Contents): void {
  if (gaps.length === 0) return
  const whole = wholeAt === undefined ? 'an earlier backup' : `the last whole cut with --at ${wholeAt}`
  throw new Fault('backup-incomplete', `Cannot restore the backup of ${at}: it lacks ${missingText(gaps)}`, {
    hint: `Restore the rest with --allow-partial, or restore ${whole}.`,
    details: { missing: gaps, wholeAt },
  })
}

/** Undefined for a backup that is not continuous. */
export async function downloadCut(
  input: Pick<RestoreInput, 'backup' | 'at' | 'node' | 'wholeCluster' | 'passphraseFile'>,
  context: TrustContext,
  signal: AbortSignal,
  progress?: ByteProgress,
): Promise<Download | undefined> {
  const { backup, at, node, wholeCluster } = input
  const { clock } = context
  const isContinuous =
    backup.includes('://') || [headerName, 'cuts'].some((name) => existsSync(join(backup, name)))
  // A period would give each node another cut.
  if (at !== undefined && (!isContinuous || (wholeCluster && !at.includes('-')))) {
    throw new Fault(
      'argument-invalid',
      'Cannot use --at: it needs a continuous backup and, with --whole-cluster, an exact time',
      {
        hint: 'Name the location of "troupe serve --backup", and a time such as 2027-01-05T09:30Z.',
      },
    )
  }
  if (!isContinuous) return undefined
  const atMs = at === undefined ? Infinity : timeOf('at', at, clock.wall()).getTime()
  const archive = await Archive.open(objectStore(backup, signal), await passphraseOf(context, input))
  return await download(archive, { atMs, clock, node, wholeCluster, signal, progress })
}

/** Where a service with these folders looks for the key. */
function keyFileBeside(input: RestoreInput): string | undefined {
  const data = dataFolderOf(input)
  return data === undefined ? undefined : join(data, 'apps/identity/cluster.key')
}

function dataFolderOf({ journal, cluster, wholeCluster }: RestoreInput): string | undefined {
  if (journal === undefined) return undefined
  if (basename(journal) === 'journal') return join(journal, '..')
  return wholeCluster ? cluster : undefined
}

/** @throws {Fault} `argument-missing` */
function requireKeyPlace(input: RestoreInput): void {
  if (input.journal === undefined || (input.identityKey ?? dataFolderOf(input)) !== undefined) return
  throw new Fault(
    'argument-missing',
    "Cannot restore the identity key: the service's data folder is unknown",
    {
      hint: 'Add --identity-key DATA/apps/identity/cluster.key, or --allow-partial to do without logins and secrets.',
    },
  )
}

async function passphraseOf(
  context: TrustContext,
  { passphraseFile }: Pick<CommonInput, 'passphraseFile'>,
): Promise<string> {
  return await passphraseFrom(
    { passphraseFile: passphraseFile ?? context.passphraseFile },
    context.disk,
    context.guard,
  )
}

function summaryText(
  action: string,
  {
    nodes,
    bytes,
    at,
    missing: gaps,
    wholeAt,
    unpaused,
    leftOut = [],
    logGaps = [],
    keepsVersions,
  }: BackupSummary,
  style: Style,
): string {
  const done = style.paint('good', `${style.characters.ok} ${action} ${style.safe(nodes.join(', '))}`)
  const line = `${done}: ${sizeText(bytes)} as of ${style.safe(at)}`
  const warnings = gaps.length === 0 ? [] : [`This backup is partial. It lacks ${missingText(gaps)}.`]
  if (wholeAt !== undefined) warnings.push(`The last whole cut has them, and restores with --at ${wholeAt}.`)
  for (const gap of logGaps)
    warnings.push(
      `Records are missing in the journal of ${style.safe(gap, 300)}. Restore an earlier time with --at, or keep the rest with "troupe journal accept".`,
    )
  if (keepsVersions === true) warnings.push(keptVersionsWarning)
  for (const folder of leftOut) warnings.push(`Not in this backup: ${style.safe(folder)}.`)
  if (unpaused !== undefined)
    warnings.push(
      `This backup is not one consistent cut: nodes of an earlier version kept writing (${style.safe(unpaused.join(', '))}).`,
      'After a restore, messages between nodes may be lost. Back up again with the input paused, or after the upgrade.',
    )
  return [line, ...warnings.map((warning) => style.paint('warning', warning))].join('\n')
}

function missing(command: string, options: string): Fault {
  return new Fault('argument-missing', `Cannot run "troupe ${command}": no node folder is given`, {
    hint: `Add ${options}.`,
  })
}
