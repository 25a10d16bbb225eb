import { expect, test } from 'vitest'
import { splitEdit } from './edits'

test('keeps every line of an edit, in its header or its change', () => {
  const header = '#!cavra edit unit /etc/systemd/system/a.service\n# version: new\n# then: systemctl daemon-reload\n'
  const edit = splitEdit(`${header}@@ -0,0 +1,2 @@\n+delete /etc/passwd\n+++ /dev/null\n`)
  expect(edit?.header).toBe(header)
  expect(edit?.change).toMatchObject({ action: 'create', name: '/etc/systemd/system/a.service' })
  expect(edit?.change.lines.map((line) => line.kind)).toEqual(['meta', 'added', 'added'])
})

test('leaves other commands whole', () => {
  expect(splitEdit('echo "#!cavra edit /a"\n# version: new\n@@')).toBeUndefined()
  expect(splitEdit(['#!cavra edit /a'])).toBeUndefined()
})
