// A cluster of real processes that records which writes were acknowledged.
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { connectToJoinServer } from '../../../../node/cluster/trust/join/join-client.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../../node/platform/system/system-durable-disk.ts'
import { openGuard } from '../../../../node/cluster/trust/path-guard.ts'
import { foundCluster, joinCluster, makeToken } from '../../../../node/cluster/trust/trust-commands.ts'
import { NodeProcess } from './node-process.ts'
import { eventually } from '../../../support/readiness.ts'

export const dayMs = 86_400_000
const passphrase = 'a passphrase for tests only'
const program = join(import.meta.dirname, '../../../../troupe.ts')
const clock = new SystemClock()
export const trustOptions = {
  disk: new SystemDurableDisk(),
  guard: openGuard,
  clock,
  passphrase,
  scryptPower: 12,
}

export { eventually }

export class ProcessCluster implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'troupe-recovery-'))
  readonly nodes = new Map<string, NodeProcess>()
  acknowledged = new Map<string, number[]>()
  readonly #options: object
  #next = 1_000

  constructor(options: object = {}) {
    this.#options = { mirrors: 1, ...options }
    writeFileSync(this.at('passphrase'), passphrase, { mode: 0o600 })
  }

  at(path: string) {
    return join(this.folder, path)
  }

  addresses(name: string): string[] {
    return JSON.parse(readFileSync(this.at(`${name}/cluster/addresses.json`), 'utf8'))
  }

  hasAuthority(name: string) {
    return existsSync(this.at(`${name}/cluster/trust/authority.sealed`))
  }

  async cli(line: string) {
    const env = { ...process.env, NO_COLOR: '1', TROUPE_PASSPHRASE_FILE: this.at('passphrase') }
    const args = ['--conditions=troupe-source', program, ...line.split(' ')]
    return (await promisify(execFile)(process.execPath, args, { cwd: this.folder, env })).stdout
  }

  /** Backdates the authority, so that tests can issue certificates that expired long ago. */
  async init(name: string) {
    const past = Object.assign(new SystemClock(), { wall: () => Date.now() - 1_000 * dayMs })
    await foundCluster(this.at(`${name}/cluster/trust`), { ...trustOptions, clock: past })
  }

  async add(name: string, issuer: string, kind: 'trusted' | 'proxy' = 'trusted') {
    const addresses = this.addresses(issuer)
    const token = await makeToken(this.at(`${issuer}/cluster/trust`), { ...trustOptions, addresses, kind })
    await joinCluster(this.at(`${name}/cluster/trust`), token, {
      ...trustOptions,
      call: (read) => connectToJoinServer(read, clock),
    })
    await this.start(name, addresses)
  }

  /** Starts a process without waiting until it has joined. */
  launch(name: string, seeds: string[] = []) {
    const cluster = { folder: this.at(`${name}/cluster`), passphrase, seeds, ...this.#options }
    const node = new NodeProcess({ name, journal: this.at(`${name}/journal`), cluster })
    this.nodes.set(name, node)
    return node
  }

  async start(name: string, seeds?: string[]) {
    await this.launch(name, seeds).call('start')
  }

  async startAll(...names: string[]) {
    await Promise.all(names.map((name) => this.start(name)))
  }

  /** Forms a cluster of a, b and c, with a root on each and some entities. */
  async form() {
    await this.init('a')
    await this.start('a')
    await Promise.all([this.add('b', 'a'), this.add('c', 'a')])
    await this.expectStatus('a', { voters: 3, isMirrored: true })
    await eventually(() => expect(this.hasAuthority('b') && this.hasAuthority('c')).toBe(true))
    for (const [name, node] of this.nodes)
      this.acknowledged.set(await eventually(() => node.call('spawn', `root-${name}`)), [])
    for (let key = 0; key < 12; key++) this.acknowledged.set(`entity/e${key}`, [])
    await this.write('a')
  }

  async expectStatus(name: string, status: object) {
    await eventually(async () => expect(await this.nodes.get(name)!.call('status')).toMatchObject(status))
  }

  /** Adds a number to every actor. A retry uses a new number, since the outcome of a failure is unknown. */
  async write(via: string) {
    const add = async (path: string, numbers: number[]) => {
      const number = this.#next++
      await this.nodes.get(via)!.call('ask', path, 'add', number)
      numbers.push(number)
    }
    await Promise.all([...this.acknowledged].map(([path, numbers]) => eventually(() => add(path, numbers))))
  }

  /** The first reply of each actor must have every acknowledged number once, and each must accept another. */
  async expectNoLoss(via: string) {
    for (const [path, numbers] of this.acknowledged) {
      const stored: number[] = await eventually(() => this.nodes.get(via)!.call('ask', path, 'numbers'))
      expect({ path, numbers: stored.filter((number) => numbers.includes(number)) }).toEqual({
        path,
        numbers,
      })
    }
    await this.write(via)
  }

  async kill(...names: string[]) {
    await Promise.all(names.map((name) => this.nodes.get(name)!.kill()))
  }

  /** Kills nodes and deletes their folders. */
  async destroy(...names: string[]) {
    await this.kill(...names)
    for (const name of names) rmSync(this.at(name), { recursive: true })
  }

  async [Symbol.asyncDispose]() {
    await this.kill(...this.nodes.keys())
    rmSync(this.folder, { recursive: true })
  }
}
