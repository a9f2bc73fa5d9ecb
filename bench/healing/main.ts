// Measures repairs, false alarms, detection quality, forecast error and the cost of monitoring.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { faults } from './faults.ts'
import { healthyApps } from './healthy-apps.ts'
import { simulate } from './healthy-day.ts'
import { detectorScore, forecastErrors } from './models.ts'
import { hasNab, loadNab } from './nab.ts'
import { isAboutMachine } from './trial.ts'
import { outages, runOutage } from './outages.ts'
import type { Workloads } from '../standalone.ts'
import type { TrialResult } from './trial.ts'
import type { LabelledSeries } from './nab.ts'

export const workloads: Workloads = {
  /** Faulty and healthy applications run in separate processes, so that a fault cannot disturb a healthy one. */
  async applications(report) {
    const names = [Object.keys(faults), Object.keys(healthyApps)]
    const groups = names.flatMap((all) => [all.slice(0, 6), all.slice(6)])
    const [off, ...on] = await Promise.all([
      trials('off', ...names.flat()),
      ...groups.map((group) => trials('on', ...group)),
    ])
    for (const [peer, results] of [
      ['healing on', on.flat()],
      ['healing off', off],
    ] as const) {
      const add = (metric: string, value: number | undefined, unit = ''): void =>
        value === undefined ? undefined : report({ peer, metric, value, unit })
      const [broken, well] = [true, false].map((isFault) =>
        results.filter(([name]) => name in faults === isFault),
      ) as [Results, Results]
      for (const [name, { alertedMs, repairedMs, alerts, incidents, lost }] of results) {
        add(`${name} alerted`, alertedMs, 'ms')
        add(`${name} repaired`, repairedMs, 'ms')
        add(`${name} lost`, lost || undefined, 'messages')
        const outcomes = incidents.map(
          ({ kind, action, status }) => `${kind}: ${action ?? 'no action'}, ${status}`,
        )
        add(`${name} alerts`, alerts || undefined, `(${outcomes.join('; ')})`)
      }
      add(
        'faults repaired',
        broken.filter(([, { repairedMs }]) => repairedMs !== undefined).length,
        `of ${broken.length}`,
      )
      add('faults alerted', broken.filter(([, { alerts }]) => alerts > 0).length, `of ${broken.length}`)
      add(
        'false incidents',
        well.flatMap(([, { incidents }]) => incidents).filter((one) => !isAboutMachine(one)).length,
      )
      add(
        'incidents about the machine',
        results.flatMap(([, { incidents }]) => incidents).filter(isAboutMachine).length,
      )
      add(
        'healthy applications harmed',
        well.filter(([, { hasFailed }]) => hasFailed).length,
        `of ${well.length}`,
      )
      add(
        'lost work',
        results.reduce((sum, [, { lost }]) => sum + lost, 0),
        'messages',
      )
    }
  },

  async outages(report) {
    for (const everyMs of [250, 5_000]) {
      for (const [name, outage] of Object.entries(outages)) {
        const { alertedMs, alerts } = await runOutage(outage, everyMs)
        const peer = `a request every ${everyMs} ms`
        report({ peer, metric: `${name} alerted`, value: alertedMs, unit: 'simulated ms' })
        report({ peer, metric: `${name} alerts`, value: alerts.length, unit: '' })
      }
    }
  },

  async 'healthy-day'(report) {
    report({ peer: 'troupe', metric: 'incidents', value: simulate(86_400).length, unit: 'per day' })
  },

  async nab(report) {
    for (const [metric, corpus] of Object.entries(halves() ?? {}))
      report({
        peer: 'troupe',
        metric: `${metric} series`,
        value: detectorScore(corpus),
        unit: 'standard score',
      })
  },

  async forecast(report) {
    const parts = halves()
    if (parts === undefined) return
    for (const [seen, unseen] of [
      ['odd', 'even'],
      ['even', 'odd'],
    ] as const) {
      for (const [peer, value] of Object.entries(forecastErrors(parts[seen], parts[unseen])))
        report({ peer, metric: `error on ${unseen} series`, value, unit: 'standard deviations' })
    }
  },

  /** Uses the built package, because the source takes about twice the memory. */
  async overhead(report) {
    const runs = Object.entries({
      healing: ['healing'],
      'its dependencies': ['governance'],
      'no app': [],
    }).map(async ([peer, apps]) => {
      const args = [join(import.meta.dirname, 'overhead-entry.ts'), ...apps]
      const { stdout } = await promisify(execFile)(process.execPath, args)
      const { cpuPercent, rssMiB } = JSON.parse(stdout) as { cpuPercent: number; rssMiB: number }
      report({ peer, metric: 'cpu', value: cpuPercent, unit: '% of a core' })
      report({ peer, metric: 'memory', value: rssMiB, unit: 'MiB' })
    })
    await Promise.all(runs)
  },
}

type Results = [string, TrialResult][]

async function trials(...words: string[]): Promise<Results> {
  const args = ['--conditions=troupe-source', join(import.meta.dirname, 'trials-entry.ts'), ...words]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  return Object.entries(JSON.parse(stdout) as Record<string, TrialResult>)
}

function halves(): Record<'all' | 'odd' | 'even', LabelledSeries[]> | undefined {
  if (!hasNab) {
    console.error('Skipped: the folder TROUPE_TEST_DATA has no nab/; see CONTRIBUTING.md.')
    return undefined
  }
  const all = loadNab()
  return {
    all,
    odd: all.filter((_, index) => index % 2 === 0),
    even: all.filter((_, index) => index % 2 === 1),
  }
}
