// What the healing commands have in common.
import { param } from 'troupe'
import type { AppCommandContext, Parameter } from 'troupe'
import type { Config } from '../config.ts'
import type { Service } from '../service.ts'

export type Context = AppCommandContext<Config, Service>

export const incidentId: Parameter<number> = param.count('incident number', {
  min: 1,
  max: Number.MAX_SAFE_INTEGER,
})
