// The state that buttons and forms share: permission, progress and what follows an action.
import { useState } from 'react'
import { refreshAll } from '../data/queries.ts'
import { toast } from './toasts.tsx'
import { useSession } from '../data/session.ts'

export interface ActionProps {
  /** The role without which the action is disabled. */
  readonly requires?: string | undefined
  /** Shown when the action has succeeded. */
  readonly success?: string | undefined
  readonly disabled?: boolean | undefined
}

interface Action {
  readonly buttonProps: { disabled: boolean; title: string | undefined; 'aria-disabled': boolean }
  run(action: () => unknown, onError: (error: unknown) => void): Promise<void>
}

export function useAction({ requires = 'public', success, disabled = false }: ActionProps): Action {
  const [isBusy, setBusy] = useState(false)
  const isAllowed = useSession().can(requires)
  return {
    // A busy button is not `disabled`, because it would lose the focus.
    buttonProps: {
      disabled: disabled || !isAllowed,
      title: isAllowed ? undefined : `Needs the role "${requires}"`,
      'aria-disabled': isBusy,
    },
    async run(action, onError) {
      if (isBusy) return
      try {
        const result = action()
        if (result instanceof Promise) {
          setBusy(true)
          await result.finally(refreshAll)
        }
        if (success !== undefined) toast(success)
      } catch (error) {
        onError(error)
      } finally {
        setBusy(false)
      }
    },
  }
}
