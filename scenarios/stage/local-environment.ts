// Runs a scenario on a cluster of local processes. The script's node runs in this process.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { RealAppTest } from '../chaos/app/real-app-test.ts'
import { runningService } from '../../node/service/service-file.ts'
import { startLocalNodes } from '../../node/cluster/local/local-nodes.ts'
import { startNode } from '../../node/start-node.ts'
import { StoreNodes } from './store-nodes.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { unlessAborted } from '../../runtime/time/timeout.ts'
import type { DisposableTempDir } from 'node:fs'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { LocalNodes } from '../../node/cluster/local/local-nodes.ts'
import type { Node } from '../../node/node.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import type { Environment, EnvironmentOptions, ServiceAddress } from './environment.ts'

export class LocalEnvironment implements Environment {
  readonly node: Node
  readonly clock: Clock = new SystemClock()
  readonly #folder: DisposableTempDir
  readonly #options: EnvironmentOptions
  readonly #nodes: LocalNodes | StoreNodes | undefined
  readonly #test: RealAppTest | undefined

  private constructor(
    node: Node,
    folder: DisposableTempDir,
    options: EnvironmentOptions,
    nodes: LocalNodes | StoreNodes | undefined,
    test: RealAppTest | undefined,
  ) {
    this.node = node
    this.#folder = folder
    this.#options = options
    this.#nodes = nodes
    this.#test = test
  }

  static async open(given: EnvironmentOptions): Promise<LocalEnvironment> {
    const clock = new SystemClock()
    const folder = await mkdtempDisposable(join(tmpdir(), 'troupe-scenario-'))
    let nodes: LocalNodes | StoreNodes | undefined
    let test: RealAppTest | undefined
    try {
      test = given.test && (await RealAppTest.open(given.test, folder.path))
      const options = test === undefined ? given : { ...given, load: [test.module, ...given.load] }
      if (options.store !== undefined) {
        const started = new StoreNodes({
          url: options.store,
          folder: folder.path,
          clock,
          kinds: options.kinds,
          words: nodeWords(options),
        })
        nodes = started
        await started.startAll(Array.from({ length: options.count }, (_, index) => `n${index + 1}`))
      } else if (options.count > 0) nodes = await openNodes(options, folder.path, clock)
      const node = await startNode({
        log: false,
        ...ownOptions(options, folder.path),
        ...(await entry(nodes)),
      })
      return new LocalEnvironment(node, folder, options, nodes, test)
    } catch (fault) {
      test?.[Symbol.dispose]()
      await close(nodes, folder)
      throw fault
    }
  }

  get names(): readonly string[] {
    return this.#nodes?.nodes.map(({ name }) => name) ?? []
  }

  through<T>(work: Promise<T>): Promise<T> {
    return unlessAborted(this.#options.signal, work)
  }

  service(name: string): Promise<ServiceAddress | undefined> {
    return runningService(`${this.#folder.path}/${name}`)
  }

  testApp(disrupt: () => Promise<unknown>): Promise<string[]> | undefined {
    const { node } = this
    return this.#test?.run({ nodes: [...this.names, node.name], node, seed: this.#options.seed, disrupt })
  }

  async kill(name: string): Promise<void> {
    await this.#nodes?.kill(name)
  }

  async stop(name: string): Promise<void> {
    await this.#nodes?.end(name)
  }

  async start(name: string): Promise<void> {
    await this.#nodes?.start(name)
  }

  freeze(name: string): void {
    this.#send(name, 'SIGSTOP')
  }

  thaw(name: string): void {
    this.#send(name, 'SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (process.platform !== 'win32') for (const name of this.names) this.#send(name, 'SIGCONT')
    this.#test?.[Symbol.dispose]()
    await this.node.stop()
    await close(this.#nodes, this.#folder)
  }

  #send(name: string, signal: NodeJS.Signals): void {
    if (process.platform === 'win32')
      throw new Fault(
        'scenario-invalid',
        `Cannot freeze or thaw "${name}": Windows has no signal that pauses a process`,
        {
          hint: 'Run this scenario in the simulator, or under WSL.',
        },
      )
    const pid = this.#nodes?.nodes.find((node) => node.name === name)?.pid
    if (pid !== undefined) process.kill(pid, signal)
  }
}

function ownOptions(
  { threads, load, config = {}, isDurable, store }: EnvironmentOptions,
  folder: string,
): NodeOptions {
  return {
    name: 'stage',
    threads,
    load,
    config,
    strict: true,
    ...(isDurable && store === undefined ? { journal: `${folder}/stage` } : {}),
  }
}

function nodeWords(options: EnvironmentOptions): string[] {
  const { threads, load } = options
  const words = [...load.flatMap((file) => ['--load', file]), '--threads', String(threads)]
  for (const [app, config] of Object.entries(options.config ?? {}))
    words.push('--set', `${app}=${JSON.stringify(config)}`)
  return words
}

async function openNodes(options: EnvironmentOptions, folder: string, clock: Clock): Promise<LocalNodes> {
  const { count, kinds, isDurable, serves = false, signal } = options
  const words = nodeWords(options)
  return await startLocalNodes(count, {
    clock,
    signal,
    kinds,
    serves,
    words(name) {
      if (serves) return [...words, '--data', `${folder}/${name}`, '--http', '127.0.0.1:0']
      return isDurable ? [...words, '--journal', `${folder}/${name}`] : words
    },
  })
}

/** The options that the script's node needs to join the cluster. */
async function entry(
  nodes: LocalNodes | StoreNodes | undefined,
): Promise<Pick<NodeOptions, 'cluster' | 'store'>> {
  if (nodes instanceof StoreNodes) return { store: nodes.store }
  if (nodes === undefined) return {}
  const { folder, passphraseFile, seeds } = await nodes.admit('stage')
  return { cluster: { folder, passphraseFile, seeds } }
}

async function close(nodes: LocalNodes | StoreNodes | undefined, folder: DisposableTempDir): Promise<void> {
  await nodes?.stop()
  await folder[Symbol.asyncDispose]()
}
