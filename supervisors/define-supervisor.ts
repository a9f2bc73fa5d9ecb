// Defines supervisors with a static list of children.
import { inspect } from 'node:util'
import { compiled, defineActor } from '../runtime/definitions/definition.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { checkName } from '../runtime/contracts/path.ts'
import { recordField, invalidField } from './spec-field.ts'
import { admitChild, childSpec, listedDefaults, supervisionSpec } from './supervision-spec.ts'
import { localRef } from '../runtime/messaging/ref.ts'
import { queued } from '../runtime/cell/cell-flags.ts'
import type { ClusterPlace, Definition, Self } from '../runtime/definitions/actor.ts'
import type { ChildOptions, SupervisionSpec } from '../runtime/definitions/supervision.ts'
import type { Cell } from '../runtime/cell/cell.ts'

/** Maximum children in a static list. */
export const listedChildrenMax = 10_000

export interface ListedChild extends ChildOptions {
  /** One path segment, unique in the list. */
  readonly name: string
  readonly actor: Definition
  /** For the actor's state factory. */
  readonly args?: readonly unknown[]
  /** Cluster placement; defaults to the supervisor's location. */
  readonly place?: ClusterPlace
}

export interface SupervisorSpec extends Partial<SupervisionSpec> {
  /** Started sequentially and stopped in reverse. Permanent by default. */
  readonly children: readonly ListedChild[]
  /** The supervisor's own child spec. As in OTP, its shutdown has no timeout by default. */
  readonly child?: ChildOptions
  readonly version?: number
}

/** An entry of the `children` reply. */
export interface ChildState {
  readonly name: string
  readonly definition: string
  readonly restart: string
  readonly isAlive: boolean
}

/** Exported so that users can emit declarations for their supervisors. */
export interface SupervisorState {
  readonly listed: readonly ListedChild[]
}

export interface SupervisorTable {
  readonly children: (self: Self<SupervisorState>) => ChildState[]
}

/**
 * Defines a supervisor with a static list of children. It answers `children`.
 * @throws {Fault} `supervision-invalid` a field is unknown or out of range, or two children share a name
 * @throws {Fault} `name-invalid` `definition-invalid` of a child
 * @example
 * const shop = defineSupervisor('shop', {
 *   strategy: 'rest-for-one',
 *   children: [{ name: 'stock', actor: stock }, { name: 'till', actor: till }],
 * })
 */
export function defineSupervisor(
  name: string,
  spec: SupervisorSpec,
): Definition<[], SupervisorState, SupervisorTable> {
  const { children, child, version, ...rest } = spec
  const supervision = supervisionSpec(rest)
  checkList(name, children)
  const listed = children.map((line) => complete(line, supervision))
  const ownSpec = childSpec({ shutdownMs: Infinity, ...child })
  const definition = defineActor(name, {
    state: (): SupervisorState => ({ listed }),
    on: { children: statesOf },
    supervision,
    child: ownSpec,
    ...(version === undefined ? {} : { version }),
    async started(self) {
      for (const line of listed) await startListed(self, line)
    },
  })
  compiled(definition).childList = {
    digest: digestOf(listed),
    listed: listed.map((line) => ({
      name: line.name,
      restart: line.restart,
      actor: { name: line.actor.name },
    })),
  }
  compiled(definition).listedDirectives = new Map(
    listed.flatMap((line) => (line.directives === undefined ? [] : [[line.name, line.directives]])),
  )
  return definition
}

function startListed(
  self: Self<SupervisorState>,
  { actor, args = [], directives, ...options }: ListedChild,
): Promise<unknown> {
  // Supervision reads the rules from the supervisor's definition, which a placed child's node may lack.
  const portable = directives?.filter(({ error }) => error === undefined)
  return self.start(actor, { ...options, ...(portable && { directives: portable }) }, ...(args as never))
}

/**
 * Starts a listed child that has terminated, at its place among its siblings.
 * @returns undefined unless `parent` is a running supervisor that lists the name
 */
export function restoreListedChild(parent: Cell, name: string): Promise<unknown> | undefined {
  if (parent.definition.childList === undefined || parent.self === undefined || parent.isBusy)
    return undefined
  const self = parent.self as Self<SupervisorState>
  const { listed } = self.state
  const line = listed.find((one) => one.name === name)
  if (line === undefined) return undefined
  const laterNames = new Set(listed.slice(listed.indexOf(line) + 1).map((one) => one.name))
  const started = startListed(self, line)
  const child = parent.lastChild
  if (child?.name === name) {
    parent.unlink(child)
    parent.link(
      child,
      parent.children().find((sibling) => laterNames.has(sibling.name)),
    )
  }
  return started
}

function cellOf(self: Self<SupervisorState>): Cell {
  return localRef(self.ref).cellOrLast as Cell
}

/** Leaves out the children's versions, since a move upgrades their states, and the directives, which the target supplies. */
function digestOf(listed: readonly ListedChild[]): string {
  const lines = listed.map((line) => {
    const { actor, directives: _, ...options } = line
    return [actor.name, options]
  })
  const whole = { depth: 16, maxArrayLength: null, maxStringLength: null, breakLength: Infinity }
  const text = inspect(lines, { ...whole, compact: true, sorted: true, customInspect: false })
  return process.getBuiltinModule('node:crypto').hash('sha256', text, 'base64url')
}

/** Applies defaults and validates at definition time rather than at spawn. */
function complete(line: ListedChild, supervision: SupervisionSpec): ListedChild {
  const { name, actor, args, place, ...options } = line
  checkName(name)
  if (args !== undefined && !Array.isArray(args)) {
    throw invalidField(
      'args',
      args,
      'a list of arguments',
      `Give args of "${name}" as a list for its state factory.`,
    )
  }
  const { child } = compiled(actor).spec
  const defaults = child === undefined ? listedDefaults : childSpec(child, listedDefaults)
  const spec = childSpec(options, defaults)
  admitChild(supervision, spec)
  const { restart, significant, shutdownMs, backoff } = spec
  const whole = { name, actor, restart, significant, shutdownMs, args: args ?? [] }
  return {
    ...whole,
    ...(backoff === undefined ? {} : { backoff }),
    ...(options.directives === undefined ? {} : { directives: spec.directives }),
    ...(place === undefined ? {} : { place }),
  }
}

function statesOf(self: Self<SupervisorState>): ChildState[] {
  const alive = new Set(
    cellOf(self)
      .children()
      .flatMap(({ name, flags }) => ((flags & queued) === 0 ? name : [])),
  )
  return self.state.listed.map(({ name, actor, restart }) => ({
    name,
    definition: actor.name,
    restart: restart ?? 'permanent',
    isAlive: alive.has(name),
  }))
}

function checkList(name: string, children: readonly ListedChild[]): void {
  const attempt = `Cannot define supervisor "${name}"`
  if (!Array.isArray(children) || children.length > listedChildrenMax) {
    throw new Fault(
      'supervision-invalid',
      `${attempt}: children is not a list of up to ${listedChildrenMax}`,
      {
        hint: 'Give children: [{ name, actor }].',
      },
    )
  }
  const names = new Set<unknown>()
  for (const child of children as readonly unknown[]) {
    const own = recordField('children', child)['name']
    if (names.has(own)) {
      throw new Fault('supervision-invalid', `${attempt}: two children are called "${String(own)}"`, {
        hint: 'Give each child a unique name.',
      })
    }
    names.add(own)
  }
}
