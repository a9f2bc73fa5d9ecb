// Commands that need no server: creating a voter's key, signing a ballot and verifying an export.
import { writeFile } from 'node:fs/promises'
import { Fault, defineCliCommand, param } from 'troupe'
import { fingerprint } from '../shared/ml-dsa.ts'
import { asciiJson, oneLine, parseJsonFile, voteParameters } from './commands/shared.ts'
import { checkBallot, digestOf, signBallot } from './voting/ballot.ts'
import { generateVoterKey } from './voting/keys.ts'
import { parseRecord, verifyProposal } from './voting/verify.ts'
import type { CliCommand } from 'troupe'
import type { VoterKey } from './voting/keys.ts'

const exportFile = param.content('the output of "proposal export"')

export const commands: readonly CliCommand[] = [
  defineCliCommand({
    name: 'voter keygen',
    summary: 'Write a private ML-DSA-65 voter key to FILE and its public key to FILE.pub.',
    parameters: { file: param.text('the private key file to create') },
    async run({ file }) {
      const key = generateVoterKey()
      try {
        await writeFile(file, `${JSON.stringify(key)}\n`, { flag: 'wx', mode: 0o600, flush: true })
        await writeFile(`${file}.pub`, `${key.publicKey}\n`)
      } catch (error) {
        throw new Fault('key-unwritable', `Cannot write the key: ${(error as Error).message}`, {
          hint: 'Name a new file in an existing folder. A private key is never overwritten.',
        })
      }
      return { privateKey: file, publicKey: `${file}.pub`, fingerprint: fingerprint(key.publicKey) }
    },
  }),
  defineCliCommand({
    name: 'ballot sign',
    summary: 'Sign a ballot offline with your own key.',
    parameters: { proposal: exportFile, key: param.content('your private key file'), ...voteParameters },
    run({ proposal, key: keyFile, choice, votes, reason }, { stderr }) {
      const { terms } = parseRecord(parseJsonFile('proposal', proposal))
      const key = Object(parseJsonFile('private key', keyFile)) as VoterKey
      const voter = terms.electorate.find(({ publicKey }) => publicKey === key.publicKey)
      if (voter === undefined) {
        throw new Fault('ballot-ineligible', "Cannot sign: this key is not in the proposal's electorate", {
          hint: 'Use the key that was registered when the proposal opened.',
        })
      }
      const { id, title, kind, data } = terms.subject
      const digest = digestOf(terms)
      const ballot = signBallot({ id, digest }, { voter: voter.name, choice, votes, reason }, key)
      checkBallot(terms, digest, [], ballot)
      const summary = `Signed "${choice}" as ${voter.name} on "${title}": ${kind} ${JSON.stringify(data)}`
      stderr.write(`${oneLine(summary)}\n`)
      return ballot
    },
    render: asciiJson,
  }),
  defineCliCommand({
    name: 'proposal verify',
    summary: 'Verify the signatures, tally and contracts of an exported proposal offline.',
    parameters: { proposal: exportFile },
    run: ({ proposal }) => verifyProposal(parseJsonFile('proposal', proposal)),
    render: ({ status, reason, digest }) =>
      [
        oneLine(`Verified as ${status}: ${reason}`),
        `digest ${digest}`,
        'The keys and ballots come from the file. Compare the digest and outcome with the ledger.',
      ].join('\n'),
  }),
]
