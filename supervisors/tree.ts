// Implements a runtime's supervision, creating a supervisor per parent on demand.
import { down, ended, halting, queued, unready } from '../runtime/cell/cell-flags.ts'
import { awaitsRemoteParent, finish } from '../runtime/lifecycle/termination.ts'
import { failedExit, STOPPED } from '../runtime/protocol/exit.ts'
import { directiveFor } from './directive.ts'
import { shouldRestart, Supervisor } from './supervisor.ts'
import {
  admitChild,
  childSpec,
  spawnedDefaults,
  supervisionDefaults,
  supervisionSpec,
} from './supervision-spec.ts'
import { haltAndReport, takeOrder } from './remote-child.ts'
import { continueStarts } from '../runtime/lifecycle/start-order.ts'
import type { Envelope } from '../runtime/protocol/envelope.ts'
import type { CapturedChild, CapturedSupervisor } from './supervisor.ts'
import type { Cell, Supervision } from '../runtime/cell/cell.ts'
import type { ActorDefinition } from '../runtime/definitions/definition.ts'
import type { Exit } from '../runtime/protocol/exit.ts'
import type { Fault } from '../runtime/faults/fault.ts'
import type {
  ChildSpec,
  Directive,
  RespawnOptions,
  SupervisionSpec,
} from '../runtime/definitions/supervision.ts'

/** A definition's specs, checked once. */
interface Specs {
  readonly supervision: SupervisionSpec
  readonly child: ChildSpec
}

/** Restart history of a cell and its children. */
interface CapturedSupervision {
  readonly child: CapturedChild | undefined
  readonly children: CapturedSupervisor | undefined
  /** Its place in the start order, if it has yet to start completely. */
  readonly start?: 'unready' | 'queued'
}

/** Spawn options unrelated to supervision. */
const spawnKeys = ['name'] as const

export class SupervisionTree implements Supervision {
  readonly #specs = new WeakMap<ActorDefinition, Specs>()

  childSpec(definition: ActorDefinition, options: RespawnOptions | undefined, parent: Cell): ChildSpec {
    if (options?.hasRun !== undefined) {
      const { hasRun: _, ...own } = options
      return this.childSpec(definition, own, parent)
    }
    if (options?.remoteParent !== undefined) {
      const { remoteParent, ...own } = options
      return { ...this.childSpec(definition, own, parent), remoteParent }
    }
    const { child } = this.#specsOf(definition)
    const spec = options === undefined ? child : childSpec(options, child, spawnKeys)
    if (spec.significant) admitChild(this.#specsOf(parent.definition).supervision, spec)
    return spec
  }

  directive(cell: Cell, error: unknown): Directive {
    const { parent, spec, host } = cell
    const above =
      spec.remoteParent === undefined
        ? parent?.definition
        : host.services?.findDefinition(spec.remoteParent.definition)
    const rules = above === undefined ? [] : this.#specsOf(above).supervision.directives
    const listed = above?.listedDirectives?.get(cell.name)
    const own = listed ?? spec.directives
    return directiveFor(own === undefined ? rules : [...rules, ...own], error)
  }

  retriesIndefinitely(cell: Cell): boolean {
    const { restart, backoff } = cell.spec
    return restart !== 'temporary' && (backoff !== undefined || this.#supervisorOf(cell).replacesExhausted)
  }

  failed(cell: Cell, fault: Fault, directive: Directive): void {
    const exit = failedExit(fault)
    // A root has the guardian above it, which cannot fail.
    const canEscalate = cell.parent?.parent !== undefined && !cell.isStopOrdered
    const { remoteParent } = cell.spec
    if (remoteParent !== undefined && (cell.flags & (halting | ended)) === 0)
      haltAndReport(cell, remoteParent.proxy, exit, directive)
    else if (directive === 'restart') this.#supervisorOf(cell).failed(cell, fault)
    else if (directive === 'escalate' && canEscalate) this.#escalate(cell, exit, fault)
    else this.#supervisorOf(cell).giveUp(cell, fault)
  }

  ended(cell: Cell, exit: Exit): void {
    // Most exits need no restart, so avoid allocating a supervisor.
    if (shouldRestart(cell, exit)) this.#supervisorOf(cell).ended(cell, exit)
    else finish(cell, exit)
  }

  stopDown(cell: Cell): void {
    if (awaitsRemoteParent(cell)) finish(cell, cell.extras.exit ?? STOPPED)
    else this.#supervisorOf(cell).stopDown(cell)
  }

  ordered(cell: Cell, envelope: Envelope): void {
    takeOrder(cell, envelope)
  }

  restart(cell: Cell): void {
    this.#supervisorOf(cell).restartManually(cell)
  }

  childRemoved(parent: Cell, child: Cell): void {
    const supervisor = parent.extrasIfAny?.supervisor
    if (supervisor instanceof Supervisor) supervisor.childRemoved(child)
    else if (child.spec.significant && !child.isStopOrdered) this.#of(parent).childRemoved(child)
    if ((child.flags & unready) !== 0) continueStarts(parent)
  }

  isActing(parent: Cell): boolean {
    const supervisor = parent.extrasIfAny?.supervisor
    return supervisor instanceof Supervisor && supervisor.isActing
  }

  capture(cell: Cell): CapturedSupervision | undefined {
    const above = cell.parent?.extrasIfAny?.supervisor
    const own = cell.extrasIfAny?.supervisor
    const child = above instanceof Supervisor ? above.captureChild(cell) : undefined
    const children = own instanceof Supervisor ? own.capture() : undefined
    if ((cell.flags & unready) !== 0)
      return { child, children, start: (cell.flags & queued) === 0 ? 'unready' : 'queued' }
    return child === undefined && children === undefined ? undefined : { child, children }
  }

  restore(cell: Cell, captured: unknown): void {
    if (captured === undefined) return
    // Produced by `capture` in a runtime of the same version.
    const { child, children, start } = captured as CapturedSupervision
    if (start !== undefined) cell.flags |= start === 'queued' ? queued | unready : unready
    if (child !== undefined) this.#supervisorOf(cell).restoreChild(cell, child)
    if (children !== undefined) this.#of(cell).restore(children)
  }

  resume(cell: Cell): void {
    const supervisor = cell.extrasIfAny?.supervisor
    if (supervisor instanceof Supervisor) supervisor.resume()
  }

  scheduleStart(cell: Cell, delayMs: number): void {
    this.#supervisorOf(cell).scheduleStart(cell, delayMs)
  }

  #specsOf(definition: ActorDefinition): Specs {
    let specs = this.#specs.get(definition)
    if (specs === undefined) {
      const { supervision, child } = definition.spec
      specs = {
        supervision: supervision === undefined ? supervisionDefaults : supervisionSpec(supervision),
        child: child === undefined ? spawnedDefaults : childSpec(child),
      }
      this.#specs.set(definition, specs)
    }
    return specs
  }

  /** Never called for the guardian, which has no supervisor. */
  #supervisorOf(cell: Cell): Supervisor {
    return this.#of(cell.parent ?? cell)
  }

  #of(parent: Cell): Supervisor {
    const { supervisor } = parent.extras
    if (supervisor instanceof Supervisor) return supervisor
    const made = new Supervisor(parent, this.#specsOf(parent.definition).supervision, (child, exit, fault) =>
      this.#escalate(child, exit, fault),
    )
    parent.extras.supervisor = made
    return made
  }

  /** Terminates the child and fails its parent. */
  #escalate(child: Cell, exit: Exit, fault: Fault): void {
    const parent = child.parent ?? child
    const supervisor = this.#of(parent)
    if ((parent.flags & (down | halting | ended)) !== 0) {
      supervisor.end(child, exit)
      return
    }
    const { events } = parent.host
    parent.extras.lastFault = fault
    events.emit('escalated', parent, fault)
    events.emit('failed', parent, fault)
    const directive = this.directive(parent, fault)
    // Set `down` first, so removing a significant child does not trigger auto-shutdown.
    parent.flags |= down
    supervisor.end(child, exit)
    // An escalated failure cannot be resumed.
    this.failed(parent, fault, directive === 'resume' ? 'restart' : directive)
  }
}
