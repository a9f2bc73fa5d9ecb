// Prints the slowest files, the failures and the counts of Vitest's JSON reports: summary.ts REPORT...
import { readFileSync } from 'node:fs'
import { relative } from 'node:path'

interface FileReport {
  readonly name: string
  readonly status: string
  readonly message: string
  readonly startTime: number
  readonly endTime: number
  readonly assertionResults: readonly { status: string; fullName: string; failureMessages: string[] }[]
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)
const files = process.argv
  .slice(2)
  .flatMap((path) => (JSON.parse(readFileSync(path, 'utf8')) as { testResults: FileReport[] }).testResults)
const seconds = ({ startTime, endTime }: FileReport): number => Math.round((endTime - startTime) / 1_000)
print('The slowest files:')
for (const file of files.toSorted((a, b) => seconds(b) - seconds(a)).slice(0, 20))
  print(`${String(seconds(file)).padStart(5)} s  ${relative('.', file.name)}`)

const counts = { passed: 0, failed: 0, skipped: 0 }
function fail(name: string, why: string): void {
  counts.failed++
  print(`failed: ${name}\n  ${why.slice(0, 2_000)}`)
}
// A file that failed outside its tests counts as one failure.
for (const file of files) {
  const before = counts.failed
  for (const { status, fullName, failureMessages } of file.assertionResults)
    if (status === 'failed') fail(`${file.name}: ${fullName}`, failureMessages.join('\n'))
    else counts[status === 'passed' ? 'passed' : 'skipped']++
  if (file.status === 'failed' && counts.failed === before) fail(file.name, file.message)
}
print(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`)
process.exitCode = counts.failed > 0 ? 1 : 0
