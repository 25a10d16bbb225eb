const variablePrefix = 'cavra_input_'
const maxValueLength = 1000

/**
 * Returns an equivalent script with the input values in place of the generated variables, for display only.
 * Keep in step with ScriptInputFormatter.cs. Both are tested against script-inputs.json.
 */
export function showInputValues(script: string): string {
  if (!script.includes(variablePrefix)) return script
  const codeStart = /^#![^\n]*\n(?:set -eu # ad hoc command\n)?/.exec(script)?.[0].length ?? 0
  const values = new Map<string, string>()
  let body = script.slice(codeStart)
  for (const [line, name = '', value = ''] of body.matchAll(/cavra_input_(\w+)='((?:[^'\n]|'\\'')*)'\n/gy)) {
    values.set(name, value.replaceAll(`'\\''`, "'"))
    body = body.slice(line.length)
  }
  if ([...values.values()].some((value) => value.length > maxValueLength)) return script

  const parts = body.split('${' + variablePrefix)
  if (parts.some((part) => part.includes(variablePrefix))) return script
  let previous = parts[0] ?? ''
  let text = script.slice(0, codeStart) + previous
  for (const part of parts.slice(1)) {
    const end = part.indexOf('}')
    const value = end < 0 ? undefined : values.get(part.slice(0, end))
    if (value === undefined || previous.endsWith('\\')) return script
    // Without the empty quotes, the value would read as part of the preceding variable's name.
    if (/\$\w*$/.test(previous)) text += '""'
    text += value.replaceAll(/[\\"$`]/g, '\\$&') + part.slice(end + 1)
    previous = part
  }
  return text
}
