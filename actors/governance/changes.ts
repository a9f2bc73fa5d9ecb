// Changes to the voters, contracts and message policy, made by a vote or an administrator.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list, object, whole } from '../shared/schemas.ts'
import { parseMessagePolicy } from './message-policy.ts'
import { filledText, invalid, plainName, plainNames, read } from './voting/input.ts'
import { isPublicKey } from './voting/keys.ts'
import { isSameAccount } from './voting/names.ts'
import { checkScript, scriptSource } from './voting/scripts.ts'
import { governanceContractsMax, governanceVotersMax } from './voting/verify.ts'
import type { GovernanceConfig } from './config.ts'
import type { MessagePolicy } from './message-policy.ts'
import type { Contract, Voter } from './voting/types.ts'

export interface GovernanceSettings {
  readonly voters: readonly Voter[]
  readonly contracts: readonly Contract[]
  readonly messagePolicy: MessagePolicy
}

export type Change =
  | { readonly kind: 'voter.add'; readonly data: Voter }
  | { readonly kind: 'contract.set'; readonly data: Contract }
  | { readonly kind: 'voter.remove' | 'contract.remove'; readonly data: { readonly name: string } }
  | { readonly kind: 'message-policy.set'; readonly data: MessagePolicy }

const named = object({ name: plainName })
const newContract = object({
  name: plainName,
  source: scriptSource,
  kinds: v.optional(plainNames(32), ['*']),
})
const newVoter = object({
  name: plainName,
  generation: v.nullish(whole(0), 0),
  publicKey: v.optional(filledText(4_096)),
  policy: v.optional(scriptSource),
})

const parsers: Record<Change['kind'], (data: unknown) => unknown> = {
  'voter.add': parseVoter,
  'voter.remove': (data) => read('voter', named, data),
  'contract.set': parseContract,
  'contract.remove': (data) => read('contract', named, data),
  'message-policy.set': parseMessagePolicy,
}

export function isChangeKind(kind: string): kind is Change['kind'] {
  return Object.hasOwn(parsers, kind)
}

/** Whether governance itself executes proposals of this kind. */
export function isExecuted(kind: string): boolean {
  return kind === 'command' || isChangeKind(kind)
}

export async function parseChange(kind: Change['kind'], data: unknown): Promise<Change> {
  return { kind, data: await parsers[kind](data) } as Change
}

/** Returns the settings that the change replaces, or throws if it does not apply. */
export function applyChange(
  { voters, contracts }: GovernanceSettings,
  { kind, data }: Change,
): Partial<GovernanceSettings> {
  switch (kind) {
    case 'voter.add':
      return { voters: withVoter(voters, data) }
    case 'voter.remove': {
      const removed = findNamed('voter', voters, data.name)
      if (voters.length > 1) return { voters: voters.filter((voter) => voter !== removed) }
      throw new Fault('voter-conflict', `Cannot remove "${data.name}": it is the last voter`, {
        hint: 'Add another voter first.',
      })
    }
    case 'contract.set': {
      const others = contracts.filter(({ name }) => name !== data.name)
      if (others.length < governanceContractsMax) return { contracts: [...others, data] }
      throw new Fault('contract-limited', `Cannot have more than ${governanceContractsMax} contracts`, {
        hint: 'Remove or merge some.',
      })
    }
    case 'contract.remove': {
      const removed = findNamed('contract', contracts, data.name)
      return { contracts: contracts.filter((contract) => contract !== removed) }
    }
    case 'message-policy.set':
      return { messagePolicy: data }
  }
}

/** The configured settings, which apply until they are first changed. */
export async function initialSettings(config: GovernanceConfig): Promise<GovernanceSettings> {
  const schema = object({ voters: v.nullish(list(v.unknown(), governanceVotersMax), [{ name: 'admin' }]) })
  let voters: Voter[] = []
  for (const voter of read('config', schema, { voters: config.voters }).voters)
    voters = withVoter(voters, await parseVoter(voter))
  if (voters.length === 0) throw invalid('config', '"voters" is empty')
  const messagePolicy = parseMessagePolicy(config.messagePolicy ?? { default: 'allow', rules: [] })
  return { voters, contracts: [], messagePolicy }
}

export function findNamed<T extends { name: string }>(
  noun: 'voter' | 'contract',
  items: readonly T[],
  name: string,
): T {
  const found = items.find((item) => item.name === name)
  if (found !== undefined) return found
  throw new Fault(`${noun}-unknown`, `There is no ${noun} "${name}"`, {
    hint: `Run "${noun} ls" to list them.`,
  })
}

function withVoter(voters: readonly Voter[], added: Voter): Voter[] {
  const same = voters.find(
    ({ name, publicKey, policy }) =>
      name === added.name ||
      ((policy ?? added.policy) === undefined && isSameAccount(name, added.name)) ||
      (publicKey !== undefined && publicKey === added.publicKey),
  )
  if (same !== undefined) {
    throw new Fault(
      'voter-exists',
      `Cannot add "${added.name}": the voter "${same.name}" has that name or key`,
      {
        hint: 'To replace a key or policy, remove the voter and add it again.',
      },
    )
  }
  if (voters.length < governanceVotersMax) return [...voters, added]
  throw new Fault('voter-limited', `Cannot have more than ${governanceVotersMax} voters`, {
    hint: 'Remove some.',
  })
}

async function parseVoter(data: unknown): Promise<Voter> {
  const { name, generation, publicKey: key, policy } = read('voter', newVoter, data)
  if (policy !== undefined && key !== undefined)
    throw invalid('voter', 'give a policy or a public key, not both')
  if (policy !== undefined) return { name, policy: await checkScript('voter', 'policy', policy, 'vote') }
  if (key === undefined) return generation === 0 ? { name } : { name, generation }
  const publicKey = key.replaceAll(/\s/g, '')
  if (isPublicKey(publicKey)) return { name, publicKey }
  throw invalid(
    'voter',
    '"publicKey" must be an ML-DSA-65 key in base64, as in the .pub file of "voter keygen"',
  )
}

async function parseContract(data: unknown): Promise<Contract> {
  const { name, source, kinds } = read('contract', newContract, data)
  return { name, source: await checkScript('contract', 'source', source, 'check'), kinds }
}
