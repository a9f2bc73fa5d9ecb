// Turns a model's answer into a definition. The answer can never add a source or a target that the user has not chosen.
import { isDeepStrictEqual } from 'node:util'
import { isMap, isSeq, stringify } from 'yaml'
import { assemble, lastTask, namePattern, tablesOf } from '../data/draft.ts'
import { editableDocument } from '../data/yaml-document.ts'
import { codeOf, hasCompleteCode, objectOf } from './answers.ts'
import { truncatedError } from './drafts.ts'
import { singleFileNotes, withAnswers } from './source-notes.ts'
import { isRecord } from '../../pipelines/authoring.ts'
import type { Document } from 'yaml'
import type { Endpoint, Pipeline, TaskSpec } from 'troupe/pipelines'
import type { Draft } from '../data/draft.ts'
import type { GenerationRequest } from './record.ts'
import type { Answer } from './team.ts'

export interface Proposed {
  readonly kind: 'proposed'
  /** Not validated yet. */
  readonly pipeline: Pipeline
  readonly text: string
  /** Set for a new pipeline. */
  readonly draft?: Draft
  readonly notes: readonly string[]
}

/** The model can correct an `invalid` answer. Only the user can correct an `impossible` request. */
export type Proposal = Proposed | { readonly kind: 'invalid' | 'impossible'; readonly error: string }

type Fields = Readonly<Record<string, unknown>>

/** Options that say how rows are read or written. All other options say where, and belong to the user. */
const behaviourOption =
  /^(cursor(Key|LookBack|Inclusive)?|onEdit|onlyNew|fileColumn|rename|types|decimal|dateOrder|delimiter|encoding|header|skipRows|footerRows|mode|key|version|scope)$/
const revisableFields = new Set([
  'title',
  'timeZone',
  'description',
  'schedule',
  'params',
  'tasks',
  'retry',
  'timeoutMs',
  'parallelism',
])
const yamlOptions = { lineWidth: 0, aliasDuplicateObjects: false }

const invalid = (error: string): Proposal => ({ kind: 'invalid', error })
const keepsRows = ({ mode }: Fields): boolean => mode === 'append' || mode === 'upsert'
const fileCannotKeepRows: Proposal = {
  kind: 'impossible',
  error:
    'The request keeps earlier rows, but each run would replace the target file. Choose a database and a table as the target, or no target.',
}

export function proposalOf({ text, isTruncated }: Answer, input: GenerationRequest): Proposal {
  const object = objectOf(text)
  if (isTruncated && object === undefined && !hasCompleteCode(text)) return invalid(truncatedError)
  if (object === undefined && /"(sql|patch)"\s*:/.test(text)) return invalid('The reply is not valid JSON')
  const answer = object ?? { sql: text }
  const { impossible, notes: given } = answer
  if (typeof impossible === 'string' && impossible !== '')
    return { kind: 'impossible', error: `The model cannot do this: ${impossible}` }
  const proposal =
    input.base === undefined ? create(answer, input) : revise(answer['patch'], input.base.text, input)
  if (proposal.kind !== 'proposed') return proposal
  const notes = [given]
    .flat()
    .flatMap((note) => (typeof note === 'string' && note !== '' ? `The model notes: ${note}` : []))
  return { ...proposal, notes: [...proposal.notes, ...notes] }
}

function create(answer: Fields, input: GenerationRequest): Proposal {
  const { sql, name: suggested, title, javascript, python, check, redact } = answer
  const { mode, key, cursor, schedule } = input.isFull === true ? answer : ({} as Fields)
  if (typeof sql !== 'string') return invalid('The reply needs "sql"')
  const name = input.name ?? freeName(suggested, input)
  const code = [python, javascript].find(Boolean)
  const draft: Draft = {
    sql: codeOf(sql),
    transliterates: true,
    script: typeof code === 'string' ? { language: python ? 'python' : 'javascript', code } : undefined,
  }
  const used = [...tablesOf(draft.sql, input.tables).values()]
  const { tables, notes, open } = withAnswers(used, answer['answers'])
  if (open !== undefined) return { kind: 'impossible', error: open }
  if (Boolean(schedule) && input.isReport === true) notes.push(...singleFileNotes(tables))
  if (keepsRows({ mode }) && tables.some(({ read }) => read['series'] === true) && input.target === undefined)
    return invalid(
      'A series keeps all its files, and each run reads them all. Use the mode replace, without a cursor',
    )
  const tasks: Record<string, TaskSpec> = { ...assemble(draft, tables).tasks }
  if (cursor) {
    const { table, column, key: rowKey } = cursor as Fields
    const [task, source] =
      tablesOf(draft.sql, tables, draft.transliterates)
        .entries()
        .find(([, each]) => each.name === table) ?? []
    if (task === undefined || typeof column !== 'string')
      return invalid('"cursor" needs a "table" that the query reads, and a "column"')
    if (!keepsRows({ mode }))
      return invalid('A cursor reads only new rows, so it needs the mode append or upsert')
    // Without a key, all columns identify a row, so an edited row could be appended again.
    const cursorKey = rowKey ?? source?.primaryKey
    if (mode === 'append' && isDeepStrictEqual(cursorKey, [])) return invalid('"cursor" needs a "key"')
    tasks[task] = { read: { ...source?.read, cursor: column, ...(mode === 'append' && { cursorKey }) } }
  }
  if (check) tasks['check_rows'] = { inputs: [lastTask({ tasks })], check }
  if (redact)
    tasks['redact'] = { inputs: [lastTask({ tasks })], redact: redact === true ? { action: 'mask' } : redact }
  const target = input.target ?? defaultTarget(name, keepsRows({ mode }))
  if (keepsRows({ mode }) && target['table'] === undefined) return fileCannotKeepRows
  tasks['load'] = {
    inputs: [lastTask({ tasks })],
    write: { ...target, ...(Boolean(mode) && { mode }), ...(mode === 'upsert' && { key }) },
  }
  const pipeline = {
    name,
    ...(input.isReport === true && typeof title === 'string' && { title: title.slice(0, 200) }),
    description: input.request.slice(0, 500),
    ...(input.sqlTimeZone && { timeZone: input.sqlTimeZone }),
    ...(Boolean(schedule) && {
      schedule: isRecord(schedule) ? { timeZone: input.timeZone, ...schedule } : schedule,
    }),
    tasks,
  } as Pipeline
  return { kind: 'proposed', pipeline, text: stringify(pipeline, yamlOptions), draft, notes }
}

function freeName(suggested: unknown, { takenNames = [] }: GenerationRequest): string {
  const stem = typeof suggested === 'string' && namePattern.test(suggested) ? suggested : 'generated'
  let name = stem
  for (let number = 2; takenNames.includes(name); number++) name = `${stem.slice(0, 40)}-${number}`
  return name
}

/** A CSV file can only be replaced, so rows that accumulate go to a database. */
function defaultTarget(name: string, accumulates: boolean): Endpoint {
  return accumulates
    ? { path: `output/${name}.duckdb`, table: 'result' }
    : { path: `output/${name}.csv`, escapeFormulas: true }
}

/** The patch changes the YAML document in place, so everything that it does not name stays, including comments. */
function revise(patch: unknown, text: string, input: GenerationRequest): Proposal {
  if (!isRecord(patch)) return invalid('The reply needs "patch", an object')
  const document = editableDocument(text)
  const before = document.toJS() as Pipeline & Fields
  const fixed = Object.keys(patch).find(
    (field) => !revisableFields.has(field) && patch[field] !== before[field],
  )
  if (fixed !== undefined) return invalid(`The patch cannot change "${fixed}"`)
  mergePatch(document, [], before, patch)
  const after = document.toJS() as Pipeline
  if (!isRecord(after.tasks) || !Object.values(after.tasks).every(isRecord))
    return invalid('Every task must be an object')
  if (isDeepStrictEqual(before, after)) return invalid('The patch changes nothing')
  const problem = accessProblem(before, after, input)
  if (problem !== undefined) return invalid(problem)

  const notes: string[] = []
  for (const [name, { write }] of Object.entries(after.tasks)) {
    if (write === undefined || !keepsRows(write) || write['table'] !== undefined) continue
    const stem = /^output\/([\w-]+)\.csv$/.exec(String(write['path']))?.[1]
    if (stem === undefined || write.connection !== undefined) return fileCannotKeepRows
    mergePatch(document, ['tasks', name, 'write'], write, {
      ...defaultTarget(stem, true),
      escapeFormulas: null,
    })
    notes.push(`A CSV file cannot keep earlier rows, so output/${stem}.duckdb becomes the target`)
  }
  if (before.schedule === undefined && isRecord(after.schedule) && after.schedule.timeZone === undefined)
    document.setIn(['schedule', 'timeZone'], input.timeZone)
  return {
    kind: 'proposed',
    pipeline: document.toJS() as Pipeline,
    text: document.toString(yamlOptions),
    notes,
  }
}

/** A JSON merge patch (RFC 7396) of the map at `path`, whose content is `current`. */
function mergePatch(document: Document, path: readonly string[], current: Fields, patch: Fields): void {
  for (const [key, value] of Object.entries(patch)) {
    const [at, old] = [[...path, key], current[key]]
    if (isDeepStrictEqual(old, value)) continue
    if (value === null) document.deleteIn(at)
    else if (isRecord(value)) {
      const content = isRecord(old) ? old : {}
      if (!isMap(document.getIn(at))) document.setIn(at, document.createNode(content))
      mergePatch(document, at, content, value)
    } else if (Array.isArray(value) && Array.isArray(old)) replaceList(document, at, old, value)
    else document.setIn(at, value)
  }
}

/** Unchanged items keep their comments. */
function replaceList(
  document: Document,
  at: readonly string[],
  old: readonly unknown[],
  items: readonly unknown[],
): void {
  const list = document.getIn(at)
  if (!isSeq(list)) return document.setIn(at, items)
  list.items = items.map(
    (item) => list.items[old.findIndex((each) => isDeepStrictEqual(each, item))] ?? document.createNode(item),
  )
}

function placeOf(endpoint: Endpoint, { params = {} }: Pipeline): unknown {
  const place = Object.fromEntries(
    Object.entries(endpoint).filter(([option]) => !behaviourOption.test(option)),
  )
  // A parameter in a path is part of the place.
  return [
    place,
    Object.entries(params).filter(([name]) => JSON.stringify(place).includes(`\${params.${name}}`)),
  ]
}

function accessProblem(
  before: Pipeline,
  after: Pipeline,
  { tables, target }: GenerationRequest,
): string | undefined {
  const chosen = { read: tables.map(({ read }) => read), write: target ? [target] : [] }
  for (const use of ['read', 'write'] as const) {
    const allowed = [
      ...Object.values(before.tasks).flatMap((task) => (task[use] ? [task[use]] : [])),
      ...chosen[use],
    ]
    for (const [name, { [use]: endpoint, inputs }] of Object.entries(after.tasks)) {
      if (endpoint === undefined) continue
      const place = placeOf(endpoint, after)
      if (!allowed.some((other) => isDeepStrictEqual(placeOf(other, before), place)))
        return `The task "${name}" would ${use} a place that the user has not chosen`
      // The input of an HTTP source goes into its requests, already in a dry run.
      if (use === 'read' && !isDeepStrictEqual(inputs, before.tasks[name]?.inputs))
        return `The patch cannot change the inputs of the source "${name}"`
    }
  }
  return undefined
}
