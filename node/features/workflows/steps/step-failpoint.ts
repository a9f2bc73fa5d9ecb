// Lets a simulation make the function of a step throw.
import type { Host } from '../../../../runtime/cell.ts'
import type { StepRequest } from './step-request.ts'

/** Called before each attempt on that host. What it throws counts as thrown by the step. */
export const stepFailpoints: WeakMap<Host, (path: string, request: StepRequest) => void> = new WeakMap()
