// Runs all nodes on the loopback interface. Needs no privileges, but supports no network faults.
import { spawn } from 'node:child_process'
import { createServer } from 'node:net'
import { once } from 'node:events'
import { RunRecord } from './run-record.ts'
import type { AddressInfo } from 'node:net'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Testbed } from './testbed.ts'

export class Loopback implements Testbed {
  readonly record: RunRecord
  readonly #ports: readonly number[]

  private constructor(record: RunRecord, ports: readonly number[]) {
    this.record = record
    this.#ports = ports
  }

  static async open(count: number): Promise<Loopback> {
    await RunRecord.reap()
    return new Loopback(await RunRecord.begin(), await freePorts(count))
  }

  get count(): number {
    return this.#ports.length
  }

  address(): string {
    return '127.0.0.1'
  }

  port(host: number): number {
    return this.#ports[host - 1] ?? 0
  }

  run(
    _host: number,
    args: readonly string[],
    variables: Record<string, string> = {},
  ): ChildProcessWithoutNullStreams {
    const child = spawn(process.execPath, args, { env: { ...process.env, ...variables } })
    // The child exits with this process unless it is paused at that time.
    void this.record.noteProcess(child)
    return child
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.record.clear()
  }
}

/** Binds all ports at once so that they are distinct. */
async function freePorts(count: number): Promise<number[]> {
  await using bound = new AsyncDisposableStack()
  const servers = Array.from({ length: count }, () => bound.use(createServer().listen(0, '127.0.0.1')))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  return servers.map((server) => (server.address() as AddressInfo).port)
}
