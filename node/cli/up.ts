// `troupe up`: starts a local cluster and a console node that joins it.
import { count, file, option, optionOr } from '../commands/framework/parameters.ts'
import { helpPage } from '../commands/framework/format/help-page.ts'
import { inputOf } from '../commands/framework/input.ts'
import { localCommands } from './local-commands.ts'
import { localNodesMax, startLocalNodes } from '../cluster/local/local-nodes.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { resolve } from 'node:path'
import type { Command } from '../commands/framework/define.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { LocalNodes, LocalNodesOptions } from '../cluster/local/local-nodes.ts'
import type { ProgramInput } from '../service/program.ts'
import type { SessionOptions } from './target.ts'
import type { Signature } from '../commands/framework/signature.ts'
import type { Style } from '../commands/framework/format/style.ts'
import type { Token } from '../console/parser/tokens.ts'

interface UpInput {
  readonly nodes: number
  readonly dir: string | undefined
}

export interface UpOptions extends UpInput {
  readonly isJson: boolean
}

export interface UpDeps {
  readonly clock: Clock
  /** Aborted on interrupt. */
  readonly signal: AbortSignal
  /** Reports progress. */
  tell(text: string): void
  /** Runs a console session with extra commands. */
  hold(options: SessionOptions, commands: readonly Command[]): Promise<number>
}

/** The name of the node that the console is on. */
export const consoleName = 'console'

export const upSignature: Signature<UpInput> = {
  name: 'troupe up',
  summary: 'Start a local cluster of processes n1, n2 and so on, with a console node.',
  details:
    'The nodes use keys from the folder and listen on loopback only. The console adds "local ls", "local kill NAME", "local stop NAME" ' +
    'and "local start NAME", and stops all nodes on exit. Options before "up", such as --load and --threads, apply to every node.',
  risk: 'high',
  role: 'admin',
  parameters: {
    nodes: optionOr(count('number of nodes', { min: 1, max: localNodesMax }), 3),
    dir: option(file('folder that keeps keys and cluster state between runs; default a temporary folder')),
  },
  examples: ['troupe up --nodes 3', 'troupe --load ./account.ts up --nodes 5 --dir ./trial'],
}

/** @returns a text if help was asked for @throws {Fault} those of `readArguments` and `inputOf` */
export async function readUp(words: readonly Token[], style: Style): Promise<UpOptions | string> {
  const { values, isJson, isHelp } = await readArguments(upSignature, words)
  if (isHelp) return helpPage(upSignature, style)
  // The parameters of the signature are those of UpInput.
  return { ...(inputOf(upSignature, values) as unknown as UpInput), isJson }
}

/**
 * Starts the nodes, runs the console, then stops the nodes.
 * @throws {Fault} those of `startLocalNodes`, and of the console
 */
export async function runUp(
  order: UpOptions,
  { input, isJson }: SessionOptions,
  deps: UpDeps,
): Promise<number> {
  const nodes = await startUnlessAborted(order, input, deps)
  if (nodes === undefined) return 130
  try {
    const options = { input: await consoleInput(nodes, input), isJson: isJson || order.isJson, words: [] }
    return await deps.hold(options, localCommands(nodes))
  } finally {
    await nodes.stop()
  }
}

/** Undefined if interrupted. */
async function startUnlessAborted(
  order: UpOptions,
  input: ProgramInput,
  { clock, signal, tell }: UpDeps,
): Promise<LocalNodes | undefined> {
  let isStarting = true
  const options: LocalNodesOptions = {
    clock,
    signal,
    ...(order.dir === undefined ? {} : { folder: resolve(order.dir) }),
    words: (name) => wordsFor(name, input),
    heard: (name, stream, line) => {
      if (stream === 'err') tell(`${name}: ${line}`)
    },
    changed: ({ name, status, pid }) => {
      if (status === 'up' && isStarting) tell(`${name} is up, process ${pid ?? ''}`)
    },
  }
  try {
    return await startLocalNodes(order.nodes, options)
  } catch (fault) {
    if (signal.aborted) return undefined
    throw fault
  } finally {
    // After startup, commands and events report status changes.
    isStarting = false
  }
}

async function consoleInput(nodes: LocalNodes, input: ProgramInput): Promise<ProgramInput> {
  const { folder, seeds, passphraseFile } = await nodes.admit(consoleName)
  // The console node must be trusted to operate the others, so it also hosts roots.
  return { ...input, cluster: folder, seed: seeds, passphraseFile, name: consoleName }
}

/** Each node loads what the console loads. */
function wordsFor(name: string, { load, threads, journal, noStrict }: ProgramInput): string[] {
  return [
    ...load.flatMap((path) => ['--load', path]),
    ...(threads === undefined ? [] : ['--threads', threads]),
    ...(journal === undefined ? [] : ['--journal', `${journal}/${name}`]),
    ...(noStrict ? ['--no-strict'] : []),
  ]
}
