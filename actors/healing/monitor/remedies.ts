// The schema of the actions that a check or a rule names.
import * as v from 'valibot'
import { object, record } from '../../shared/schemas.ts'
import { listOf, text } from '../../shared/settings.ts'
import type { Schema } from '../../shared/schemas.ts'
import type { Remedy } from '../finding.ts'

export const remedies: Schema<Remedy[]> = listOf(
  object({ action: text, args: v.nullish(record, () => ({})) }),
)
