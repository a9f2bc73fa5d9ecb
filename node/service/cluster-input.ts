// Builds and validates cluster options from the command line.
import { basename, resolve } from 'node:path'
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { isPath } from '../../runtime/contracts/path.ts'
import { optionName } from '../commands/framework/usage.ts'
import { passphraseVariable } from '../cluster/trust/passphrase-variable.ts'
import type { ClusterOptions } from '../cluster/cluster-options.ts'
import type { ProgramInput } from './program.ts'

export type ClusterInput = Pick<
  ProgramInput,
  'cluster' | 'listen' | 'announce' | 'seed' | 'label' | 'relay' | 'discover' | 'passphraseFile' | 'name'
>

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Undefined for a standalone node.
 * @throws {Fault} `trust-missing` for `--listen` without keys · `argument-invalid` if another option needs
 * `--cluster`
 */
export function clusterFrom(input: ClusterInput, env: Environment): ClusterOptions | undefined {
  const { cluster, listen, announce, seed, label, relay, discover } = input
  if (cluster === undefined) {
    rejectClusterOptions(input)
    return undefined
  }
  const passphraseFile = input.passphraseFile ?? env[passphraseVariable]
  return {
    folder: resolve(cluster),
    ...(listen.length === 0 ? {} : { listen }),
    ...(announce.length === 0 ? {} : { announce }),
    ...(passphraseFile === undefined || passphraseFile === '' ? {} : { passphraseFile }),
    seeds: seed,
    labels: label,
    relays: relay,
    isDiscovered: discover,
  }
}

/** `--name`, or else the cluster folder's name if that is a valid node name. */
export function nodeNameFrom({ name, cluster }: Pick<ProgramInput, 'name' | 'cluster'>): string | undefined {
  if (name !== undefined || cluster === undefined) return name
  const own = basename(resolve(cluster))
  return isPath(own) && !own.includes('$') ? own : undefined
}

const needCluster = ['announce', 'seed', 'label', 'relay', 'discover', 'passphraseFile'] as const

function rejectClusterOptions(input: ClusterInput): void {
  const [address] = input.listen
  if (address !== undefined) throw listenWithoutKeys(address)
  for (const name of needCluster) {
    const value = input[name]
    const isGiven = Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
    if (!isGiven) continue
    throw new Fault('argument-invalid', `Cannot run "troupe": --${optionName(name)} requires --cluster`, {
      hint: 'Add --cluster FOLDER, or remove the option.',
      details: { parameter: `--${optionName(name)}` },
    })
  }
}

/** A node without keys never accepts connections. */
function listenWithoutKeys(address: string): Fault {
  return new Fault(
    'trust-missing',
    `Cannot listen at "${escapeText(address, 100)}": listening requires --cluster FOLDER with the node's keys`,
    {
      hint: 'Create a cluster with "troupe cluster init FOLDER" or join one, then start the node with --cluster FOLDER.',
    },
  )
}
