// Subprocess entry for jobs that need their own network namespace.
import { inputOf, tell } from './parent.ts'
import { measureBulk } from './bulk.ts'
import { measureCuts } from './failover.ts'
import type { NetnsJob } from './netns.ts'
import type { Sample } from '../workload.ts'

const jobs: Readonly<Record<NetnsJob, () => Promise<Sample>>> = { bulk: measureBulk, cut: measureCuts }

tell(await jobs[await inputOf<NetnsJob>()]())
