// The ledger's commands for the console, CLI and HTTP.
import { Fault, defineCommand, param } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { fingerprint } from '../shared/ml-dsa.ts'
import { ledger } from './ledger.ts'
import { signNote, witnessRequest } from './signed-note.ts'
import type { AppCommand, Node } from 'troupe'

const position = { min: 0, max: Number.MAX_SAFE_INTEGER }

export type LedgerStatus = Awaited<ReturnType<typeof status>>

async function status(node: Node) {
  const { writer, checkpoints } = ledger(node)
  await writer.flushed()
  const { checkpoint, problems, absent } = await checkpoints.create()
  const { size, root, log } = checkpoint
  const witnesses = checkpoint.witnesses.map(({ name, publicKey }) => ({ name, key: fingerprint(publicKey) }))
  const noteKey = signNote(checkpoint, clusterKey(node)).key
  return { size, root, key: fingerprint(log.publicKey), noteKey, witnesses, absent, problems }
}

const statusOutput = {
  render: ({ size, root, key, noteKey, witnesses, absent, problems }: LedgerStatus) =>
    [
      `entries  ${size}`,
      `root     ${root}`,
      `log key  ${key}`,
      `note key ${noteKey}`,
      ...witnesses.map((witness) => `witness  ${witness.key}  ${witness.name}`),
      ...absent.map((name) => `absent   ${name}`),
      ...problems.map((problem) => `PROBLEM  ${problem}`),
    ].join('\n'),
  exitCode: ({ problems }: LedgerStatus) => problems.length,
}

export const commands: readonly AppCommand[] = [
  defineCommand({
    name: 'ledger status',
    summary: 'Ask the witnesses to check the ledger, and show its size and keys.',
    role: 'view',
    http: { method: 'GET', path: '/ledger' },
    run: (_, { node }) => status(node),
    ...statusOutput,
  }),
  defineCommand({
    name: 'ledger list',
    summary: 'List ledger entries, newest first.',
    role: 'view',
    parameters: {
      kind: param.option(param.text('a prefix of the kind')),
      actor: param.option(param.text('who acted')),
      subject: param.option(param.text('what was acted on')),
      before: param.option(param.count('only entries with a lower index', position)),
      limit: param.optionOr(param.count('number of entries', { min: 1, max: 1_000 }), 50),
    },
    http: { method: 'GET', path: '/ledger/entries' },
    run: (filter, { node, signal }) => ledger(node).entries(filter, signal),
  }),
  defineCommand({
    name: 'ledger note',
    summary: 'Record a note in the ledger under your name.',
    role: 'operate',
    risk: 'low', // The note is its own audit record.
    parameters: { text: param.words('the note'), subject: param.option(param.text('what it is about')) },
    http: { method: 'POST', path: '/ledger/notes', status: 201 },
    run: ({ text, subject }, { node, caller }) =>
      ledger(node).append({ kind: 'note', actor: caller.id, subject, data: { text } }),
  }),
  defineCommand({
    name: 'ledger checkpoint',
    summary: 'Print a signed checkpoint to keep outside the cluster.',
    role: 'view',
    http: { method: 'GET', path: '/ledger/checkpoint' },
    run: (_, { node }) => ledger(node).checkpoint(),
    render: (checkpoint) => JSON.stringify(checkpoint),
  }),
  defineCommand({
    name: 'ledger signed-note',
    summary: 'Print a checkpoint as a C2SP signed note, for outside witnesses.',
    role: 'view',
    parameters: {
      from: param.option(
        param.count('the size that the witness has; adds the proof for its add-checkpoint request', position),
      ),
    },
    http: { method: 'GET', path: '/ledger/signed-note' },
    async run({ from }, { node }) {
      const log = ledger(node)
      await log.outbox.recover()
      await log.writer.flushed()
      const { checkpoint, problems } = await log.checkpoints.create()
      // A note carries no witness signatures, whose absence would show the problem.
      if (problems.length > 0) {
        throw new Fault('ledger-inconsistent', `Cannot sign a note: ${problems.join('; ')}`, {
          hint: 'Compare it with an earlier export. After an intended restore, run "ledger accept".',
        })
      }
      const { note, key } = signNote(checkpoint, clusterKey(node))
      if (from === undefined) return { text: note, key }
      return { text: witnessRequest(from, (await log.consistency(from, checkpoint.size)).proof, note), key }
    },
    // The terminal adds the last newline.
    render: ({ text }) => text.slice(0, -1),
  }),
  defineCommand({
    name: 'ledger prove',
    summary: 'Print one entry with its inclusion proof.',
    role: 'view',
    parameters: { index: param.count('entry index', position) },
    http: { method: 'GET', path: '/ledger/entries/:index/proof' },
    run: ({ index }, { node }) => ledger(node).prove(index),
    render: (proof) => JSON.stringify(proof),
  }),
  defineCommand({
    name: 'ledger consistency',
    summary: 'Print a proof that the ledger extends an earlier size.',
    role: 'view',
    parameters: {
      from: param.count('earlier size', position),
      to: param.optional(param.count('later size', position)),
    },
    http: { method: 'GET', path: '/ledger/consistency' },
    run: ({ from, to }, { node }) => ledger(node).consistency(from, to),
    render: (proof) => JSON.stringify(proof),
  }),
  defineCommand({
    name: 'ledger export',
    summary: 'Print a signed checkpoint and all entries as JSON Lines.',
    role: 'view',
    answers: 'stream',
    http: { method: 'GET', path: '/ledger/export' },
    run: (_, { node }) => ledger(node).export(),
    render: (lines) => lines,
  }),
  defineCommand({
    name: 'ledger accept',
    summary: 'Record that the ledger was rolled back, and let the witnesses sign it again.',
    role: 'admin',
    risk: 'low', // Recorded below, before it takes effect.
    parameters: { reason: param.words('why the history changed') },
    async run({ reason }, { node, caller }) {
      const { problems } = await status(node)
      await ledger(node).append({ kind: 'ledger accept', actor: caller.id, data: { reason, problems } })
      await ledger(node).checkpoints.accept()
      return status(node)
    },
    ...statusOutput,
  }),
]
