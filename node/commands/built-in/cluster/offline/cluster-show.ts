// `troupe cluster show`: prints a node folder's identity, certificate, peers and revocations.
import { addressesOf, openAddressBook, keyOptions } from '../../../framework/trust-context.ts'
import { pairLines } from '../../../framework/format/pairs.ts'
import { readAuthority, readIdentity, readLeaf, readRoots } from '../../../../cluster/trust/trust.ts'
import { readRevocations } from '../../../../cluster/trust/revocations.ts'
import { stageText, trustIn } from './cluster-trust.ts'
import { timeText } from '../../../framework/format/units.ts'
import { TrustFolder } from '../../../../cluster/trust/trust-folder.ts'
import { defineCommand } from '../../../framework/define.ts'
import { folderParameters, withTrust } from './node-folder.ts'
import type { AuthorityStage } from '../../../../cluster/trust/authority.ts'
import type { AddressBookEntry } from '../../../../cluster/discovery/address-book.ts'
import type { FolderInput } from './node-folder.ts'
import type { Revocation } from '../../../../cluster/trust/revocations.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { Command } from '../../../framework/define.ts'

interface Shown {
  readonly cluster: string
  /** Empty before the first join attempt. */
  readonly peer: string
  /** Present if the node holds the certificate authority's key. */
  readonly authority?: {
    readonly stage: AuthorityStage
    readonly fingerprint: string
    readonly certificateLifeMs: number
  }
  /** Missing while the node has not joined. */
  readonly certificate?: {
    readonly serial: string
    readonly endsAt: string
    readonly leftMs: number
  }
  readonly addresses: readonly string[]
  readonly peers: readonly AddressBookEntry[]
  readonly revoked: readonly (Omit<Revocation, 'atMs'> & { readonly at: string })[]
}

export const clusterShow: Command = defineCommand<FolderInput, Shown>({
  name: 'cluster show',
  summary: 'Show the identity, certificate expiry, known peers and revocations in a node folder.',
  risk: 'low',
  role: 'view',
  parameters: folderParameters,
  examples: ['cluster show ./amsterdam'],
  runsIn: 'offline',
  run: withTrust(async (trust, input) => {
    const folder = await TrustFolder.open(trustIn(input), await keyOptions(trust, input))
    const nowMs = trust.clock.wall()
    const identity = await readIdentity(folder)
    const authority = await readAuthority(folder)
    const roots = authority?.roots ?? (await readRoots(folder))
    const { cluster } = folder
    const leaf =
      identity === undefined || roots === undefined
        ? undefined
        : await readLeaf(folder, { cluster, peer: identity.peer, roots, nowMs })
    const { entries } = await openAddressBook(trust, input.folder)
    return {
      cluster,
      peer: identity?.peer ?? '',
      ...(authority === undefined
        ? {}
        : {
            authority: {
              stage: authority.stage,
              fingerprint: authority.fingerprint,
              certificateLifeMs: authority.lifeMs,
            },
          }),
      ...(leaf === undefined
        ? {}
        : {
            certificate: {
              serial: leaf.serial,
              endsAt: new Date(leaf.endsMs).toISOString(),
              leftMs: leaf.endsMs - nowMs,
            },
          }),
      addresses: await addressesOf(trust, input.folder),
      peers: entries,
      revoked: (await readRevocations(folder)).map(({ kind, value, atMs, reason }) => {
        return { kind, value, reason, at: new Date(atMs).toISOString() }
      }),
    }
  }),
  view: { print: (shown, style) => pairLines(pairsOf(shown, style), style).join('\n') },
})

function pairsOf(shown: Shown, style: Style): [name: string, value: string][] {
  const { cluster, peer, authority, addresses, peers, revoked } = shown
  return [
    ['cluster', cluster],
    ['node', peer],
    ['certificate', certificateText(shown, style)],
    ['authority', authority === undefined ? '' : `${authority.stage}: ${stageText[authority.stage]}`],
    ['fingerprint', authority?.fingerprint ?? ''],
    ['addresses', addresses.map((address) => style.safe(address)).join('\n')],
    ['known', peers.map(({ name, peer: other }) => style.safe(`${name} ${other}`.trim())).join('\n')],
    [
      'revoked',
      revoked
        .map(({ kind, value, at, reason }) => `${kind} ${value}  ${at}  ${style.safe(reason)}`)
        .join('\n'),
    ],
  ]
}

function certificateText({ certificate }: Shown, style: Style): string {
  if (certificate === undefined) return style.paint('warning', 'none yet: the node has not joined')
  const { serial, endsAt, leftMs } = certificate
  return leftMs > 0
    ? `${serial}, valid until ${endsAt}, for ${timeText(leftMs)}`
    : `${serial}, ${style.paint('warning', `expired at ${endsAt}`)}`
}
