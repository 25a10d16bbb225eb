import { toast } from '../shell/toasts'

const instead = 'Notifications will appear in the console while it is open.'

/** Asks for the right to notify. Browsers let a page do that when somebody clicked, and people know then what it is for. */
export async function mayNotify(): Promise<boolean> {
  if (!('Notification' in window)) {
    toast('wait', 'info', `Browser notifications are unavailable because they require HTTPS. ${instead}`)
    return false
  }
  const answer = Notification.permission === 'default' ? await Notification.requestPermission() : Notification.permission
  if (answer !== 'granted') toast('wait', 'info', `Your browser is blocking notifications from this site. ${instead}`)
  return answer === 'granted'
}

/** Shows a notification; false when the browser does not. One with the same tag, also of another tab, is replaced. */
export function notify(title: string, body: string, tag: string, onClick: () => void): boolean {
  if (!('Notification' in window) || Notification.permission !== 'granted') return false
  try {
    const shown = new Notification(title, { body, tag })
    shown.onclick = () => {
      window.focus()
      onClick()
      shown.close()
    }
    return true
  } catch {
    // Some telephones let only service workers notify.
    return false
  }
}
