// Gives an app's command its tenant: the parameter, the check of the caller's role, and the scope in which it runs.
import { text } from '../../commands/framework/parameters.ts'
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import type { Access } from '../../commands/framework/access.ts'
import type { AnySignature } from '../../commands/framework/signature.ts'
import type { BoundCommand } from '../../commands/runner.ts'
import type { Tenants } from './tenants.ts'

const tenantParameter = { ...text("the tenant's id"), place: 'option' } as const

/** The members that replace those of the command. */
export function tenantBinding(
  tenants: Tenants,
  access: Access,
  app: string,
  command: AnySignature,
): Partial<BoundCommand> {
  if (!tenants.takesTenant(command))
    return {
      async admit(caller, request) {
        await access.authorize(caller, request)
        return { caller, scope: tenants.fixedScope(app, command) }
      },
    }
  return {
    takesTenant: true,
    parameters: { ...command.parameters, tenant: tenantParameter },
    inputSchema: command.inputSchema && besideTenant(command.inputSchema),
    admit: (caller, request) => tenants.admit(caller, request.input?.['tenant'], request),
  }
}

/** A read's own schema knows nothing of the tenant, and may refuse unknown keys. */
function besideTenant({ '~standard': standard }: StandardSchemaV1): StandardSchemaV1 {
  const validate = (given: unknown): ReturnType<typeof standard.validate> => {
    const { tenant: _, ...own } = given as Record<string, unknown>
    return standard.validate(own)
  }
  const { jsonSchema } = standard as Partial<StandardJSONSchemaV1.Props>
  const input: StandardJSONSchemaV1.Converter['input'] = (options) => {
    const { properties, required = [], ...rest } = jsonSchema?.input(options) ?? {}
    const tenant = { type: 'string', description: tenantParameter.summary }
    return {
      ...rest,
      properties: { ...(properties as object), tenant },
      required: [...(required as string[]), 'tenant'],
    }
  }
  const { version, vendor } = standard
  return {
    '~standard': { version, vendor, validate, ...(jsonSchema && { jsonSchema: { ...jsonSchema, input } }) },
  }
}
