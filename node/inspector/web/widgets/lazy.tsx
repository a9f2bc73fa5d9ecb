// Components whose libraries are downloaded when they are first shown.
import { lazy, Suspense } from 'react'
import { Loading } from '../components/states.tsx'
import type { ComponentType, ReactNode } from 'react'

export const Chart = onDemand(() => import('./chart.tsx'))
export const Editor = onDemand(() => import('./editor.tsx'))
export const Graph = onDemand(() => import('./graph.tsx'))
export const Terminal = onDemand(() => import('./terminal.tsx'))

function onDemand<P extends object>(
  load: () => Promise<{ default: ComponentType<P> }>,
): (props: P) => ReactNode {
  const Component = lazy(load)
  return (props) => (
    <Suspense fallback={<Loading />}>
      <Component {...props} />
    </Suspense>
  )
}
