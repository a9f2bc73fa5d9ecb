// Validates the merged settings with a schema derived from their table.
import * as Schema from 'effect/Schema'
import { configInvalid } from '../apps/app-config.ts'
import { issuePath } from '../commands/framework/validate-input.ts'
import { proxyHopsMax } from '../server/http/http-options.ts'
import { settingTable } from './settings.ts'
import type { AnyParameter } from '../commands/framework/parameters.ts'
import type { ConfigSources } from '../apps/app-config.ts'

const formats: Readonly<Record<string, Schema.Codec<unknown>>> = {
  threads: Schema.String.check(
    Schema.isPattern(/^(auto|[1-5]?\d|6[0-3])$/, { message: 'Expected auto, or 0 to 63' }),
  ),
  behindProxy: Schema.Union([
    Schema.Boolean,
    Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: proxyHopsMax })),
  ]),
  http: Schema.String.check(Schema.isPattern(/^([^/]*:)?\d{1,5}$/, { message: 'Expected HOST:PORT' })),
}

/** @throws {Fault} `config-invalid` */
export async function checkSettings(values: object, sources: ConfigSources): Promise<void> {
  const fields = Object.entries(settingTable).map(([key, parameter]) => {
    const value = formats[key] ?? schemaOf(parameter)
    return [key, Schema.optionalKey(parameter.isRepeated === true ? Schema.Array(value) : value)] as const
  })
  const schema = Schema.toStandardSchemaV1(Schema.Struct(Object.fromEntries(fields)))
  const [issue] = (await schema['~standard'].validate(values)).issues ?? []
  if (issue !== undefined) throw configInvalid(issuePath(issue).join('.'), issue.message, sources)
}

function schemaOf({
  kind,
  min = 0,
  max = Number.MAX_SAFE_INTEGER,
  choices = [],
}: AnyParameter): Schema.Codec<unknown> {
  if (kind === 'flag') return Schema.Boolean
  if (kind === 'choice') return Schema.Literals(choices)
  if (kind === 'count' || kind === 'duration')
    return Schema.Int.check(Schema.isBetween({ minimum: min, maximum: max }))
  return Schema.NonEmptyString
}
