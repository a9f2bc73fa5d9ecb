// Parses the arguments of `npm run sim`.
import { parseArgs } from 'node:util'

export const usage = `npm run sim -- [--seeds N] [--from N]     runs N seeds (default 100), from the first one (default 1)
npm run sim -- --replay SEED [--only N,…] runs one seed, with only these faults, and writes its history

  --workload NAME  what the clients do, instead of random requests to many actors
  --sick           adds slow syncs and links, repeated pauses and saturation, and checks that the other nodes stay fast
  --margin         second faults during recoveries and disks that return old; checks copies and votes
  --no-shrink      does not minimize the faults of a failing seed
  --cores N        how many seeds run at once; default: as many as there are cores
  --first          runs seeds sequentially and stops at the first failure
  --twice          runs each seed twice, and compares what happened
  --folder FOLDER  where histories are written; default: the system's temporary folder
  --json           one JSON object a line

Workloads:
  busy             all clients use the same few actors, three times as often: provokes routing races
  reads            queries and gets from every node, with one mirror or two, which must be exact
  transactions     transactions mixed with plain asks, which must be strictly serializable
  machines         power cuts that tear writes, replaced machines, and growing and shrinking with a second fault
  database         the nodes share a database, which becomes unavailable and loses its last commits

Exit codes: 0 nothing was wrong, 1 a seed failed, 2 the arguments are wrong.`

const workloads = ['busy', 'reads', 'transactions', 'machines', 'database'] as const
type Workload = (typeof workloads)[number]

export interface SimRequest {
  readonly from: number
  readonly seeds: number
  readonly isReplay: boolean
  /** 1-based numbers of the faults to inject; undefined for all. */
  readonly only: readonly number[] | undefined
  /** Seeds to run in parallel; undefined for one per core. */
  readonly cores: number | undefined
  readonly workload: Workload | undefined
  readonly hasSickNodes?: boolean
  readonly checksMargin?: boolean
  readonly isTwice: boolean
  /** Stop at the first failing seed. */
  readonly isFirst: boolean
  /** Minimize the faults of a failing seed. */
  readonly shrinks: boolean
  readonly isJson: boolean
  readonly folder: string | undefined
}

export type Arguments =
  | ({ readonly type: 'run' } & SimRequest)
  | { readonly type: 'help' }
  | { readonly type: 'wrong'; readonly why: string }

const text = { type: 'string' } as const
const flag = { type: 'boolean', default: false } as const

export function readArguments(args: readonly string[]): Arguments {
  const numbers = { seeds: text, from: text, replay: text, only: text, cores: text }
  const options = {
    ...numbers,
    folder: text,
    workload: text,
    sick: flag,
    margin: flag,
    twice: flag,
    first: flag,
    json: flag,
    'no-shrink': flag,
    help: { ...flag, short: 'h' },
  }
  try {
    const { values } = parseArgs({ args: [...args], options })
    if (values.help) return { type: 'help' }
    const { replay, only, folder, cores } = values
    const workload = workloads.find((name) => name === values.workload)
    if (workload !== values.workload) throw new Error(`The workload must be one of ${workloads.join(', ')}`)
    return {
      type: 'run',
      from: wholeNumber(replay ?? values.from ?? '1'),
      seeds: replay === undefined ? wholeNumber(values.seeds ?? '100') : 1,
      isReplay: replay !== undefined,
      only: only?.split(',').filter(Boolean).map(wholeNumber),
      cores: cores === undefined ? undefined : Math.max(1, wholeNumber(cores)),
      workload,
      ...(values.sick && { hasSickNodes: true }),
      ...(values.margin && { checksMargin: true }),
      isTwice: values.twice,
      isFirst: values.first,
      shrinks: !values['no-shrink'],
      isJson: values.json,
      folder,
    }
  } catch (error) {
    return { type: 'wrong', why: error instanceof Error ? error.message : String(error) }
  }
}

function wholeNumber(value: string): number {
  if (/^\d{1,15}$/.test(value)) return Number(value)
  throw new Error(`"${value}" is not a whole number from 0 up`)
}
