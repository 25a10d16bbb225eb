import { Link, useLocation } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'
import { useMe } from '../api/session'
import { settings } from './pages'

// This page has no tab of its own. Users reach it from Advanced.
const assurance = '/assurance'

/** Whether the page that is shown is one of the settings. */
export const useInSettings = (): boolean => {
  const part = `/${useLocation().pathname.split('/')[1]}`
  return part === assurance || settings.some((p) => p.to === part)
}

/** The way between the pages of the settings, above each of them. */
export function SettingsMenu() {
  const path = useLocation().pathname
  const me = useMe()
  const menu = useRef<HTMLElement>(null)
  // A telephone shows a part of it: the page that one is on has to be among that.
  useEffect(() => {
    menu.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' })
  }, [path])
  if (!useInSettings()) return null
  return (
    <nav className="settings-menu" aria-label="Settings" ref={menu}>
      {settings.filter((p) => p.roles?.some(me.can) ?? true).map((p) => (
        <Link key={p.to} to={p.to} activeProps={{ 'aria-current': 'page' }} {...(path === assurance && p.to === '/operations' ? { 'aria-current': 'page' } : {})}>
          {p.name}
        </Link>
      ))}
    </nav>
  )
}
