// Declares a command that any trusted node accepts and the coordinator runs.
import { defineCommand } from 'troupe'
import { identity } from 'troupe/identity'
import type { AppCommand, AppCommandContext, FileContent, HttpBinding, InputOf } from 'troupe'
import type { Config } from '../config.ts'
import type { Coordinator } from '../service/coordinator.ts'
import type { RequestHandler, Service } from '../service/service.ts'
import type { Principal, World } from '../world/world.ts'

export type AcademyContext = AppCommandContext<Config, Service>

export interface OperationContext {
  readonly coordinator: Coordinator
  readonly world: World
  readonly user: Principal
  /** The same for all retries. */
  readonly requestId: string
  /** Runs the request's only transaction. Its result must be JSON. */
  readonly transact: <T>(work: () => T) => Promise<T>
  /** Returns the exact name of an existing user, who then has an account. */
  readonly findUser: (name: string) => Promise<string>
  /** Throws if the caller or a user from `findUser` has been removed meanwhile. `transact` calls it. */
  readonly checkUsers: () => void
}

type ParameterTable = NonNullable<Parameters<typeof defineCommand>[0]['parameters']>
/** A file crosses nodes without its methods. */
type Forwarded<I> = { readonly [K in keyof I]: I[K] extends FileContent ? Omit<FileContent, 'text'> : I[K] }

interface OperationSpec<P, R> {
  readonly name: string
  readonly summary: string
  readonly role: 'player' | 'developer' | 'teacher' | 'admin'
  /** Also open to the pupils of a class that may build. */
  readonly isBuilding?: true
  /** Below `/api/v1/academy`. */
  readonly route: `${HttpBinding['method']} /${string}`
  readonly risk?: 'low'
  readonly parameters?: P
  run(input: Forwarded<InputOf<P>>, context: OperationContext): R
  render?(result: Awaited<R>): string
  exitCode?(result: Awaited<R>): number
}

export interface Operation {
  readonly command: AppCommand
  readonly handler: RequestHandler
}

export function operation<P extends ParameterTable, R>({
  route,
  isBuilding,
  ...spec
}: OperationSpec<P, R>): Operation {
  const [method, path] = route.split(' ') as [HttpBinding['method'], string]
  const command = defineCommand<P, unknown, Config, Service>({
    ...spec,
    http: { method, path: `/academy${path}` },
    role: isBuilding ? 'player' : spec.role,
    async run(input, context) {
      if (isBuilding) await authorizeBuilding({ action: spec.name, role: spec.role }, context)
      return forward(spec.name, input, context)
    },
  })
  const handler: RequestHandler = async (coordinator, { id, user, input }) => {
    const { world, users, node } = coordinator
    if (method !== 'GET' && !user.isAdmin) coordinator.changeLimiter.take(user.id)
    const checks = [await users.enrol(user.id, user.generation)]
    const checkUsers = () => checks.forEach((check) => check())
    return spec.run(input as Forwarded<InputOf<P>>, {
      coordinator,
      world,
      user,
      requestId: id,
      checkUsers,
      transact: (work) =>
        coordinator.transactOnce(id, () => {
          checkUsers()
          return work()
        }),
      async findUser(name) {
        if (name === user.id) return name
        await users.refresh()
        const exact = world.users.get(name)?.id ?? (await identity(node).user(name)).id
        checks.push(await users.enrol(exact))
        return exact
      },
    })
  }
  return { command, handler }
}

async function authorizeBuilding(
  request: { action: string; role: string },
  context: AcademyContext,
): Promise<void> {
  const { app, node, caller } = context
  if (node.apps.roles.has(caller, request.role)) return
  const { mayBuild } = (await forward('academy account', {}, context)) as { mayBuild?: true }
  if (mayBuild !== true) await app.authorize(caller, request)
}

export function forward(
  name: string,
  input: object,
  { app, node, caller }: AcademyContext,
): Promise<unknown> {
  const entries = Object.entries(input).map(([key, value]: [string, unknown]) => {
    const file = Object(value) as Partial<FileContent>
    return [key, file.bytes instanceof Uint8Array ? { name: file.name, bytes: file.bytes } : value] as const
  })
  const generation = caller.attributes?.['generation'] as number | undefined
  const user = { id: caller.id, isAdmin: node.apps.roles.has(caller, 'admin'), generation }
  return app.state.request(name, user, Object.fromEntries(entries))
}

/** Drops the options that the caller left out. */
export function given<T extends object>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never
}
