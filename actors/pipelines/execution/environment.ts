// What a pipeline may use: files, connections, keys and storage. A server confines each of them to one project.
import { hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { isAbsolute, join, relative, resolve, sep } from 'node:path'
import { appSettings, Fault } from 'troupe'
import { clusterKey, vault } from 'troupe/identity'
import { namePattern } from '../definition/pipeline.ts'
import { prefixed, substitute } from '../definition/variables.ts'
import { folderStore, s3Store } from '../storage/artifact-store.ts'
import type { AppSettings, Node, Self, S3Options } from 'troupe'
import type { Endpoint, Params, Pipeline } from '../definition/pipeline.ts'
import type { ArtifactStore } from '../storage/artifact-store.ts'

export interface EventExport extends Endpoint {
  readonly events: 'run' | 'task' | 'audit'
}

export interface PipelinesConfig {
  /** A local command that only looks at the state must not resume an interrupted run. */
  readonly isInspecting?: boolean
  /** Has a subfolder for the files of each project. */
  readonly files?: string | undefined
  /** A folder, or `s3:NAME` for a connection of the system project. */
  readonly artifacts?: string | undefined
  readonly backup?: boolean | undefined
  readonly artifactRuns: number
  readonly alerts?: readonly unknown[] | undefined
  /** The inspector's address, for the links in alerts. */
  readonly url?: string | undefined
  readonly exports?: readonly EventExport[] | undefined
  /** Set only for a run without a server: the folders of the definition and of its state. */
  readonly localFolder?: string
  readonly stateFolder?: string
}

export interface Environment {
  /** Whether network connectors need a named connection. */
  readonly isConfined: boolean
  readonly variables: Params
  readonly temporaryFolder?: string
  resolvePath(path: string): string
  connection(name: string, declared: Pipeline['connections']): Promise<Endpoint>
  hashKey(): Promise<string | undefined>
  store(): Promise<ArtifactStore>
}

/** Holds the connections for artifacts and exports, which other projects must not read. */
export const systemProject = 'system'

export const connectionSecret = (project: string, name: string): string =>
  `pipelines/${project}/connections/${name}`
const hashKeySecret = (project: string): string => `pipelines/${project}/hash-key`

export function taskIdOf(pipelineId: string, task: string): string {
  return `troupe_${task.toLowerCase().replaceAll('-', '_').slice(0, 30)}_${hash('sha256', `${pipelineId}/${task}`).slice(0, 16)}`
}

export function groupIdOf(pipelineId: string): string {
  return `troupe_${hash('sha256', pipelineId).slice(0, 16)}`
}

/** Has the access of the current user. Relative paths start at `folder`. */
export function localEnvironment(
  folder: string = process.cwd(),
  dataDir: string = join(folder, '.troupe'),
): Environment {
  const variables = prefixed('env', process.env)
  const keyFile = join(dataDir, 'hash-key')
  return {
    isConfined: false,
    variables,
    resolvePath: (path) => resolve(folder, path),
    async connection(name, declared = {}) {
      if (Object.hasOwn(declared, name)) return substitute(declared[name], variables) as Endpoint
      throw connectionUnknown(name, 'Declare it under connections.')
    },
    hashKey: async () =>
      process.env['TROUPE_PII_KEY'] ?? (existsSync(keyFile) ? readFileSync(keyFile, 'utf8') : undefined),
    store: async () => folderStore(join(dataDir, 'artifacts')),
  }
}

export function actorEnvironment(self: Pick<Self, 'ref' | 'lookup'>, project: string): Environment {
  return environmentOf(appSettings<PipelinesConfig>(self, 'pipelines'), project, self)
}

/** The environment of a project on a node that runs the pipelines app. The caller checks the user's role. */
export function projectEnvironment(node: Node, project: string): Environment {
  return environmentOf(node.apps.get<PipelinesConfig>('pipelines'), project, node)
}

function environmentOf(
  { config, dataDir }: Pick<AppSettings<PipelinesConfig>, 'config' | 'dataDir'>,
  project: string,
  host: Node | Pick<Self, 'ref' | 'lookup'>,
): Environment {
  const secret = (name: string): Promise<string> => vault(host).get(name)
  const temporaryFolder = resolve(dataDir, 'tmp')
  if (config.localFolder !== undefined)
    return { ...localEnvironment(config.localFolder, config.stateFolder), temporaryFolder }
  const root = resolve(config.files ?? join(dataDir, 'files'), checkName('project', project))
  async function connection(owner: string, name: string): Promise<Endpoint> {
    try {
      return JSON.parse(await secret(connectionSecret(owner, name))) as Endpoint
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'secret-missing') throw error
      throw connectionUnknown(name, `Add it to the project "${owner}" with "connector save".`)
    }
  }
  return {
    isConfined: true,
    variables: {},
    temporaryFolder,
    resolvePath(path) {
      const inside = relative(root, resolve(root, path))
      if (inside !== '' && inside.split(sep)[0] !== '..' && !isAbsolute(inside)) return join(root, inside)
      throw new Fault('path-denied', `The path "${path}" is outside the folder of the project "${project}"`, {
        hint: 'Use a relative path, and add the file with "pipeline upload".',
      })
    },
    connection: (name) => connection(project, name),
    hashKey: () =>
      secret(hashKeySecret(project)).catch((error: unknown) => {
        if (!Fault.is(error) || error.code !== 'secret-missing') throw error
        return Buffer.from(clusterKey(host).original.derive(hashKeySecret(project))).toString('hex')
      }),
    async store() {
      const place = config.artifacts ?? join(dataDir, 'artifacts')
      if (!place.startsWith('s3:')) return folderStore(resolve(place))
      return s3Store((await connection(systemProject, place.slice(3))) as unknown as S3Options)
    },
  }
}

export function checkName(kind: string, name: string): string {
  if (namePattern.test(name)) return name
  throw new Fault('name-invalid', `"${name.slice(0, 100)}" is not a valid ${kind} name`, {
    hint: 'Start with a letter, and use up to 48 ASCII letters, digits, _ or -.',
  })
}

function connectionUnknown(name: string, hint: string): Fault {
  return new Fault('connection-unknown', `There is no connection "${name}"`, { hint })
}
