// Starts the slowest test files first, so that no worker is left alone with one of them at the end.
import { BaseSequencer } from 'vitest/node'
import type { TestSpecification } from 'vitest/node'

/** Without earlier timings, Vitest would start files by size, and these take long for their size. */
const slow = [
  /(failures|scenarios|docs|browser|moves|simulation|connectors|replicate|explorer|access-matrix|folders?|service|crashes|tickets|sample|releases)\.integration\.test\.ts$/,
  /\/text\.test\.ts$/,
]
const isSlow = ({ moduleId }: TestSpecification): boolean => slow.some((pattern) => pattern.test(moduleId))

export class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    return sorted.toSorted((a, b) => Number(isSlow(b)) - Number(isSlow(a)))
  }
}
