// Runs an async function whenever its key changes.
import { useEffect, useState } from 'react'

export function useAsync<T>(key: string, load: (key: string) => Promise<T>): { data?: T; error?: unknown } {
  const [state, setState] = useState<{ data?: T; error?: unknown }>({})
  useEffect(() => {
    let isCurrent = true
    load(key).then(
      (data) => isCurrent && setState({ data }),
      (error: unknown) => isCurrent && setState({ error }),
    )
    return () => {
      isCurrent = false
    }
  }, [key, load])
  return state
}
