// Starts the slowest test files first, so that no worker is left alone with one of them at the end.
import { posix, relative, sep } from 'node:path'
import { BaseSequencer } from 'vitest/node'
import { readDurations } from '../../scripts/ci/durations.ts'
import type { TestSpecification } from 'vitest/node'

export class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durations = readDurations()
    const secondsOf = ({ moduleId }: TestSpecification): number =>
      durations.get(relative(this.ctx.config.root, moduleId).replaceAll(sep, posix.sep))?.seconds ?? 0
    return (await super.sort(files)).toSorted((a, b) => secondsOf(b) - secondsOf(a))
  }
}
