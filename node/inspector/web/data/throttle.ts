// Limits how often typing, scrolling or dragging causes a request.
import { useEffect, useRef, useState } from 'react'

/** Follows a value, changing at most once per interval and always ending on the latest. */
export function useThrottled<T extends string | number>(value: T, intervalMs: number): T {
  const [current, setCurrent] = useState(value)
  const changedMs = useRef(0)
  useEffect(() => {
    const timer = setTimeout(
      () => {
        changedMs.current = performance.now()
        setCurrent(value)
      },
      changedMs.current + intervalMs - performance.now(),
    )
    return () => clearTimeout(timer)
  }, [value, intervalMs])
  return current
}
