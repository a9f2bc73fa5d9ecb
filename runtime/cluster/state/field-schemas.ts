// Field schemas shared by commands, results and snapshots.
import { isPath, pathBytesMax } from '../../contracts/path.ts'
import { decisionFactsMax } from './decision.ts'
import { specBytesMax, rootSegmentsMax } from './home.ts'
import { addressesMax, hostsMax, labelsMax, mirrorsMax } from './member.ts'
import {
  ascii,
  bytes,
  flag,
  list,
  optional,
  number,
  record,
  text,
  uint,
  enumOf,
} from '../../base/bytes/schema.ts'
import { importedTypesMax } from './replicas/replica-set.ts'
import type { Decision, DecisionFact, MemberEnd } from './decision.ts'
import type { Home, HomeSite, OnLoss } from './home.ts'
import type { ShardPin } from './cluster-facts.ts'
import type { MemberStatus } from './member.ts'
import type { BinarySchema } from '../../base/bytes/schema.ts'
import type { NodeKind } from '../../contracts/transport.ts'

/** Characters of a node's name, which stands in the paths of unnamed roots; also of a uid, a label and the key of a setting. */
export const nodeNameMax = 64
/** Characters of a peer id; libp2p's have 46 to 60. */
export const peerIdMax = 128
/** Characters of an address. */
export const addressMax = 256
/** Bytes of the value of a setting. */
export const settingBytesMax = 4_096
/** Bytes of the reason of a decision, or of a name or value of its facts. */
export const reasonBytesMax = 256

const name = /^[A-Za-z0-9][\w.:@+=,~-]*$/
const printable = /^[!-~][ -~]*$/
const definitionAndVersion = /^[A-Za-z][\w.-]{0,63}@[1-9]\d{0,15}$/
const definitionMax = 81

export const peer: BinarySchema<string> = ascii(
  peerIdMax,
  (value) => printable.test(value),
  `1 to ${peerIdMax} printable characters`,
)
export const uid: BinarySchema<string> = ascii(
  nodeNameMax,
  (value) => printable.test(value),
  `1 to ${nodeNameMax} printable characters`,
)
/** Of nodes, labels and settings. */
export const nodeName: BinarySchema<string> = ascii(
  nodeNameMax,
  (value) => name.test(value),
  `a name of 1 to ${nodeNameMax} letters, digits and ._:@+=,~-`,
)
export const address: BinarySchema<string> = ascii(
  addressMax,
  (value) => printable.test(value),
  `1 to ${addressMax} printable characters`,
)
export const door: BinarySchema<string> = ascii(
  addressMax,
  (value) => value === '' || printable.test(value),
  `up to ${addressMax} printable characters`,
)
export const definition: BinarySchema<string> = ascii(
  definitionMax,
  (value) => definitionAndVersion.test(value),
  'a definition, as name@version',
)
export const path: BinarySchema<string> = ascii(pathBytesMax, isPath, 'a path')
export const top: BinarySchema<string> = ascii(
  pathBytesMax,
  (value) => isPath(value) && value.split('/', rootSegmentsMax + 1).length <= rootSegmentsMax,
  `a path of at most ${rootSegmentsMax} segments`,
)
export const load: BinarySchema<number> = number(
  (value) => value >= 0 && value <= 1,
  'a fraction from 0 to 1',
)
export const wallMs: BinarySchema<number> = number(
  (value) => value >= 0 && value < Infinity,
  'a Unix timestamp',
)

export const kind: BinarySchema<NodeKind> = enumOf<NodeKind>('initial', 'trusted', 'local', 'proxy')
export const pin: BinarySchema<ShardPin> = enumOf<ShardPin>('operator', 'handler')
export const status: BinarySchema<MemberStatus> = enumOf<MemberStatus>('joining', 'up', 'draining')
export const memberEnd: BinarySchema<MemberEnd> = enumOf<MemberEnd>(
  'removed',
  'left',
  'superseded',
  'revoked',
)
export const onLoss: BinarySchema<OnLoss> = enumOf<OnLoss>(
  'rehome',
  'wait',
  'stop',
  'follow',
  'stop-mirrored',
)

export const addresses: BinarySchema<readonly string[]> = list(address, addressesMax)
export const labels: BinarySchema<readonly string[]> = list(nodeName, labelsMax)
export const hosts: BinarySchema<readonly string[]> = list(definition, hostsMax)
export const mirrors: BinarySchema<readonly number[]> = list(uint(), mirrorsMax)
export const spec: BinarySchema<Uint8Array> = bytes(specBytesMax)

const reason = text(reasonBytesMax)
const factNumber = number((value) => Number.isFinite(value), 'a finite number')

/** A number or a string, tagged by a flag. */
const factValue: BinarySchema<number | string> = {
  write(out, value) {
    flag.write(out, typeof value === 'number')
    if (typeof value === 'number') factNumber.write(out, value)
    else reason.write(out, value)
  },
  read: (from) => (flag.read(from) ? factNumber.read(from) : reason.read(from)),
}

export const decision: BinarySchema<Decision> = record<Decision>({
  why: reason,
  atMs: wallMs,
  by: uint(),
  facts: list(record<DecisionFact>({ name: reason, value: factValue }), decisionFactsMax),
})

export const homeSite: BinarySchema<HomeSite> = record<HomeSite>({ top, member: uint(), epoch: uint() })

export const home: BinarySchema<Home> = record<Home>({
  top,
  member: uint(),
  epoch: uint(),
  onLoss,
  definition,
  spec,
  isSingleton: flag,
  isSettled: flag,
  since: uint(),
  ticket: uint(),
  node: nodeName,
})

export const setting: BinarySchema<string> = text(settingBytesMax)
export const maybeSetting: BinarySchema<string | undefined> = optional(setting)

export const nodeNames: BinarySchema<readonly string[]> = list(nodeName, Infinity)
export const importedTypes: BinarySchema<readonly string[]> = list(nodeName, importedTypesMax)
export const replicaKey: BinarySchema<string> = ascii(
  pathBytesMax,
  (value) => isPath(value) || /^#(?:0|[1-9]\d{0,3})$/.test(value),
  'a path or a shard',
)
