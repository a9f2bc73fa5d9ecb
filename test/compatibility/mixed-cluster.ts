// Real nodes that can each be restarted with another release, on their own disks or on PostgreSQL.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { connect } from 'troupe/client'
import { freePort } from '../support/programs.ts'
import { adminToken, troupeArgs } from '../support/serve.ts'
import type { ChildProcess } from 'node:child_process'

/** A release is the folder of an earlier one, or `current`. */
export class MixedCluster {
  /** Starts nodes without a cluster. */
  isLone = false
  readonly #folder = mkdtempSync(join(tmpdir(), 'troupe-mixed-'))
  readonly #store: string | undefined
  readonly #nodes = new Map<string, { http: number; peer: number; child?: ChildProcess; isReady?: boolean }>()
  readonly #appFile: string
  #turn = 0

  constructor(store?: string, appFile: string = join(import.meta.dirname, 'upgrade-app.ts')) {
    this.#appFile = appFile
    this.#store = store
    writeFileSync(join(this.#folder, 'passphrase'), 'a passphrase for tests only', { mode: 0o600 })
  }

  /** Rejects with the node's output if it exits instead. */
  async start(name: string, release: string) {
    const isCurrent = release === 'current'
    const program = isCurrent ? troupeArgs : [join(release, 'dist/troupe.js')]
    // Inside a package, `troupe` is that package.
    const app = isCurrent ? this.#appFile : join(release, basename(this.#appFile))
    if (!isCurrent) cpSync(this.#appFile, app)
    const secrets = this.#store
      ? { TROUPE_CLUSTER_SECRET: 'a secret for tests only' }
      : { TROUPE_PASSPHRASE_FILE: 'passphrase' }
    const env = {
      ...process.env,
      ...secrets,
      TROUPE_ADMIN_TOKEN: adminToken,
      TROUPE_LOG: 'warn',
      ...(!isCurrent && { NODE_OPTIONS: '' }),
    }
    const options = { cwd: this.#folder, env }
    const run = (...args: string[]) =>
      String(execFileSync(process.execPath, [...program, 'cluster', ...args], options)).trim()
    const [first] = this.#nodes.keys()
    if (!this.#store && !this.isLone && !this.#nodes.has(name))
      run(...(first ? ['join', name, run('token', first)] : ['init', name]))
    const node = this.#nodes.get(name) ?? { http: await freePort(), peer: await freePort() }
    this.#nodes.set(name, node)
    const place = this.#store ? `--store ${this.#store} --data ${name}` : `--cluster ${name}`
    const mode = this.isLone ? `--data ${name}` : `${place} --listen 127.0.0.1:${node.peer}`
    const line = `serve --name ${name} ${mode} --threads 1 --http 127.0.0.1:${node.http} --app`
    const child = (node.child = spawn(process.execPath, [...program, ...line.split(' '), app], options))
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
    while (
      !(node.isReady = await fetch(`http://127.0.0.1:${node.http}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      ))
    ) {
      const hasExited = child.exitCode !== null
      await sleep(100)
      if (hasExited) throw new Error(output)
    }
  }

  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM') {
    const node = this.#nodes.get(name)!
    node.isReady = false
    if (node.child?.kill(signal)) await once(node.child, 'exit')
  }

  folderOf(name: string): string {
    return join(this.#folder, name)
  }

  url(name: string): string {
    return `http://127.0.0.1:${this.#nodes.get(name)!.http}`
  }

  connect(name: string) {
    return connect(this.url(name), { token: adminToken })
  }

  /** Posts to the named node, or to each ready one in turn. */
  async post(route: string, body: object, name?: string): Promise<any> {
    const ready = [...this.#nodes.values()].filter(({ isReady }) => isReady)
    const { http } = this.#nodes.get(name!) ?? ready[this.#turn++ % ready.length]!
    const headers = { authorization: `Bearer ${adminToken}`, 'content-type': 'application/json' }
    const response = await fetch(`http://127.0.0.1:${http}/api/v1/${route}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    })
    const answer = await response.json()
    if (!response.ok) throw Fault.from(answer.error)
    return answer
  }

  async [Symbol.asyncDispose]() {
    for (const name of this.#nodes.keys()) await this.stop(name, 'SIGKILL')
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
