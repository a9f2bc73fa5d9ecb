// Subcommands that change a node's keys: init, token, join, revoke and rotate.
import {
  addressesOf,
  openAddressBook,
  keyOptions,
  tokenFrom,
  withNewKey,
} from '../../../framework/trust-context.ts'
import {
  choice,
  duration,
  file,
  flag,
  option,
  optionOr,
  repeated,
  text,
} from '../../../framework/parameters.ts'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import {
  foundCluster,
  joinCluster,
  makeToken,
  revoke,
  rotateAuthority,
} from '../../../../cluster/trust/trust-commands.ts'
import { leafLifeMsBounds } from '../../../../cluster/trust/authority.ts'
import { replaceAuthority, replacePassphrase } from '../../../../cluster/trust/replace-keys.ts'
import { readToken } from '../../../../cluster/trust/join/join-token.ts'
import { joinKinds, tokenLifeMsBounds } from '../../../../cluster/trust/join/token-store.ts'
import { defineCommand } from '../../../framework/define.ts'
import { folderParameters, withTrust } from './node-folder.ts'
import { joinTokenFor } from './workload-join.ts'
import type { AuthorityStage } from '../../../../cluster/trust/authority.ts'
import type { JoinKind } from '../../../../cluster/trust/join/token-store.ts'
import type { FolderInput } from './node-folder.ts'
import type { NewKeyInput, TokenInput, TrustContext } from '../../../framework/trust-context.ts'
import type { OpenJoinConnection } from '../../../../cluster/trust/join/join-client.ts'
import type { Parameter } from '../../../framework/parameters.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { Command } from '../../../framework/define.ts'

interface Enrollment {
  readonly folder: string
  readonly cluster: string
  readonly peer: string
  /** Omitted if it comes from the environment. */
  readonly passphraseFile?: string
}

const makePassphrase: Parameter<string | undefined> = option(
  file('generate a passphrase and write it to this new file'),
)

interface InitInput extends FolderInput, NewKeyInput {
  readonly life: number | undefined
}

export const clusterInit: Command = defineCommand<InitInput, Enrollment>({
  name: 'cluster init',
  summary: 'Create a cluster: its certificate authority and the keys of its first node.',
  details:
    'Anyone with the folder and its passphrase can admit nodes. Back up both, and never run two copies of the folder at once.',
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    makePassphrase,
    life: option(duration('lifetime of node certificates; default 24h', boundsOf(leafLifeMsBounds))),
  },
  examples: ['cluster init ./amsterdam --make-passphrase ./passphrase'],
  runsIn: 'offline',
  run: withTrust((trust, input) =>
    withNewKey(trust, input, async (options) => {
      const founded = await foundCluster(trustIn(input), { ...options, leafLifeMs: input.life })
      return entered(input, founded)
    }),
  ),
  view: { print: (data, style) => enteredText(`created cluster ${data.cluster}`, data, style) },
})

interface TokenTaskInput extends FolderInput {
  readonly address: readonly string[]
  readonly kind: JoinKind
  readonly life: number | undefined
}

interface MadeToken {
  readonly token: string
  readonly addresses: readonly string[]
  readonly endsAt: string
}

export const clusterToken: Command = defineCommand<TokenTaskInput, MadeToken>({
  name: 'cluster token',
  summary: 'Create a single-use join token; works while the node is running.',
  details:
    'Prints only the token, which is a secret. The issuing node must be running and reachable when the token is used.',
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    address: repeated(
      option(text('address of the issuing node, such as /ip4/10.0.0.1/tcp/4001; default its last address')),
    ),
    kind: optionOr(choice('kind of node to admit; default trusted', joinKinds), 'trusted'),
    life: option(duration('token lifetime; default 1h', boundsOf(tokenLifeMsBounds))),
  },
  examples: [
    'cluster token ./amsterdam',
    'cluster token ./amsterdam --kind local',
    'cluster token ./amsterdam --address /ip4/10.0.0.1/tcp/4001 --life 10m',
  ],
  runsIn: 'offline',
  run: withTrust(async (trust, input) => {
    const addresses = input.address.length > 0 ? input.address : await addressesOf(trust, input.folder)
    if (addresses.length === 0) throw noAddress(input.folder)
    const options = await keyOptions(trust, input)
    const token = await makeToken(trustIn(input), {
      ...options,
      addresses,
      kind: input.kind,
      lifeMs: input.life,
    })
    return { token, addresses, endsAt: new Date(readToken(token).endsMs).toISOString() }
  }),
  view: { print: ({ token }) => token },
})

type JoinInput = FolderInput & NewKeyInput & TokenInput & { readonly via: string | undefined }

export const clusterJoin: Command = defineCommand<JoinInput, Enrollment>({
  name: 'cluster join',
  summary: 'Join a cluster with a token: generate node keys and obtain a certificate.',
  details:
    'A failed join can be retried with the same token. Afterwards the node finds the cluster automatically.',
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    token: {
      ...option(text('output of "troupe cluster token"; - reads it from stdin')),
      place: 'position',
    },
    tokenFile: option(file('file containing the token; keeps it out of the process list')),
    via: option(text('URL of a service; the token is then a JWT-SVID or a Kubernetes service-account token')),
    makePassphrase,
  },
  examples: [
    'cluster join ./berlin --token-file ./token --make-passphrase ./passphrase',
    'cluster join ./berlin - --passphrase-file ./passphrase',
    'cluster join ./berlin --via https://troupe.example.com --token-file ./jwt --passphrase-file ./passphrase',
  ],
  runsIn: 'offline',
  run: withTrust(async (trust, input) => {
    const given = await tokenFrom(trust, input)
    const token = input.via === undefined ? given : await joinTokenFor(given, input.via)
    const { addresses } = readToken(token)
    return await withNewKey(trust, input, async (options) => {
      const calls: OpenJoinConnection[] = []
      const call = async (read: Parameters<TrustContext['call']>[0]): Promise<OpenJoinConnection> => {
        const open = await trust.call(read)
        calls.push(open)
        return open
      }
      const joined = await joinCluster(trustIn(input), token, { ...options, call })
      for (const { peer } of calls) await remember(trust, input.folder, { peer, addresses })
      return entered(input, joined)
    })
  }),
  view: { print: (data, style) => enteredText(`joined cluster ${data.cluster}`, data, style) },
})

interface RevokeInput extends FolderInput {
  readonly node: string
  readonly certificate: boolean
  readonly reason: string
}

interface Revoked {
  readonly kind: 'peer' | 'serial'
  readonly value: string
}

export const clusterRevoke: Command = defineCommand<RevokeInput, Revoked>({
  name: 'cluster revoke',
  summary: 'Revoke a node or a certificate, so that the cluster rejects its connections.',
  details:
    "If the folder's node is running, it distributes the revocation within seconds; otherwise at its next start.",
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    node: text('node name or peer id; see "troupe cluster show"'),
    certificate: flag('treat NODE as a certificate serial number; the node can obtain a new certificate'),
    reason: optionOr(text('reason to record'), 'revoked by an operator'),
  },
  examples: ['cluster revoke ./amsterdam berlin --reason "the machine was stolen"'],
  runsIn: 'offline',
  run: withTrust(async (trust, input) => {
    const options = await keyOptions(trust, input)
    const revoked: Revoked = input.certificate
      ? { kind: 'serial', value: input.node }
      : { kind: 'peer', value: await peerOf(trust, input) }
    await revoke(trustIn(input), { ...revoked, reason: input.reason }, options)
    return revoked
  }),
  view: {
    print: ({ kind, value }, style) =>
      style.paint(
        'good',
        `${style.characters.ok} ${kind === 'peer' ? 'node' : 'certificate'} ${value} is revoked`,
      ),
  },
})

interface RotateInput extends FolderInput {
  readonly leaked: boolean
  readonly newPassphraseFile: string | undefined
}

type Rotated =
  | { readonly stage: AuthorityStage }
  | { readonly replaced: readonly ('passphrase' | 'authority')[] }

const replacedText = {
  passphrase: 'replaced the passphrase; start this node with the new one',
  authority: 'replaced the authority; start this node, and let every other node join again with a new token',
}

export const clusterRotate: Command = defineCommand<RotateInput, Rotated>({
  name: 'cluster rotate',
  summary: "Advance the rotation of the certificate authority's key; the node must be stopped.",
  details:
    'A rotation has three steps. After each, run the cluster for one certificate lifetime so that all nodes pick it up. The two options replace what has leaked instead.',
  risk: 'high',
  role: 'admin',
  parameters: {
    ...folderParameters,
    leaked: flag("replace the authority's key at once; stop all nodes first, and let the others join again"),
    newPassphraseFile: option(file("encrypt this folder's keys with the passphrase in this file")),
  },
  examples: ['cluster rotate ./amsterdam', 'cluster rotate ./amsterdam --leaked --new-passphrase-file ./new'],
  runsIn: 'offline',
  run: withTrust(async (trust, input): Promise<Rotated> => {
    const { leaked, newPassphraseFile } = input
    let options = await keyOptions(trust, input)
    if (!leaked && newPassphraseFile === undefined)
      return { stage: await rotateAuthority(trustIn(input), options) }
    const replaced: ('passphrase' | 'authority')[] = []
    // The passphrase goes first, so that the leaked one never protects the new key.
    if (newPassphraseFile !== undefined) {
      const next = await keyOptions(trust, { passphraseFile: newPassphraseFile })
      await replacePassphrase(trustIn(input), next.passphrase, options)
      options = next
      replaced.push('passphrase')
    }
    if (leaked) {
      await replaceAuthority(trustIn(input), options)
      replaced.push('authority')
    }
    return { replaced }
  }),
  view: {
    print(result, style) {
      const done = (what: string): string => style.paint('good', `${style.characters.ok} ${what}`)
      if ('stage' in result) return `${done(result.stage)}  ${stageText[result.stage]}`
      return result.replaced.map((what) => done(replacedText[what])).join('\n')
    },
  },
})

/** What each stage means to an operator. */
export const stageText: Readonly<Record<AuthorityStage, string>> = {
  steady: 'one trusted signing key',
  published: 'the new key is trusted and the old key signs; rotate again once all certificates are renewed',
  switched:
    'the new key signs and the old key is still trusted; rotate again once its certificates have expired',
}

export function trustIn({ folder }: FolderInput): string {
  return `${folder}/trust`
}

function entered(
  { folder, makePassphrase: made, passphraseFile = made }: FolderInput & NewKeyInput,
  { cluster, peer }: { readonly cluster: string; readonly peer: string },
): Enrollment {
  return { folder, cluster, peer, ...(passphraseFile === undefined ? {} : { passphraseFile }) }
}

function enteredText(what: string, { folder, peer, passphraseFile }: Enrollment, style: Style): string {
  const passphrase = passphraseFile === undefined ? '' : ` --passphrase-file ${style.safe(passphraseFile)}`
  return [
    style.paint('good', `${style.characters.ok} ${what}`),
    `  this node is ${peer}`,
    `  start it with: troupe --cluster ${style.safe(folder)}${passphrase}`,
  ].join('\n')
}

async function remember(
  trust: TrustContext,
  folder: string,
  { peer, addresses }: { readonly peer: string; readonly addresses: readonly string[] },
): Promise<void> {
  const book = await openAddressBook(trust, folder)
  const others = book.entries.filter((entry) => entry.peer !== peer)
  const own = addresses.filter(
    (address) => !/\/p2p\/[^/]+$/.test(address) || address.endsWith(`/p2p/${peer}`),
  )
  book.save([...others, { peer, name: '', addresses: own }])
  await book.settled()
}

const peerForm = /^(?:12D3KooW|16Uiu2|Qm)[1-9A-HJ-NP-Za-km-z]{38,}$/

async function peerOf(trust: TrustContext, { folder, node }: RevokeInput): Promise<string> {
  if (peerForm.test(node)) return node
  const { entries } = await openAddressBook(trust, folder)
  const found = entries.find(({ name }) => name === node)
  if (found !== undefined) return found.peer
  const names = entries.map(({ name }) => name).filter((name) => name !== '')
  const known = names.length === 0 ? 'none' : names.join(', ')
  throw new Fault(
    'node-unknown',
    `Cannot revoke "${escapeText(node, 100)}": unknown node (known names: ${known})`,
    { hint: 'Pass the node\'s peer id; "troupe cluster show" lists the known peers.' },
  )
}

function boundsOf([min, max]: readonly [number, number]): { readonly min: number; readonly max: number } {
  return { min, max }
}

function noAddress(folder: string): Fault {
  return new Fault(
    'address-missing',
    `Cannot create a token: the node in "${escapeText(folder, 300)}" has no recorded address`,
    {
      hint: 'Start the node once, or pass --address ADDRESS.',
    },
  )
}
