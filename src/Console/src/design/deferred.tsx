import { lazy, Suspense, type ComponentType } from 'react'
import { patiently } from '../api/connection'

/** Loads a component when it is first rendered, so that its code does not delay the page. */
export function defer<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const Component: ComponentType<Props> = lazy(async () => ({ default: await patiently(load) }))
  return function Deferred(props) {
    return (
      <Suspense fallback={<span hidden aria-busy />}>
        <Component {...props} />
      </Suspense>
    )
  }
}
