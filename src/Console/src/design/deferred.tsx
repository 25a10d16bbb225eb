import { lazy, Suspense, useState, type ComponentType } from 'react'
import { patiently } from '../api/connection'
import { Icon } from './Icon'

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

/** Shows a plain button until the first click, which loads a menu or popover that starts open. */
export function deferUntilClick<Props extends { label: string }>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const Component: ComponentType<Props> = lazy(async () => ({ default: await patiently(load) }))
  return function DeferredUntilClick(props) {
    const [wasClicked, setClicked] = useState(false)
    const button = (
      <button type="button" className="button small" aria-expanded={false} onClick={() => setClicked(true)}>
        {props.label} <Icon name="down" size={14} />
      </button>
    )
    return wasClicked ? <Suspense fallback={button}><Component {...props} /></Suspense> : button
  }
}
