// The actor that samples its node and answers queries about its history.
import { Fault, defineActor } from 'troupe'
import { errorText } from '../../shared/values.ts'
import { serviceOf } from '../service.ts'
import { Observer } from './observer.ts'
import { Sampler } from './sampler.ts'
import { TerminatedActors } from './terminated-actors.ts'
import type { NodeHealth } from '../finding.ts'
import type { Anomaly, SeriesData } from './history.ts'

export interface MonitorReport extends NodeHealth {
  readonly hasProvider: boolean
  readonly isProviderFull?: boolean | undefined
}

export interface SeriesReport extends SeriesData {
  /** The next values, for load series. */
  readonly forecast: readonly number[]
}

interface MonitorState {
  parts?: { readonly sampler: Sampler; readonly observer: Observer }
  report?: MonitorReport
  readonly terminated: TerminatedActors
}

export const monitor = defineActor('healing-monitor', {
  state: (): MonitorState => ({ terminated: new TerminatedActors() }),
  readOnly: ['report', 'series', 'seriesNames', 'anomalies'],
  started: (self) => self.after(0, 'sample'),
  stopping: (self) => self.state.parts?.sampler[Symbol.dispose](),
  on: {
    async sample(self): Promise<void> {
      const service = serviceOf(self)
      if (service === undefined) return self.after(100, 'sample')
      const { state } = self
      state.parts ??= {
        sampler: new Sampler(service),
        observer: new Observer(service.config, service.forecaster),
      }
      const { sampler, observer } = state.parts
      try {
        const sample = await sampler.read(observer.suspects)
        const health = observer.observe(sample, service.rules)
        state.terminated.add(sample.exhausted)
        for (const path of state.terminated.paths) {
          const mayExist = service.node.find(path) !== undefined
          if (mayExist && (await service.node.admin.actor(path)) !== undefined) state.terminated.remove(path)
        }
        const findings = [...health.findings, ...state.terminated.findings(sample.node)]
        state.report = {
          ...health,
          findings,
          hasProvider: service.provider !== undefined,
          isProviderFull: service.provider?.isFull?.(),
        }
      } catch (error) {
        service.warn('Cannot sample the node', errorText(error))
      }
      self.after(sampler.intervalMs, 'sample')
    },

    forget: (self, path: string): void => self.state.terminated.dismiss(path),
    relearn: (self, series: string): void => self.state.parts?.observer.relearn(series),
    report: (self): MonitorReport | undefined => self.state.report,

    // The loop's worker has the series of whole definitions.
    async seriesNames(self): Promise<string[]> {
      const shared = (await serviceOf(self)?.worker.running?.ask('seriesNames')) ?? []
      return [...(self.state.parts?.observer.history.names ?? []), ...shared].toSorted()
    },

    async anomalies(self): Promise<Anomaly[]> {
      const shared = (await serviceOf(self)?.worker.running?.ask('anomalies')) ?? []
      const own = self.state.parts?.observer.history.anomalies ?? []
      return [...own, ...shared].toSorted((a, b) => a.atMs - b.atMs)
    },

    async series(self, { name, count }: { name: string; count: number }): Promise<SeriesReport> {
      const service = serviceOf(self)
      const series =
        self.state.parts?.observer.history.get(name)?.last(count) ??
        (await service?.worker.running?.ask('series', { name, count }))
      if (series !== undefined) return { ...series, forecast: service?.forecaster.latest(name) ?? [] }
      throw new Fault('series-unknown', `Cannot find the series "${name}" on ${self.node.name}`, {
        hint: 'List the series with "healing series".',
      })
    },
  },
})
