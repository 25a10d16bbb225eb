import type { Host } from '../api/shapes'
import { Chip } from '../design/Mark'

/** Shows why steps cannot run on a host, if they cannot. */
export function HostWarnings({ host }: { host: Host }) {
  return (
    <>
      {host.missing_since && (
        <Chip tone="wait" icon="unknown" title="This host was removed from its original inventory, so steps no longer run on it">
          missing
        </Chip>
      )}
      {!host.key_credential && !host.certificate && (
        <Chip tone="wait" icon="waiting" title="Steps cannot log in without an SSH key">
          no key
        </Chip>
      )}
      {host.host_keys.length === 0 && (
        <Chip tone="wait" icon="waiting" title="Steps cannot connect without a host key">
          no host key
        </Chip>
      )}
    </>
  )
}
