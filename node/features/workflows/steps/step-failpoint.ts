// Lets a simulation observe the steps of a workflow, and make the function of a step throw.
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { StepRequest } from './step-request.ts'

/** Called before each attempt on that host. What it throws counts as thrown by the step. */
export const stepFailpoints: WeakMap<Host, (path: string, request: StepRequest) => void> = new WeakMap()

/** Called within the workflow's own call of `flow`, also in a replay. */
export const stepObservers: Set<(request: StepRequest) => void> = new Set()

/** Called with what the function of a workflow has thrown, also in a replay. */
export const failureObservers: Set<(error: unknown) => void> = new Set()

/** Called within each attempt of a step or compensation. It returns the function to call at the attempt's end. */
export const attemptObserver: {
  begins?:
    | ((path: string, request: StepRequest) => (outcome: 'returned' | 'threw', error?: unknown) => void)
    | undefined
} = {}
