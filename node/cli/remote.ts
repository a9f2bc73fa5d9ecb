// Runs console commands on a running service, for `troupe attach` and `--url`.
import { resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { consoleCommand } from '../console/console-commands.ts'
import { connect } from '../client/connect.ts'
import { runShell } from './shell.ts'
import { withOwnOptions } from './target-options.ts'
import { getJson } from '../service/endpoint.ts'
import type { CommandDescription } from '../commands/framework/description.ts'
import type { Invoker } from '../console/console-commands.ts'
import type { Completion } from '../console/parser/completion.ts'
import type { SessionOptions } from './target.ts'
import type { Endpoint } from '../service/endpoint.ts'

export async function runRemote(
  options: SessionOptions,
  endpoint: Endpoint,
  signal: AbortSignal,
): Promise<number> {
  const [described, { node: name }] = await Promise.all([
    getJson<CommandDescription[]>(endpoint, 'api/v1/commands'),
    getJson<{ node: string }>(endpoint, 'health'),
  ])
  using client = connect(endpoint.url, { token: endpoint.token })
  const withPaths = (command: string, input: object): object => {
    checkFinite(command, input)
    if (endpoint.sharesFiles !== true) return input
    const parameters = described.find((one) => one.name === command)?.parameters
    const paths = Object.entries(input).filter(
      ([key, value]) => parameters?.[key]?.kind === 'file' && typeof value === 'string' && value !== '-',
    )
    return { ...input, ...Object.fromEntries(paths.map(([key, path]) => [key, resolve(path as string)])) }
  }
  const invoker: Invoker = {
    call: (command, input, context) =>
      client.call(command, withPaths(command, input), { ...context, render: true }),
    stream: (command, input, context) =>
      client.stream(command, withPaths(command, input), { ...context, render: true }),
  }
  const complete = (line: string): Promise<Completion> =>
    client.call<{ word: string; candidates: string[] }>('complete', { line }).then(
      ({ word, candidates }) => ({ word, offers: candidates }),
      () => ({ word: '', offers: [] }),
    )
  const commands = described
    .filter(({ isHidden }) => isHidden !== true)
    .map((one) => consoleCommand(one, invoker, process.stdin))
  return await runShell(withOwnOptions(options, commands), { name, commands, complete }, signal)
}

/** JSON5 has numbers that the request's JSON would turn into null. */
function checkFinite(command: string, value: unknown): void {
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new Fault('argument-invalid', `Cannot run "${command}": ${value} cannot be sent to a service`, {
      hint: 'Pass a finite number, or null.',
    })
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
  for (const member of Object.values(value)) checkFinite(command, member)
}
