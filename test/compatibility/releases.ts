// The releases that the upgrade tests run. As a program, this builds them ahead of those tests.
import { releaseFolder } from '../support/programs.ts'

export const previous = '7a56f662'
export const releases = [
  { version: '0.1.0', commit: 'ae06ed8' },
  { version: '0.2.0', commit: '6582be52' },
  { version: '0.3.0', commit: 'cea627fa' },
  { version: '0.4.0', commit: '5cc15380' },
  { version: '0.5.0', commit: 'b5fe44e1' },
  { version: '0.6.0', commit: '70f0c378' },
  { version: '0.7.0', commit: '252c4515' },
  { version: '0.8.0', commit: 'c106c6e4' },
  { version: '0.9.0', commit: previous },
]

// The tests need the newest one first.
if (import.meta.main) for (const { commit } of releases.toReversed()) releaseFolder(commit)
