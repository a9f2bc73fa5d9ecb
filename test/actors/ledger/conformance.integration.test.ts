// Checks proofs against the vectors of transparency-dev/merkle (Apache-2.0) and against Go's tlog package.
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasher } from '../../../actors/ledger/crypto.ts'
import { checkConsistency, checkInclusion } from '../../../actors/ledger/verify/merkle.ts'
import { debianProgram, offlineEnv } from '../../support/programs.ts'
import { startLedger, temporaryFolder } from './support.ts'
import { publicData } from '../../support/public-data.ts'

const vectors = publicData('merkle/vectors.json')
const hex = (text) => Buffer.from(text ?? '', 'base64').toString('hex')
const base64 = (text) => Buffer.from(text, 'hex').toString('base64')
const head = (size, root) => ({ size, root: hex(root) })

test.skipIf(vectors === undefined)('agrees with all 196 published vectors', () => {
  const { inclusion, consistency } = JSON.parse(readFileSync(vectors, 'utf8'))
  const all = [...inclusion, ...consistency]
  const wrong = all.filter((one) => {
    const proof = (one.proof ?? []).map(hex)
    const isValid =
      'leafIdx' in one
        ? checkInclusion(
            hasher,
            { index: one.leafIdx, hash: hex(one.leafHash) },
            head(one.treeSize, one.root),
            proof,
          )
        : checkConsistency(hasher, head(one.size1, one.root1), head(one.size2, one.root2), proof)
    return isValid === one.wantErr
  })
  expect([all.length, wrong]).toEqual([196, []])
})

test("Go's tlog and note accept the proofs and signed notes", async ({ skip }) => {
  const go = debianProgram('go', ['golang-go'])
  skip(go === undefined, 'Go is not installed')
  const cwd = temporaryFolder()
  const env = {
    ...offlineEnv,
    GO111MODULE: 'off',
    GOFLAGS: '',
    GOPATH: cwd,
  }
  const run = (args, input) => execFileSync(go, args, { cwd, env, input, encoding: 'utf8' }).trim()
  // The Go distribution includes the packages, so nothing is downloaded.
  const sumdb = 'golang.org/x/mod/sumdb'
  cpSync(join(run(['env', 'GOROOT']), 'src/cmd/vendor', sumdb), join(cwd, 'src', sumdb), { recursive: true })

  const { node, log, fill } = await startLedger()
  const [cases, earlier, requests] = [[], [], []]
  for (const count of [1, 2, 5, 503, 1, 1, 511, 1_300]) {
    await fill(count)
    const { size, root } = await log.checkpoint()
    requests.push(
      (await node.apps.call<any>('ledger signed-note', { from: earlier.at(-1)?.oldSize ?? 0 })).text,
    )
    earlier.push({ oldSize: size, oldRoot: base64(root) })
    for (const old of earlier) {
      const proofs = [await log.prove(old.oldSize - 1), { ...old, ...(await log.consistency(old.oldSize)) }]
      cases.push(...proofs.map((one) => ({ ...one, size, root: base64(root), proof: one.proof.map(base64) })))
    }
  }
  const output = run(
    ['run', join(import.meta.dirname, 'tlog-check.go')],
    JSON.stringify([...cases, { ...cases[0], leaf: 'edited' }]),
  )
  expect(output.split('\n')).toEqual([...Array(72).fill('true'), 'false'])

  const { noteKey } = await node.apps.call<any>('ledger status')
  const edited = requests[0].replace('\n1\n', '\n2\n')
  const sizes = run(
    ['run', join(import.meta.dirname, 'witness-check.go'), noteKey],
    JSON.stringify([edited, ...requests]),
  )
  expect(sizes.split('\n')).toEqual(['refused', ...earlier.map(({ oldSize }) => String(oldSize))])
})
