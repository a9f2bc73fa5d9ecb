// Commands for the linked folder. Paths on the node need the admin role.
import { Fault, defineCommand, param } from 'troupe'
import { noPassphraseWarning } from '../keys/warnings.ts'
import { deviceOf, owner, serviceOf } from './command-parts.ts'
import type { AppCommand } from 'troupe'
import type { FolderStatus } from '../folder/folder-sync.ts'
import type { Context } from './command-parts.ts'

export interface FolderReport extends FolderStatus {
  /** The IDs of the first notes with conflicts. */
  readonly conflicts: readonly string[]
}

const skippedShown = 5

function report(status: FolderStatus, context: Context): FolderReport {
  const conflicts = deviceOf(context).graph.conflicts()
  return { ...status, conflicts: conflicts.map(({ id }) => id) }
}

function render({
  path,
  files,
  pausedBecause,
  pending,
  problems,
  warnings,
  skipped,
  conflicts,
}: FolderReport): string {
  const more = skipped.length > skippedShown ? ` and ${skipped.length - skippedShown} more` : ''
  const count = `${files} ${files === 1 ? 'file' : 'files'}`
  return [
    ...problems.map(({ file, problem }) => `Not synced: ${file}: ${problem}`),
    ...warnings.map(({ file, problem }) => `In ${file}, ${problem}`),
    ...conflicts.map((id) => `${id} has a conflict. See "graph conflicts".`),
    ...(skipped.length > 0
      ? [
          `Hidden, temporary and ignored files stay on this device: ${skipped.slice(0, skippedShown).join(', ')}${more}`,
        ]
      : []),
    pausedBecause === undefined
      ? `${count} in step in ${path}`
      : `${path} is paused: ${pausedBecause}. No note was deleted or changed, and it resumes when the cause is gone.`,
    ...(pending === undefined
      ? []
      : [
          'Keeping the folder as it is would make these changes on all devices:',
          ...pending.map(({ file, change }) => `  ${change.padEnd(6)}  ${file}`),
          'To make them, run "graph folder sync --keep folder".',
          'To bring the folder up to date instead, run "graph folder sync --keep graph". An edit may then move to a conflict copy.',
        ]),
  ].join('\n')
}

const exitCode = ({ problems, pausedBecause }: FolderStatus): number =>
  problems.length + Number(pausedBecause !== undefined)

export const folderCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph folder add',
    summary: 'Keep a Markdown folder and the graph in step, in both directions.',
    role: 'admin',
    parameters: {
      path: param.file('a vault, or a new folder that receives the notes'),
      encoding: param.option(param.text('of the notes that are not Unicode, such as windows-1251')),
    },
    run: async ({ path, encoding }, context) => ({
      ...report(await deviceOf(context).folder.add(path, { encoding }), context),
      hasPassphrase: serviceOf(context).keyring.hasPassphrase,
    }),
    render: (result) =>
      [
        render(result),
        'Changes are followed while "troupe serve --app graph" runs.',
        ...(result.hasPassphrase ? [] : [noPassphraseWarning]),
      ].join('\n'),
    exitCode,
  }),
  defineCommand({
    name: 'graph folder status',
    summary: 'Check the linked folder, and show the files that are not in step.',
    ...owner,
    run: async (_, context) => report(await deviceOf(context).folder.sync(), context),
    render,
    exitCode,
  }),
  defineCommand({
    name: 'graph folder sync',
    summary: 'Sync the linked folder now, and choose how to end a pause.',
    role: 'admin',
    parameters: {
      keep: param.option(
        param.choice('take the folder as it is, or bring it up to date from the graph', ['folder', 'graph']),
      ),
      missing: param.option(
        param.choice('keep the graph, and delete the notes of missing files or write the files again', [
          'delete',
          'restore',
        ]),
      ),
    },
    async run({ keep, missing }, context) {
      if (keep === 'folder' && missing === 'restore')
        throw new Fault(
          'argument-invalid',
          'Cannot both keep the folder as it is and restore its missing files',
          {
            hint: 'Give either --keep or --missing.',
          },
        )
      const choice = keep === 'folder' ? 'accept' : (missing ?? (keep && 'restore'))
      return report(await deviceOf(context).folder.sync(choice), context)
    },
    render,
    exitCode,
  }),
  defineCommand({
    name: 'graph folder remove',
    summary: 'Stop syncing the linked folder. Its files and the notes remain.',
    role: 'admin',
    run: async (_, context) => ({ removed: await deviceOf(context).folder.remove() }),
    render: ({ removed }) => `${removed} is no longer linked.`,
  }),
]
