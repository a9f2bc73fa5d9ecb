// The job of `cron.json.br`, which release 0.7.0 has stored with `store-cron.ts`.
import { defineCron } from 'troupe'

export const schedule = { pattern: '* * * * * *', payload: { since: new Date(5) } }
export const job = { runs: [] as unknown[], end: Promise.withResolvers<void>() }
export const sweep = defineCron('sweep', {
  run(_, { scheduledMs, payload }) {
    job.runs.push({ scheduledMs, payload })
    return job.end.promise
  },
})
