import { Link, useLocation } from '@tanstack/react-router'
import { Fragment, type ReactNode } from 'react'
import { useMe } from '../api/session'
import { findArea, isListed } from './pages'

/** Links to the other pages of the current area: tabs, or a sidebar if the pages are grouped. */
export function AreaMenu(): ReactNode {
  const path = useLocation().pathname
  const me = useMe()
  const area = findArea(path)
  if (!area || area.pages.length === 1 || !area.pages.some((page) => page.to === path)) return null
  const pages = area.pages.filter((page) => isListed(page, me.can))
  return (
    <nav className={area.pages[0].group ? 'area-menu grouped' : 'area-menu'} aria-label={area.name}>
      {pages.map((page, index) => (
        <Fragment key={page.to}>
          {page.group !== pages[index - 1]?.group && <span className="area-group">{page.group}</span>}
          <Link to={page.to}>{page.name}</Link>
        </Fragment>
      ))}
    </nav>
  )
}
