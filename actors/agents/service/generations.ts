// Starts, follows, approves and rejects the requests of one project on behalf of a caller.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { authorizeProject } from 'troupe/identity'
import { parsePipeline, projectEnvironment } from 'troupe/pipelines'
import { requireModel } from '../config.ts'
import { namePattern } from '../data/draft.ts'
import { describeScope, withNameForms } from '../data/scope.ts'
import { history } from '../generation/history.ts'
import { generationRecord } from '../generation/record.ts'
import { roles } from '../generation/roles.ts'
import { generationWorkflow } from '../generation/workflow.ts'
import {
  asSeries,
  checkSources,
  checkTimeZone,
  imageUrl,
  invalidInput,
  sourceEndpoint,
  storeSource,
  targetEndpoint,
  withFileColumn,
  withoutTarget,
} from './input.ts'
import { differenceOf, readsOf, savedBase, withHiddenColumns } from './revision.ts'
import { queryTables, askCatalog, PipelineClient } from '../../pipelines/authoring.ts'
import type { AppCommandContext } from 'troupe'
import type { Endpoint, Environment, Saved } from 'troupe/pipelines'
import type { AgentsConfig } from '../config.ts'
import type { Change, Generation } from '../generation/record.ts'
import type { FileContent } from './input.ts'

const retried = { retry: true } as const

/** Characters in a request for a pipeline. */
const pipelineRequestLengthMax = 4_000
/** Files and connections in one request for a pipeline. */
const sourcesMax = 20

export type Context = AppCommandContext<AgentsConfig>
export type GenerationView = Generation & { readonly yaml: string; readonly difference?: string }

export interface StartInput {
  readonly request: string
  readonly source?: string | undefined
  readonly file?: FileContent | undefined
  readonly name?: string | undefined
  readonly target?: string | undefined
  readonly table?: string | undefined
  readonly image?: FileContent | undefined
  readonly with?: readonly string[]
  readonly sources?: readonly Endpoint[] | undefined
  readonly full?: boolean | undefined
  readonly strict?: boolean | undefined
  readonly explore?: boolean | undefined
  readonly timeZone?: string | undefined
  readonly revise?: string | undefined
  readonly repair?: number | undefined
  readonly draft?: string | undefined
}

/** Every command needs the editor role, because requests and results show the project's data. */
export async function openProject(context: Context, project: string, action: string): Promise<Generations> {
  await authorizeProject(context.node, context.caller, { action, role: 'pipeline-editor', project })
  const projects = (await context.app.call('pipeline project list', {})) as { name: string }[]
  if (!projects.some(({ name }) => name === project))
    throw new Fault('project-unknown', `There is no project "${project}"`, {
      hint: 'Create it with "pipeline project create".',
    })
  return new Generations(context, project)
}

export class Generations {
  readonly environment: Environment
  readonly #context: Context
  readonly #project: string

  constructor(context: Context, project: string) {
    this.#context = context
    this.#project = project
    this.environment = projectEnvironment(context.node, project)
  }

  upload(file: FileContent): Promise<string> {
    const { app, caller } = this.#context
    const content = { name: file.name, base64: Buffer.from(file.bytes).toString('base64') }
    return storeSource(file, this.environment, (path) =>
      app.call('pipeline upload', { project: this.#project, path, file: content }, { caller }),
    )
  }

  async start(input: StartInput): Promise<string> {
    const { app, node, signal } = this.#context
    const { environment } = this
    const { request, name } = input
    const model = requireModel(app.config)
    if (request.trim() === '' || request.length > pipelineRequestLengthMax)
      throw invalidInput(`the request must have 1 to ${pipelineRequestLengthMax} characters`)
    if (name !== undefined && !namePattern.test(name))
      throw invalidInput('the name must be a letter and up to 47 ASCII letters, digits, _ or -')
    const project = this.#project
    const timeZone = checkTimeZone(input.timeZone ?? 'UTC')
    const image = input.image && imageUrl(input.image)
    const { isNamed = name !== undefined, ...earlier } = await this.#revised(input)
    const chosen = await this.#sources(input, earlier.base !== undefined)
    const base = earlier.base && (await withHiddenColumns(earlier.base, chosen))
    const added = chosen.map(asSeries)
    const sources = [...(earlier.sources ?? []), ...added.map(withFileColumn)]
    const isFull = base !== undefined || (input.full ?? true)
    const explores = input.explore ?? earlier.explores ?? app.config.explore
    const isDefinition = isFull || explores || sources.length > 1 || input.sources !== undefined
    const revised = base && (await parsePipeline(base.text))
    const scope = {
      project,
      source: sources[0] ?? {},
      isReport: true,
      sharesNoValues: !explores,
      ...(isDefinition && { sources, explores, reads: revised && readsOf(revised) }),
    }
    const found = await withNameForms(await describeScope(scope, { environment, signal }), {
      environment,
      signal,
    })
    const tables = isFull && !base && found.length > 1 ? withoutTarget(found, input) : found
    if (!base && tables.every(({ columns }) => columns.length === 0))
      throw invalidInput('the source has no tables')
    // Reports a missing query engine before any model call is paid for.
    await queryTables([], 'SELECT 1', { environment, signal, limit: 0 })
    const target = targetEndpoint(input, tables, environment)
    const savedName = isDefinition && isNamed ? (revised?.name ?? name) : undefined
    const saved =
      savedName === undefined ? undefined : await new PipelineClient(node, project, savedName).find()
    // A deployed pipeline keeps its days.
    const existing = revised ?? saved?.pipeline
    const sqlTimeZone = !existing && input.timeZone ? timeZone : existing?.timeZone
    const takenNames = await askCatalog(node, (ref) => ref.ask('pipelines', project))
    const { mode, rounds, spendUsd, outputTokens, adversarialCases: caseCount } = app.config
    const id = `g${randomBytes(5).toString('hex')}`
    await this.#change(id, {
      from: ['new'],
      set: {
        status: 'running',
        request,
        tables,
        isNamed,
        base,
        sources,
        explores,
      },
    })
    await node.entity(generationWorkflow, this.#key(id)).ask(
      'start',
      {
        ...scope,
        ...(isDefinition && {
          isFull,
          timeZone,
          takenNames,
          base,
          checkpoints: saved?.checkpoints,
          deployed: saved?.pipeline,
          sqlTimeZone,
        }),
        request,
        tables,
        name,
        target,
        image,
        model,
        mode,
        rounds,
        spendUsd,
        outputTokens,
        caseCount,
      },
      retried,
    )
    await node.entity(history, project).ask('add', id, retried)
    return id
  }

  async #sources(
    { file, source, with: more = [], sources }: StartInput,
    isRevision: boolean,
  ): Promise<Endpoint[]> {
    const detailed = checkSources(sources)
    const hasNone = !file && !source && more.length + detailed.length === 0 && !isRevision
    if (hasNone || (file && source))
      throw invalidInput('it needs exactly one source, or several under "with"')
    const names = new Set(source ? [source, ...more] : more)
    if (names.size + new Set(detailed.map(({ path, connection }) => path ?? connection)).size > sourcesMax)
      throw invalidInput(`it can have at most ${sourcesMax} sources`)
    // The first of two equal places counts, and only these can hide columns.
    return [
      ...detailed,
      ...(file ? [{ path: await this.upload(file) }] : []),
      ...Array.from(names, sourceEndpoint),
    ]
  }

  /** What a revision takes over from its draft or pipeline. Empty for a new pipeline. */
  async #revised({
    revise,
    repair,
    draft,
    name,
  }: StartInput): Promise<Pick<Generation, 'base' | 'sources' | 'isNamed' | 'explores'>> {
    if ([revise, draft, name].filter((given) => given !== undefined).length > 1)
      throw invalidInput('it takes only one of "name", "revise" and "draft"')
    if (revise !== undefined)
      return { base: await savedBase(this.#context, this.#project, revise, repair), isNamed: true }
    if (repair !== undefined) throw invalidInput('"repair" needs the name of the pipeline in "revise"')
    if (draft === undefined) return {}
    const record = await this.get(draft)
    if (record.status !== 'ready')
      throw invalidInput(`the request "${draft}" is ${record.status}, and has no draft to revise`)
    return { ...record, base: { text: record.yaml, version: record.base?.version } }
  }

  async get(id: string): Promise<GenerationView> {
    const record = await this.#context.node
      .entity(generationRecord, this.#key(id))
      .ask('get', undefined, retried)
    if (record.status === 'new')
      throw new Fault('generation-unknown', `There is no request "${id}" in the project "${this.#project}"`, {
        hint: 'Use the same --data or --url as for "pipeline generate". Without either, requests are not kept.',
      })
    const { stringify } = await import('yaml')
    const { base, text, pipeline } = record
    const yaml = text ?? (pipeline ? stringify(pipeline) : '')
    return { ...record, yaml, ...(base && pipeline && { difference: await differenceOf(base.text, yaml) }) }
  }

  async list(): Promise<Pick<Generation, 'id' | 'request' | 'status' | 'spentUsd'>[]> {
    const ids = await this.#context.node.entity(history, this.#project).ask('recent', undefined, retried)
    const records = await Promise.all(ids.map((id) => this.get(id)))
    return records.map(({ id, request, status, spentUsd }) => ({ id, request, status, spentUsd }))
  }

  /** Yields the record until the agents have finished. */
  async *follow(id: string): AsyncGenerator<GenerationView> {
    for (;;) {
      const record = await this.get(id)
      yield record
      if (record.status !== 'running') return
      await sleep(300, undefined, { signal: this.#context.signal })
    }
  }

  /** Saves the pipeline without running it. After an interruption, approving again finishes the job. */
  async approve(id: string, name?: string, title?: string): Promise<{ name: string; version: number }> {
    const { app, node, caller } = this.#context
    const { pipeline, request, isNamed, yaml, base, status, saved: previous } = await this.get(id)
    if (previous) return previous
    const isRenamed = name !== undefined && name !== pipeline?.name
    // A copy would have no checkpoints, and would load into the same target again.
    if (isRenamed && base?.version !== undefined)
      throw invalidInput('a revision keeps the name of its pipeline')
    await this.#change(id, { from: ['ready'], set: { status: 'approving' } })
    // The draft has become ready since it was read above.
    if (status === 'running') return this.approve(id, name, title)
    const document = (await import('../data/yaml-document.ts')).editableDocument(yaml)
    if (isRenamed) document.set('name', name)
    // The default target is named after the pipeline. Another draft may have the same name, now or later.
    const target = ['tasks', 'load', 'write', 'path']
    for (const extension of isRenamed && !isNamed ? ['csv', 'duckdb'] : [])
      if (document.getIn(target) === `output/${pipeline?.name}.${extension}`)
        document.setIn(target, `output/${name}.${extension}`)
    if (title) document.set('title', title)
    const definition = isRenamed || title ? document.toString() : yaml
    // A revision must not undo an edit that was saved after it began.
    const baseVersion = base?.version
    // A name that the model chose must not replace an existing pipeline.
    const input = {
      project: this.#project,
      definition,
      message:
        base?.version === undefined
          ? `Generated by request ${id}`
          : `${request.slice(0, 200)} (request ${id})`,
      ...(isNamed || name ? { baseVersion } : { baseVersion: 0 }),
    }
    const result = (await app.call('pipeline save', input, { caller }).catch(async (error: unknown) => {
      await this.#change(id, { from: ['approving'], set: { status: 'ready' } })
      if (!Fault.is(error) || error.code !== 'version-conflict' || baseVersion !== undefined) throw error
      throw new Fault('pipeline-name-taken', `The pipeline "${pipeline?.name}" exists`, {
        hint: 'Approve with a name: another one, or the same one to add a version.',
      })
    })) as Saved
    const saved = { name: result.name, version: result.version }
    // The words of a revision do not describe its whole query.
    if (base === undefined)
      await node
        .entity(history, this.#project)
        .ask('learn', { id, request, sql: pipeline?.tasks['query']?.sql ?? '' }, retried)
    await this.#change(id, { from: ['approving', 'ready'], set: { status: 'approved', saved } })
    return saved
  }

  async reject(id: string): Promise<void> {
    const { node } = this.#context
    const { status } = await this.get(id)
    await this.#change(id, { from: ['running', 'ready'], set: { status: 'rejected' } })
    if (status !== 'running') return
    await node.entity(generationWorkflow, this.#key(id)).ask('cancel', 'rejected', retried)
    await Promise.all(
      Object.values(roles).map((role) => node.entity(role, this.#key(id)).ask('cancel', undefined, retried)),
    )
  }

  #key(id: string): string {
    return `${this.#project}:${id.slice(0, 32)}`
  }

  #change(id: string, change: Change): Promise<void> {
    return this.#context.node.entity(generationRecord, this.#key(id)).ask('change', change, retried)
  }
}
