// Commands for pairing, relays and keys.
import { Fault, defineCommand, param } from 'troupe'
import { earlierBackupsWarning, noPassphraseWarning, removalWarning } from '../keys/warnings.ts'
import { deviceOf, owner, reader, serviceOf } from './command-parts.ts'
import type { AppCommand, FileContent } from 'troupe'
import type { PeerStatus } from '../sync/sync.ts'

export interface GraphStatus {
  readonly isLocked: boolean
  readonly hasPassphrase: boolean
  /** Set while there is no passphrase. */
  readonly warning?: string | undefined
  readonly name?: string
  readonly nodes?: number
  readonly version?: number
  readonly isPaused?: boolean
  /** Set while changes cannot be copied to the journal. */
  readonly journalProblem?: string | undefined
  /** Set after another device has removed this one. */
  readonly removal?: string | undefined
  /** Set while the linked folder is paused or has files that are not in step. */
  readonly folderProblem?: string | undefined
}

const contactFlag = param.flag('for another person, who can chat but sees no notes')
const renderRecovery = ({ recoveryCode }: { recoveryCode: string }): string =>
  `Recovery code: ${recoveryCode}\nKeep it away from this device. It is shown once and replaces any earlier code.`

const passphraseParameters = (summary: string) => ({
  passphrase: param.optional(param.secret(summary)),
  file: param.option({ ...param.content('read the passphrase from a file, or - for stdin'), isSecret: true }),
})

function passphraseOf({
  passphrase,
  file,
}: {
  passphrase: string | undefined
  file: FileContent | undefined
}): string {
  if (passphrase !== undefined && file === undefined) return passphrase
  if (file !== undefined && passphrase === undefined) return file.text().replace(/^\ufeff|[\r\n]+$/g, '')
  throw new Fault('argument-invalid', 'Give either a passphrase or "file"', {
    hint: "Use --file FILE, or --file - for stdin, to keep it out of the shell's history.",
  })
}

function renderPeer({ id, kind, status, name, addedBy, addedByRemoved, problem }: PeerStatus): string {
  const origin = addedByRemoved
    ? `(added through the removed device ${addedByRemoved})`
    : addedBy && `(added by ${addedBy})`
  return [id.slice(0, 8), kind.padEnd(7), status.padEnd(11), name, origin, problem].filter(Boolean).join('  ')
}

export const deviceCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph status',
    summary: 'Show the size and state of the graph on this device.',
    ...reader,
    http: { method: 'GET', path: '/graph' },
    run(_, context): GraphStatus {
      const {
        isLocked,
        keyring: { hasPassphrase },
      } = serviceOf(context)
      if (isLocked) return { isLocked, hasPassphrase }
      const { graph, roster, sync, folder } = deviceOf(context)
      const { pausedBecause, problems = [] } = folder.status ?? {}
      return {
        name: roster.self.name,
        nodes: graph.index.size,
        version: graph.version,
        isPaused: sync.isPaused,
        journalProblem: serviceOf(context).journalProblem,
        removal: removalWarning(roster.removedBy),
        folderProblem:
          pausedBecause ?? (problems.length > 0 ? `${problems.length} files are not in step` : undefined),
        isLocked,
        hasPassphrase,
        ...(!hasPassphrase && { warning: noPassphraseWarning }),
      }
    },
  }),
  defineCommand({
    name: 'graph devices',
    summary: 'List devices, contacts and relays, and who is online.',
    ...owner,
    run: (_, context) => deviceOf(context).sync.peers(),
    render: (peers) => peers.map(renderPeer).join('\n'),
  }),
  defineCommand({
    name: 'graph invite',
    summary: 'Create a one-time code that pairs another device with this one.',
    role: 'admin',
    parameters: { contact: contactFlag },
    run: ({ contact }, context) => deviceOf(context).sync.invite(contact ? 'contact' : 'device'),
    render: ({ code, isLocalOnly }) =>
      [
        code,
        'Keep "troupe serve --app graph" running here, and enter the code with "graph pair" within 10 minutes.',
        ...(isLocalOnly
          ? [
              'It works only on this machine. For others, serve with --set graph.listen=0.0.0.0:7410 or add a relay.',
            ]
          : []),
      ].join('\n'),
  }),
  defineCommand({
    name: 'graph pair',
    summary: 'Pair with the device that created a code. The two graphs merge.',
    role: 'admin',
    parameters: { code: param.secret('the code from "graph invite"'), contact: contactFlag },
    run: ({ code, contact }, context) =>
      deviceOf(context).sync.pair(code, { kind: contact ? 'contact' : 'device' }),
    render: ({ name }) => `Paired with ${name}. Devices sync while "troupe serve --app graph" runs.`,
  }),
  defineCommand({
    name: 'graph unpair',
    summary: 'Remove a device and rotate the keys, or remove a contact or relay.',
    role: 'admin',
    parameters: { name: param.text('a name or ID from "graph devices"') },
    run({ name }, context) {
      const { sync, roster } = deviceOf(context)
      const { members } = roster
      const repeatOn = sync.remove(name)
      const removed = members.find(({ id }) => id in roster.state.cutoffs)
      const added = removed === undefined ? [] : roster.introducedBy(removed.id).map((device) => device.name)
      return { removed: name, repeatOn, added }
    },
    render: ({ removed, repeatOn, added }) =>
      (repeatOn.length === 0
        ? `Removed ${removed}.`
        : `Removed ${removed} here. It was paired before this device, so it keeps its access until you also remove it on: ${repeatOn.join(', ')}.`) +
      (added.length === 0
        ? ''
        : `\nThese devices were added through it and keep their access: ${added.join(', ')}. Remove any that are not yours.`),
  }),
  defineCommand({
    name: 'graph sync',
    summary: 'Pause or resume all connections to other devices.',
    role: 'admin',
    parameters: { action: param.choice('what to do', ['pause', 'resume']) },
    async run({ action }, context) {
      const { sync } = deviceOf(context)
      await (action === 'pause' ? sync.pause() : sync.resume())
      return { isPaused: sync.isPaused }
    },
  }),
  defineCommand({
    name: 'graph relay code',
    summary: 'Make this device a relay, and show the code that admits others.',
    role: 'admin',
    parameters: { renew: param.flag('invalidate the previous code') },
    run: async ({ renew }, context) => ({ code: await deviceOf(context).sync.relayCode(renew) }),
    render: ({ code }) => code,
  }),
  defineCommand({
    name: 'graph relay add',
    summary: 'Sync through a relay, which stores updates that it cannot read.',
    role: 'admin',
    parameters: { code: param.secret('the code from "graph relay code"') },
    async run({ code }, context) {
      await deviceOf(context).sync.addRelay(code)
      return { added: true }
    },
  }),
  defineCommand({
    name: 'graph passphrase',
    summary: 'Set or change the passphrase that protects this device.',
    details:
      'With --replace-key, the device gets a new master key and a new identity, which takes the rank of the old ' +
      'one; the old one is removed on all devices. That needs all paired devices online, and changes nothing ' +
      'otherwise. Contacts, group chats and the clients of a relay know the old identity, so if there are any ' +
      'it refuses until you add --leave-chats. A cluster cannot replace its key: export the graph and import it ' +
      'into a new one.',
    role: 'admin',
    parameters: {
      ...passphraseParameters('the new passphrase'),
      replaceKey: param.flag('also replace the master key, so that earlier backups open nothing new'),
      leaveChats: param.flag('accept that a new key ends contacts, group chats and this relay'),
    },
    async run({ replaceKey, leaveChats, ...input }, context) {
      const service = serviceOf(context)
      if (!replaceKey) return { recoveryCode: await service.setPassphrase(passphraseOf(input)) }
      return {
        recoveryCode: await service.replaceMaster(passphraseOf(input), leaveChats),
        isKeyReplaced: true,
      }
    },
    render: (result) =>
      `${renderRecovery(result)}\n${result.isKeyReplaced ? 'The master key is new. Make a new backup.' : earlierBackupsWarning}`,
  }),
  defineCommand({
    name: 'graph recovery-code',
    summary: 'Create a new recovery code.',
    role: 'admin',
    run: (_, context) => ({ recoveryCode: serviceOf(context).createRecoveryCode() }),
    render: renderRecovery,
  }),
  defineCommand({
    name: 'graph recover',
    summary: 'Replace a forgotten passphrase, using the recovery code.',
    role: 'admin',
    parameters: { code: param.secret('the recovery code'), ...passphraseParameters('the new passphrase') },
    run: async ({ code, ...input }, context) => ({
      recoveryCode: await serviceOf(context).setPassphrase(passphraseOf(input), code),
    }),
    render: renderRecovery,
  }),
  defineCommand({
    name: 'graph unlock',
    summary: 'Unlock the graph of a running service.',
    role: 'admin',
    parameters: passphraseParameters('the passphrase'),
    async run(input, context) {
      await serviceOf(context).unlock(passphraseOf(input))
      return { isLocked: false }
    },
  }),
]
