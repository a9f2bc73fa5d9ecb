// A stub cluster directory with no roots.
import type { ClusterDirectory } from '../../../node/threads/beyond.ts'

export const homeless: ClusterDirectory = {
  seek: (_path, answer) => answer(undefined),
  resolve: (_path, answer) => answer(undefined),
  catchUp: (run) => run(),
  keeps: () => true,
  lacks: () => false,
  epochOf: () => 1,
  claim: () => Promise.resolve(1),
  released: () => undefined,
  claimOf: () => undefined,
  lastClaim: () => 0,
  hasHome: () => false,
  outlives: () => false,
  tellEnd: () => false,
}
