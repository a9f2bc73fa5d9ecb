// Issues join tokens for untrusted nodes, and revokes such nodes.
import { randomUUID } from 'node:crypto'
import { encodeCommand } from '../../../../runtime/cluster/commands/command-codec.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { StateReplica } from '../../../cluster/consensus/state-replica.ts'
import { withoutPeerId } from '../../../cluster/discovery/advertised-addresses.ts'
import { JoinTokens } from '../../../cluster/trust/join/join-tokens.ts'
import { tokenAddressesMax } from '../../../cluster/trust/join/join-token.ts'
import { TokenStore } from '../../../cluster/trust/join/token-store.ts'
import { CommandLog } from '../council/command-log.ts'
import { SqlBackend } from '../council/sql-backend.ts'
import { tokenRecords } from './token-records.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ClusterKeys } from '../cluster-keys.ts'
import type { Database } from '../database.ts'

export interface AdmissionDeps {
  readonly database: Database
  readonly keys: ClusterKeys
  readonly clock: Clock
}

export function storeTokens({ database, keys }: AdmissionDeps): TokenStore {
  return new TokenStore(tokenRecords(database, keys.authority.cluster, keys.cipher))
}

export function storeJoinTokens(deps: AdmissionDeps, addresses: () => readonly string[]): JoinTokens {
  return new JoinTokens({
    clock: deps.clock,
    tokens: storeTokens(deps),
    addresses,
    roots: () => Promise.resolve(deps.keys.authority.roots),
    async fingerprint(kind) {
      if (kind !== 'trusted') return deps.keys.authority.fingerprint
      throw new Fault('argument-invalid', 'Cannot issue a token for a trusted node of a PostgreSQL cluster', {
        hint: 'Start a trusted node with --store and the cluster secret. Tokens are for the kinds "local" and "proxy".',
      })
    },
  })
}

/** One address of each trusted member before a second of any, without the peer ids, which change at each start. */
export function trustedAddresses(facts: ClusterFacts): string[] {
  const ranked = [...facts.members()]
    .filter(isTrusted)
    .flatMap(({ addresses }) => Array.from(addresses.entries()))
  const addresses = ranked.toSorted(([a], [b]) => a - b).map(([, address]) => withoutPeerId(address))
  return [...new Set(addresses)].slice(0, tokenAddressesMax)
}

/** Reads the cluster state without joining. */
export async function readFacts(database: Database): Promise<ClusterFacts> {
  const machine = new StateReplica()
  await new CommandLog(new SqlBackend(database), machine, { applied: () => {}, failed: () => {} }).catchUp()
  return machine.facts
}

/**
 * @param node a peer id, or the name of a current or recent untrusted member
 * @returns the revoked peer id
 * @throws {Fault} `node-unknown` `argument-invalid` `store-failed`
 */
export async function revokeNode(
  { database, clock }: AdmissionDeps,
  node: string,
  why: string,
): Promise<string> {
  const facts = await readFacts(database)
  const member = [...facts.members()].find(({ name, peer }) => name === node || peer === node)
  if (member !== undefined && isTrusted(member))
    throw new Fault('argument-invalid', `Cannot revoke "${member.name}": it has the cluster secret`, {
      hint: 'Stop all nodes, run "troupe store rotate-secret", and change the database password.',
    })
  const named = member ?? facts.ended().findLast(({ name }) => name === node)
  const peer = named?.peer ?? (/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/.test(node) ? node : undefined)
  if (peer === undefined)
    throw new Fault(
      'node-unknown',
      `Cannot revoke "${escapeText(node, 100)}": it is no member and no peer id`,
      {
        hint: 'Use a name from "nodes", or the peer id that "troupe cluster join" printed.',
      },
    )
  const command = encodeCommand({
    type: 'revoke',
    peer,
    decision: { why, atMs: clock.wall(), by: 0, facts: [] },
  })
  await new SqlBackend(database).propose(randomUUID(), command)
  if ((await readFacts(database)).isRevoked(peer)) return peer
  throw new Fault('store-failed', `Cannot revoke ${peer}: the council refused it`, {
    hint: 'If the list of revocations is full, rotate the cluster secret and issue new tokens.',
  })
}
