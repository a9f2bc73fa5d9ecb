// Ties voters and proposers to accounts, because the name of a removed user or of a service token can be given to another.
import { Fault } from 'troupe'
import { identity } from 'troupe/identity'
import { governance } from '../governance.ts'
import { isSameAccount, subjectsOf, voterNameIn } from '../voting/names.ts'
import { voterName } from './shared.ts'
import type { Caller, Node } from 'troupe'
import type { Proposal } from '../voting/types.ts'

/** The generation of the account that has this name, or of the next one. Undefined for the first. */
export async function generationOf(node: Node, name: string): Promise<number | undefined> {
  // Any query brings this node's copy up to date.
  await identity(node).users({ isBanned: true })
  const { generation } = identity(node).nameStatus(name)
  return generation === 0 ? undefined : generation
}

/** A voter is known by the account's id. A name that no account has yet stays as it is. */
export async function voterIdOf(node: Node, name: string): Promise<string> {
  const user = (await identity(node).users({ search: name })).find((one) => isSameAccount(one.name, name))
  return user === undefined || user.id === user.name ? name : user.id
}

/** The caller's name in the electorate. @throws {Fault} `ballot-ineligible` if that voter is another account of this name */
export async function voterOf(node: Node, caller: Caller, id: string): Promise<string> {
  const people = (await governance(node).export(id)).terms.electorate.filter(
    (one) => one.policy === undefined,
  )
  const name = voterNameIn(
    people.map((one) => one.name),
    { ...caller, id: voterName(caller) },
  )
  const voter = people.find((one) => one.name === name)
  if (voter === undefined || (voter.generation ?? 0) === callerGeneration(caller)) return name
  throw new Fault(
    'ballot-ineligible',
    `Cannot vote as "${name}": that voter is another account of this name`,
    {
      hint: 'To vote on future proposals, have the voter removed and added again.',
    },
  )
}

export async function isProposer(node: Node, caller: Caller, proposal: Proposal): Promise<boolean> {
  if (![voterName(caller), ...subjectsOf(caller)].includes(proposal.proposer)) return false
  if (callerGeneration(caller) === 0) return true
  const createdAt = caller.attributes?.['createdAt'] ?? (await identity(node).user(caller.id)).createdAt
  return Number(createdAt) <= proposal.createdMs
}

function callerGeneration({ attributes }: Caller): number {
  return Number(attributes?.['generation'] ?? 0)
}
