import { Icon, type IconName } from '../design/Icon'
import { setTheme, useTheme, type Theme } from './theme'

const themes: { id: Theme; icon: IconName; name: string }[] = [
  { id: 'system', icon: 'system', name: 'System' },
  { id: 'light', icon: 'sun', name: 'Light' },
  { id: 'dark', icon: 'moon', name: 'Dark' },
]

/** Light, dark, or as the system is. */
export function ThemeChoice() {
  const theme = useTheme()
  return (
    <div className="theme" role="radiogroup" aria-label="Theme">
      {themes.map((t) => (
        <button key={t.id} type="button" role="radio" aria-checked={theme === t.id} aria-label={t.name} title={t.name} onClick={() => setTheme(t.id)}>
          <Icon name={t.icon} size={14} /> { t.name}
        </button>
      ))}
    </div>
  )
}
