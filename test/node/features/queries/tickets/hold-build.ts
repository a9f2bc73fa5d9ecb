// Keeps new tables from being filled, as if they had millions of entities.
import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished, vi } from 'vitest'
import { TableBuild } from '../../../../../node/features/queries/indexes/versions/table-build.ts'

/** @returns a function that lets the builds go on */
export function holdBuilds() {
  const take = vi.spyOn(TableBuild.prototype, 'take').mockImplementation(function (this: TableBuild) {
    return this.phase === 'computing' ? sleep(20, []) : Promise.resolve(undefined)
  })
  onTestFinished(() => take.mockRestore())
  return () => take.mockRestore()
}
