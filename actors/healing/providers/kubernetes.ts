// Manages the pods of a StatefulSet. A node is named after its pod, and a release is a container image.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import * as v from 'valibot'
import { object } from '../../shared/schemas.ts'
import { parseSetting, settingInvalid, text, url } from '../../shared/settings.ts'
import { KubernetesApi } from './kubernetes-api.ts'
import type { ManagedNode, NodeProvider, RestartRequest } from './provider.ts'

/** How long a change of a StatefulSet is retried after conflicts, or waits for its controller or a disruption budget. */
const kubernetesChangeMsMax = 60_000
const retryDelayMs = 250
const additionsAnnotation = 'troupe-added-nodes'
const additionsKept = 20

interface PodSpec {
  readonly containers: readonly { readonly name: string; readonly image: string }[]
}

interface Pod {
  readonly metadata: { name: string; uid: string; deletionTimestamp?: string }
  readonly spec: PodSpec
  readonly status: { phase: string; conditions?: readonly { type: string; status: string }[] }
}

interface Selector {
  readonly matchLabels?: Record<string, string>
  readonly matchExpressions?: readonly { key: string; operator: string; values?: readonly string[] }[]
}

interface StatefulSet {
  readonly metadata: { resourceVersion: string; generation: number; annotations?: Record<string, string> }
  readonly spec: {
    readonly replicas: number
    readonly selector: Selector
    readonly updateStrategy: { type: string }
    readonly template: { spec: PodSpec }
  }
  readonly status: { observedGeneration?: number }
}

interface Patch {
  readonly metadata?: object
  readonly spec?: object
}

const settingsSchema = object({
  type: v.optional(text),
  namespace: text,
  statefulSet: text,
  container: v.optional(text, 'troupe'),
  url: v.optional(url()),
  credentials: v.optional(text, '/var/run/secrets/kubernetes.io/serviceaccount'),
})

export class KubernetesProvider implements NodeProvider {
  readonly #api: KubernetesApi
  readonly #name: string
  readonly #container: string
  readonly #setPath: string
  readonly #podsPath: string

  /** @throws {Fault} `setting-invalid` */
  constructor(options: unknown) {
    const settings = parseSetting('provider', settingsSchema, options)
    const namespace = encodeURIComponent(settings.namespace)
    this.#name = settings.statefulSet
    this.#container = settings.container
    this.#setPath = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${encodeURIComponent(this.#name)}`
    this.#podsPath = `/api/v1/namespaces/${namespace}/pods`
    this.#api = new KubernetesApi(apiUrl(settings.url), settings.credentials)
  }

  async list(): Promise<ManagedNode[]> {
    const set = await this.#read()
    const pods = await this.#pods(set)
    return this.#names(set).map((name) => {
      const pod = pods.get(name)
      return {
        name,
        release: this.#image(pod ?? set.spec.template),
        isRunning: pod?.status.phase === 'Running',
        // The controller creates a pod that is missing or has ended.
        isStarting: !['Running', 'Unknown'].includes(pod?.status.phase ?? ''),
        instance: pod?.metadata.uid,
        isReady:
          pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true,
      }
    })
  }

  /** The request's ID is stored with its pod's name first, so that a repeated request scales to the same count. */
  async add(
    { id, release }: { id: string; release?: string | undefined },
    signal: AbortSignal,
  ): Promise<string> {
    const updated = await this.#update(signal, (set) => {
      const { replicas, template } = set.spec
      const additions = additionsOf(set)
      if (additions.has(id)) return undefined
      if (release !== undefined && release !== this.#image(template))
        throw unsupported(
          `New pods run ${this.#image(template)}, not ${release}`,
          'Use "healing upgrade" to change the image.',
        )
      additions.set(id, `${this.#name}-${replicas}`)
      const annotations = { [additionsAnnotation]: JSON.stringify([...additions].slice(-additionsKept)) }
      return { metadata: { annotations } }
    })
    const name = additionsOf(updated).get(id) as string
    const replicas = Number(name.slice(this.#name.length + 1)) + 1
    await this.#scale(signal, ({ spec }) => (spec.replicas < replicas ? replicas : undefined))
    return name
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#scale(signal, (set) => {
      const names = this.#names(set)
      if (!names.includes(name)) return undefined
      if (name === names.at(-1)) return names.length - 1
      throw unsupported(
        `Cannot remove ${name}: a StatefulSet removes its last pod`,
        `Remove ${names.at(-1)}.`,
      )
    })
  }

  /** Evicts the pod, which the controller creates again from the template. */
  async restart(name: string, request: RestartRequest, signal: AbortSignal): Promise<void> {
    const { release } = request
    const set = await this.#read()
    if (!this.#names(set).includes(name))
      throw unsupported(
        `Cannot restart ${name}: it is not a pod of ${this.#name}`,
        'Name a pod of the StatefulSet.',
      )
    if (release === undefined) return this.#evict(set, name, request, signal)
    try {
      await this.#awaitController(await this.#setImage(release, signal), signal)
      await this.#evict(set, name, request, signal)
    } catch (error) {
      // A rollback skips pods that still have the old image, so it would leave the new one in the template.
      await this.#setImage(this.#image(set.spec.template))
      throw error
    }
  }

  #setImage(image: string, signal?: AbortSignal): Promise<StatefulSet> {
    return this.#update(signal, ({ spec }) => {
      if (image === this.#image(spec.template)) return undefined
      if (!/^\w[\w.:/@-]*$/.test(image))
        throw unsupported(`"${image}" is not an image`, 'Use REPOSITORY:TAG.')
      if (spec.updateStrategy.type !== 'OnDelete')
        throw unsupported(
          'Cannot upgrade one pod: Kubernetes would replace them all',
          'Set updateStrategy.type to OnDelete.',
        )
      return { spec: { template: { spec: { containers: [{ name: this.#container, image }] } } } }
    })
  }

  /** A controller that has not seen the new template would create the pod from the old one. */
  async #awaitController({ metadata }: StatefulSet, signal: AbortSignal): Promise<void> {
    const deadlineMs = performance.now() + kubernetesChangeMsMax
    while (((await this.#read()).status.observedGeneration ?? 0) < metadata.generation) {
      if (performance.now() > deadlineMs) {
        throw new Fault(
          'kubernetes-unavailable',
          `The controller has not processed the change of ${this.#name}`,
          {
            hint: 'Check kube-controller-manager.',
          },
        )
      }
      await sleep(retryDelayMs, undefined, { signal })
    }
  }

  /** Waits while a disruption budget forbids the eviction. */
  async #evict(set: StatefulSet, name: string, request: RestartRequest, signal: AbortSignal): Promise<void> {
    const pod = (await this.#pods(set)).get(name)
    if (pod === undefined) return
    const { uid } = pod.metadata
    const { release, instance = uid } = request
    if (uid !== instance || this.#image(pod) === release) return
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
      deleteOptions: { preconditions: { uid } },
    }
    const deadlineMs = performance.now() + kubernetesChangeMsMax
    for (;;) {
      try {
        return void (await this.#api.request('POST', `${this.#podsPath}/${name}/eviction`, eviction))
      } catch (error) {
        if (!Fault.is(error)) throw error
        if ((await this.#pods(set)).get(name)?.metadata.uid !== uid) return
        const mayPass = ['kubernetes-busy', 'kubernetes-conflict'].includes(error.code)
        if (!mayPass || signal.aborted || performance.now() > deadlineMs) throw error
      }
      await sleep(4 * retryDelayMs)
    }
  }

  async #scale(signal: AbortSignal, decide: (set: StatefulSet) => number | undefined): Promise<void> {
    const patchOf = (set: StatefulSet): Patch | undefined => {
      const replicas = decide(set)
      return replicas === undefined ? undefined : { spec: { replicas } }
    }
    await this.#update(signal, patchOf, '/scale')
  }

  /** Reads, decides and writes, and starts again if another client wrote in between. */
  async #update(
    signal: AbortSignal | undefined,
    decide: (set: StatefulSet) => Patch | undefined,
    subresource = '',
  ): Promise<StatefulSet> {
    const deadlineMs = performance.now() + kubernetesChangeMsMax
    for (;;) {
      const set = await this.#read()
      const patch = decide(set)
      if (patch === undefined) return set
      signal?.throwIfAborted()
      const metadata = { ...patch.metadata, resourceVersion: set.metadata.resourceVersion }
      try {
        return await this.#api.request('PATCH', this.#setPath + subresource, { ...patch, metadata })
      } catch (error) {
        if (!Fault.is(error) || error.code !== 'kubernetes-conflict' || performance.now() > deadlineMs)
          throw error
      }
      await sleep(retryDelayMs, undefined, { signal })
    }
  }

  #read(): Promise<StatefulSet> {
    return this.#api.request('GET', this.#setPath)
  }

  /** Leaves out pods that are terminating. */
  async #pods({ spec }: StatefulSet): Promise<Map<string, Pod>> {
    const path = `${this.#podsPath}?labelSelector=${encodeURIComponent(selectorText(spec.selector))}`
    const { items } = await this.#api.request<{ items: Pod[] }>('GET', path)
    const current = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    return new Map(current.map((pod) => [pod.metadata.name, pod]))
  }

  #names({ spec }: StatefulSet): string[] {
    return Array.from({ length: spec.replicas }, (_, ordinal) => `${this.#name}-${ordinal}`)
  }

  #image({ spec }: { spec: PodSpec }): string {
    const container = spec.containers.find(({ name }) => name === this.#container)
    if (container !== undefined) return container.image
    throw unsupported(
      `${this.#name} has no container "${this.#container}"`,
      'Set healing.provider.container.',
    )
  }
}

function apiUrl(given: string | undefined): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = process.env
  if (given === undefined && host !== undefined)
    return `https://${host.includes(':') ? `[${host}]` : host}:${port}`
  if (given?.startsWith('https://') === true) return given
  throw settingInvalid(
    'provider.url',
    'it must be the https:// URL of the API server, unless this node runs in a pod',
  )
}

function selectorText({ matchLabels = {}, matchExpressions = [] }: Selector): string {
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === 'Exists') return key
    return operator === 'DoesNotExist' ? `!${key}` : `${key} ${operator.toLowerCase()} (${values.join(',')})`
  })
  return [...Object.entries(matchLabels).map((label) => label.join('=')), ...expressions].join(',')
}

/** Node names by request ID. */
function additionsOf({ metadata }: StatefulSet): Map<string, string> {
  return new Map(JSON.parse(metadata.annotations?.[additionsAnnotation] ?? '[]') as [string, string][])
}

function unsupported(message: string, hint: string): Fault {
  return new Fault('kubernetes-change-invalid', message, { hint })
}
