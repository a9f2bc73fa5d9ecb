// The public API of the patterns.
export { defineCron } from './cron.ts'
export { nextCronTime } from './cron-time.ts'
export type { CronJob, CronRun, CronSpec, CronStatus } from './cron.ts'
export type { CronSchedule } from './cron-time.ts'
export type { RetryPolicy } from './retry.ts'
