// The subcommands of `troupe journal`, for a journal whose node is stopped.
import { resolve } from 'node:path'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { exportJournal } from '../../../journal/import-export/journal-export.ts'
import { exportHead, importJournal } from '../../../journal/import-export/journal-import.ts'
import { whileMarked } from '../../../journal/import-export/unfinished-import.ts'
import { openCheckedTable } from '../../../journal/index/checked-table.ts'
import { openOfflineJournal } from '../../../journal/maintenance/offline-journal.ts'
import { verifyJournal } from '../../../journal/maintenance/verify-journal.ts'
import { noCluster } from '../../../journal/system-journal.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { SystemRandom } from '../../../platform/system/system-random.ts'
import { defineCommand } from '../../framework/define.ts'
import { findingText } from '../../framework/format/finding-text.ts'
import { Progress } from '../../framework/format/progress.ts'
import { compactJournal, journalCompact } from '../journal/compact.ts'
import { journalExport } from '../journal/export.ts'
import { journalImport } from '../journal/import.ts'
import { journalLs, listJournalActors } from '../journal/ls.ts'
import { journalShow, showRecords } from '../journal/show.ts'
import { journalVerify } from '../journal/verify.ts'
import { file, option, text, flag } from '../../framework/parameters.ts'
import type { JournalFinding } from '../../../journal/maintenance/maintenance.ts'
import type {
  OfflineDeps,
  OfflineJournal,
  OfflineRequest,
} from '../../../journal/maintenance/offline-journal.ts'
import type { Command } from '../../framework/define.ts'
import type { JournalImportInput } from '../journal/import.ts'
import type { OfflineContext } from '../../framework/offline-context.ts'
import type { JournalActorList, JournalLsInput } from '../journal/ls.ts'
import type { LostChanges } from './lost-changes.ts'

interface InFolder {
  readonly folder: string
}

const folder = file('journal folder')

/** The offline form of a node's command, which takes the folder first. */
function inFolder<I, D>(
  command: Command<I, D>,
  run: (input: I & InFolder, context: OfflineContext) => Promise<D> | AsyncIterable<D>,
): Command {
  const { name, parameters, examples } = command
  return {
    ...command,
    runsIn: 'offline',
    parameters: { folder, ...parameters },
    examples: examples.map((example) => example.replace(name, `${name} ./data`)),
    run,
  }
}

function depsOf({ journal, clock }: OfflineContext): OfflineDeps {
  return (
    journal ?? { clock, disk: new SystemDurableDisk(), table: openCheckedTable, random: new SystemRandom() }
  )
}

/** Opening scans the log's tail, which can be slow, so it reports progress. `makeFor` allows a new journal. */
async function open(
  input: InFolder,
  context: OfflineContext,
  makeFor?: OfflineRequest['makeFor'],
): Promise<OfflineJournal> {
  const { clock, style, output, isJson, cleanup } = context
  const line = isJson ? undefined : output.takeLine()
  const tell = (notice: string): void => (isJson ? undefined : output.notice(notice))
  const progress = new Progress({ clock, style, name: 'open', counts: 'bytes', line, tell })
  const opening = openOfflineJournal(depsOf(context), {
    folder: resolve(input.folder),
    makeFor,
    progress: progress.report,
  })
  // A stream's renderer does not wait for a cancelled command, so the journal may still be opening at cleanup.
  cleanup.defer(() =>
    opening.then(
      (journal) => journal.close(),
      () => undefined,
    ),
  )
  try {
    return await opening
  } finally {
    progress.end()
  }
}

function withJournal<I extends InFolder, D>(
  run: (journal: OfflineJournal, input: I, context: OfflineContext) => Promise<D>,
): (input: I, context: OfflineContext) => Promise<D> {
  return async (input, context) =>
    await unlessAborted(context.signal, run(await open(input, context), input, context))
}

const importTask = inFolder(
  {
    ...journalImport,
    parameters: {
      ...journalImport.parameters,
      node: option(text('node name for a newly created journal; default the name in the export')),
    },
  },
  async (input: JournalImportInput & InFolder & { readonly node?: string }, context) => {
    const { disk } = depsOf(context)
    const head = await exportHead(disk, input.file)
    const identity = { node: input.node ?? head.node ?? 'local', cluster: head.cluster ?? noCluster }
    const journal = await open(input, context, identity)
    return await whileMarked({ disk, folder: resolve(input.folder), journal: journal.journal }, () =>
      unlessAborted(context.signal, importJournal(journal, disk, input.file, context)),
    )
  },
)

interface Accepted extends LostChanges {
  readonly isDryRun: boolean
  readonly accepted: number
  readonly findings: readonly JournalFinding[]
}

const accept = defineCommand<InFolder & { readonly dryRun: boolean }, Accepted>({
  name: 'journal accept',
  summary: 'Accept journal damage as data loss, so that actors recover from the readable records.',
  details:
    'Back up the folder first: accepted losses are permanent. A large state also loses the changes that were stored as patches after a lost record. Run it with --dry-run first, which counts them.',
  risk: 'high',
  role: 'admin',
  parameters: { folder, dryRun: flag('only count the changes that would be lost') },
  examples: ['journal accept ./data --dry-run', 'journal accept ./data'],
  runsIn: 'offline',
  run: withJournal(async (journal, { dryRun }) => {
    const findings = journal.maintenance.findings.filter(({ isDamage }) => isDamage)
    const lost = await (await import('./lost-changes.ts')).countLostChanges(journal)
    if (!dryRun) await journal.maintenance.acceptLoss()
    return { isDryRun: dryRun, accepted: dryRun ? 0 : findings.length, findings, ...lost }
  }),
  view: {
    print({ isDryRun, accepted, findings, lostRecords, lostPatches, actors, examples }, style) {
      const outcome =
        accepted === 0
          ? style.paint('faint', 'No damage found on opening; earlier damage markers were cleared.')
          : style.paint('good', `${style.characters.ok} accepted as a loss:`)
      const cost = `${lostRecords} lost records of ${actors} actors, and ${lostPatches} later changes that depend on them`
      return [
        isDryRun ? 'Nothing was changed. Accepting would give up:' : outcome,
        ...findings.map((finding) => `  ${findingText(finding, style)}`),
        ...(actors > 0 ? [style.safe(`  ${cost}, such as in ${examples.join(', ')}`, 1_000)] : []),
        ...(isDryRun && actors === 0 ? ['  no record before the last readable one of an actor'] : []),
      ].join('\n')
    },
  },
})

export const journalTasks: readonly Command[] = [
  inFolder(journalLs, withJournal<JournalLsInput & InFolder, JournalActorList>(listJournalActors)),
  inFolder(journalShow, async function* (input, context) {
    yield* showRecords(await open(input, context), input, context)
  }),
  inFolder(
    journalVerify,
    withJournal((journal, _input, context) => verifyJournal(journal, context)),
  ),
  inFolder(
    journalExport,
    withJournal((journal, input, context) =>
      exportJournal(journal, depsOf(context).disk, { file: input.file, actors: input.actor }, context),
    ),
  ),
  importTask,
  inFolder(
    journalCompact,
    withJournal((journal, _input, context) => compactJournal(journal, context)),
  ),
  accept,
]
