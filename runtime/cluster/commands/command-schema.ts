// Binary schema of commands in the council's log. Never change the meaning of an existing tag or field.
import { batchMax, replicaUpdatesMax } from './command.ts'
import * as field from '../state/field-schemas.ts'
import { constant, enumOf, flag, list, optional, record, variants, uint } from '../../base/bytes/schema.ts'
import { shardCount, shardGroupsMax } from '../placement/shard-of.ts'
import { membersMax } from '../state/member.ts'
import type * as commands from './command.ts'
import type { BinarySchema } from '../../base/bytes/schema.ts'

const claim = record<commands.Claim>({
  top: field.top,
  onLoss: field.onLoss,
  definition: field.definition,
  spec: field.spec,
  isSingleton: flag,
  ticket: uint(),
})
const homes = list(record<commands.HomeMark>({ top: field.top, epoch: uint() }), batchMax)
const shards = list(
  record<commands.ShardMark>({ shard: uint(shardCount * shardGroupsMax - 1), epoch: uint() }),
  shardCount,
)
const replicaUpdate = record<commands.ReplicaUpdate>({
  key: field.replicaKey,
  epoch: uint(),
  version: uint(),
  add: list(uint(), membersMax),
  remove: field.nodeNames,
})
const comparedLog = record<commands.ComparedLog>({ member: uint(), position: uint(), reached: uint() })
const comparedShard = record<commands.SetBaselines['shards'][number]>({
  key: field.replicaKey,
  epoch: uint(),
  version: uint(),
})

export const commandSchema: BinarySchema<commands.Command> = variants<commands.Command>({
  join: [
    1,
    record<commands.Join>({
      type: constant('join'),
      peer: field.peer,
      uid: field.uid,
      name: field.nodeName,
      kind: field.kind,
      addresses: field.addresses,
      labels: field.labels,
      hosts: field.hosts,
      atMs: field.wallMs,
      supportedLevel: optional(uint()),
    }),
  ],
  update: [
    2,
    record<commands.Update>({
      type: constant('update'),
      number: uint(),
      addresses: optional(field.addresses),
      labels: optional(field.labels),
      hosts: optional(field.hosts),
      load: optional(field.load),
      door: optional(field.door),
    }),
  ],
  up: [3, record<commands.Up>({ type: constant('up'), number: uint() })],
  drain: [4, record<commands.Drain>({ type: constant('drain'), number: uint() })],
  leave: [5, record<commands.Leave>({ type: constant('leave'), number: uint(), atMs: field.wallMs })],
  remove: [
    6,
    record<commands.Remove>({ type: constant('remove'), number: uint(), decision: field.decision }),
  ],
  revoke: [
    7,
    record<commands.Revoke>({ type: constant('revoke'), peer: field.peer, decision: field.decision }),
  ],
  pardon: [8, record<commands.Unrevoke>({ type: constant('pardon'), peer: field.peer })],
  claim: [
    9,
    record<commands.ClaimHomes>({ type: constant('claim'), member: uint(), claims: list(claim, batchMax) }),
  ],
  release: [10, record<commands.ReleaseHomes>({ type: constant('release'), member: uint(), homes })],
  rehome: [11, record<commands.RehomeHomes>({ type: constant('rehome'), homes, to: uint() })],
  settle: [12, record<commands.SettleHomes>({ type: constant('settle'), member: uint(), homes })],
  shed: [13, record<commands.Shed>({ type: constant('shed'), member: uint(), shards })],
  lease: [14, record<commands.TakeLease>({ type: constant('lease'), name: field.path, member: uint() })],
  unlease: [
    15,
    record<commands.EndLease>({
      type: constant('unlease'),
      name: field.path,
      member: uint(),
      epoch: uint(),
    }),
  ],
  set: [
    16,
    record<commands.SetSetting>({
      type: constant('set'),
      key: field.nodeName,
      value: field.maybeSetting,
    }),
  ],
  mirror: [17, record<commands.Mirror>({ type: constant('mirror'), number: uint(), mirrors: field.mirrors })],
  journal: [
    18,
    record<commands.RegisterJournal>({
      type: constant('journal'),
      member: uint(),
      position: uint(),
      condition: enumOf('intact', 'suspect', 'restored', 'damaged', 'backup'),
      importedTypes: field.importedTypes,
    }),
  ],
  replicas: [
    19,
    record<commands.UpdateReplicas>({
      type: constant('replicas'),
      member: uint(),
      updates: list(replicaUpdate, replicaUpdatesMax),
    }),
  ],
  'accept-loss': [20, record<commands.AcceptLoss>({ type: constant('accept-loss'), node: field.nodeName })],
  'place-type': [
    21,
    record<commands.PlaceEntityType>({ type: constant('place-type'), name: field.nodeName }),
  ],
  shift: [
    22,
    record<commands.ShiftShards>({ type: constant('shift'), shards, to: uint(), isReturning: flag }),
  ],
  finalize: [
    23,
    record<commands.Finalize>({ type: constant('finalize'), level: uint(), lastMember: uint() }),
  ],
  pin: [
    24,
    record<commands.PinShards>({ type: constant('pin'), shards, to: uint(), pin: optional(field.pin) }),
  ],
  baselines: [
    25,
    record<commands.SetBaselines>({
      type: constant('baselines'),
      owner: comparedLog,
      peer: comparedLog,
      shards: list(comparedShard, shardCount * shardGroupsMax),
    }),
  ],
  'expect-back': [
    26,
    record<commands.ExpectBack>({ type: constant('expect-back'), member: uint(), isExpected: flag }),
  ],
  stopping: [27, record<commands.Stopping>({ type: constant('stopping'), number: uint() })],
  'end-hold': [28, record<commands.EndHold>({ type: constant('end-hold'), since: uint() })],
  behind: [
    29,
    record<commands.Behind>({
      type: constant('behind'),
      member: uint(),
      ahead: field.nodeName,
      keys: list(field.replicaKey, replicaUpdatesMax),
    }),
  ],
  'keep-drain': [
    30,
    record<commands.KeepDrain>({
      type: constant('keep-drain'),
      node: field.nodeName,
      until: enumOf('restart', 'undo'),
    }),
  ],
  undrain: [31, record<commands.Undrain>({ type: constant('undrain'), node: field.nodeName })],
  retire: [
    32,
    record<commands.Retire>({
      type: constant('retire'),
      nodes: list(field.nodeName, membersMax),
      ownRoots: list(field.top, Infinity),
      isFinal: flag,
    }),
  ],
})
