// import: creates entities from the lines that `export` writes.
import { importName } from '../../../../runtime/protocol/system-messages.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../../runtime/messaging/retry.ts'
import { ExportReader } from '../../../journal/import-export/export-file.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { defineCommand } from '../../framework/define.ts'
import { file, flag, option, text } from '../../framework/parameters.ts'
import { journalAccess } from '../journal/journal-access.ts'
import { importUnused } from './import-unused.ts'
import { formatLevels, requireFormatLevel } from '../../../../runtime/contracts/format-level.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { ImportOutcome } from '../../../../runtime/durable/state/import-state.ts'
import type { MainContext } from '../../framework/context.ts'
import type { Command } from '../../framework/define.ts'
import type { LineSource } from './flat-import/flat-lines.ts'
import type { ImportLine } from './import-lines.ts'

/** Enough to share syncs, and few enough to leave room for live traffic. */
const atOnce = { entities: 256, bytes: 4_194_304 }
const timeoutMs = 30_000
const refusalsListed = 10
/** The file is read twice. Checking it takes about this share of the time. */
const checkShare = 0.1

export interface ImportInput {
  readonly type: string
  readonly file: string
  readonly key: string | undefined
  readonly dryRun: boolean
  readonly replace: boolean
  readonly timers: boolean
  readonly noTimers: boolean
}

export type ImportedStates = Record<ImportOutcome, number> & {
  readonly isDryRun: boolean
  /** In the file. */
  entities: number
  /** The first of those that are different or deleted. */
  readonly refused: { readonly line: number; readonly path: string; readonly reason: ImportOutcome }[]
}

export const importStates: Command<ImportInput, ImportedStates> = defineCommand({
  name: 'import',
  summary: 'Create entities of a type from CSV, from flat JSON records, or from the lines of "export".',
  details:
    'The whole file is checked first. No handler runs. An entity that has the same state is skipped, so running it again resumes it. The node reads the file from its own disk.',
  risk: 'high',
  role: 'admin',
  parameters: {
    type: text('an entity type without events'),
    file: file('a line for each entity: {"key":"…","state":{…}}'),
    key: option(text('the column that has the keys, for a CSV file or flat JSON records')),
    dryRun: flag('only check the file, without looking at the stored entities'),
    replace: flag('overwrite the entities that have another state'),
    timers: flag("give the entities the file's timers instead of their own; those that are due fire at once"),
    noTimers: flag("ignore the file's timers"),
  },
  examples: ['import customer ./customers.jsonl --dry-run', 'import customer ./customers.csv --key id'],
  view: {
    counts: 'bytes',
    isNo: ({ refused }) => refused.length > 0,
    print: ({ isDryRun, entities, created, replaced, equal, different, deleted, refused }, style) =>
      [
        isDryRun
          ? `The file is valid, with ${entities} entities. Nothing was imported.`
          : `${created} created, ${replaced} replaced, ${equal} already equal, ${different} different, ${deleted} deleted`,
        ...refused.map(({ line, path, reason }) =>
          style.paint('bad', style.safe(`line ${line}: ${path} is ${reason}`, 500)),
        ),
        ...(different > 0 ? ['Pass --replace to overwrite the entities that are different.'] : []),
        ...(deleted > 0
          ? ['A key that was erased or forgotten is never brought back. Give it another key.']
          : []),
      ].join('\n'),
  },
  async run(input, context) {
    const { disk = new SystemDurableDisk() } = context
    const definition = importedType(context, input.type)
    if (input.timers && input.noTimers)
      throw new Fault('option-invalid', 'Cannot import with both --timers and --no-timers', {
        hint: 'Remove one of them.',
      })
    if (input.timers)
      requireFormatLevel(
        { formatLevel: context.node.runtime.host.formatLevel() },
        formatLevels.importedTimers,
        'import timers',
      )
    await using reader = await ExportReader.open(disk, input.file)
    try {
      const lines =
        input.key === undefined
          ? reader
          : await (await import('./flat-import/flat-lines.ts')).flatLines(reader, definition, input.key)
      return await importFile(lines, definition, input, context)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'export-malformed') throw error
      throw new Fault('import-refused', error.message.replace(' of the export', ''), {
        hint: 'Save the file as UTF-8, with one entity on each line.',
        details: error.details,
      })
    }
  },
})

function importedType({ node }: MainContext, type: string): ActorDefinition {
  const { register } = node.entityManager
  const { definition } = register.get(type) ?? {}
  const attempt = `Cannot import "${escapeText(type, 64)}"`
  if (definition === undefined)
    throw new Fault('definition-unknown', `${attempt}: this node has no entity type of that name`, {
      hint: `The types are: ${register.names.join(', ') || 'none'}.`,
    })
  if (definition.isAtomic && definition.keepsState) return definition
  throw new Fault(
    'import-refused',
    `${attempt}: only a type of defineEntity without events can be imported`,
    {
      hint: 'Send the entities a message that persists their first event.',
    },
  )
}

async function importFile(
  reader: LineSource,
  definition: ActorDefinition,
  { dryRun, replace, timers, noTimers }: ImportInput,
  { node, signal, progress }: MainContext,
): Promise<ImportedStates> {
  const { ImportLines, lineRefused } = await import('./import-lines.ts')
  const { host } = node.runtime
  const lines = new ImportLines(host, journalAccess(node, 'import entities').codec, definition)
  const counts = { created: 0, replaced: 0, equal: 0, different: 0, deleted: 0 }
  const result: ImportedStates = { isDryRun: dryRun, entities: 0, ...counts, refused: [] }
  const firstLines = new Map<string, number>()
  for await (const line of reader.lines()) {
    signal.throwIfAborted()
    const { path, hasTimers = false } = lines.parse(line) ?? {}
    if (path === undefined) continue
    if (hasTimers && !timers && !noTimers) throw timersUndecided(line.number)
    if (firstLines.has(path)) throw lineRefused(line, `line ${firstLines.get(path)} has the same key`)
    firstLines.set(path, line.number)
    if (++result.entities % atOnce.entities === 0) progress?.(Math.floor(checkShare * line.end), reader.bytes)
  }
  firstLines.clear()
  if (dryRun) return result

  let [batch, bytes] = [[] as (ImportLine & { readonly line: number })[], 0]
  const send = ({ path, body, erasedAtMs }: ImportLine): Promise<unknown> =>
    retryOn(
      host.clock,
      () =>
        refAt(host, path).startAsk(
          importName,
          { body, replaces: replace, hasTimers: timers, erasedAtMs },
          timeoutMs,
        ).promise,
      { signal },
    )
  const flush = async (): Promise<void> => {
    const stored = await importUnused(host, definition, batch)
    const outcomes = await Promise.all(batch.map(async (line) => (stored.has(line) ? 'created' : send(line))))
    for (const [at, { line, path }] of batch.entries()) {
      const reason = outcomes[at] as ImportOutcome
      result[reason]++
      if ((reason === 'different' || reason === 'deleted') && result.refused.length < refusalsListed)
        result.refused.push({ line, path, reason })
    }
    ;[batch, bytes] = [[], 0]
  }
  for await (const line of reader.lines()) {
    signal.throwIfAborted()
    const parsed = lines.parse(line)
    if (parsed === undefined) continue
    bytes += parsed.body.length
    if (batch.push({ ...parsed, line: line.number }) < atOnce.entities && bytes < atOnce.bytes) continue
    await flush()
    progress?.(Math.floor(checkShare * reader.bytes + (1 - checkShare) * line.end), reader.bytes)
  }
  await flush()
  return result
}

function timersUndecided(line: number): Fault {
  return new Fault(
    'import-refused',
    `Cannot import line ${line}: it has timers, which may have fired since the export`,
    {
      hint: 'Pass --timers to start them, also those that are overdue, or --no-timers to import only the states.',
      details: { line },
    },
  )
}
