using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Passes inputs to the script of a <c>shell: true</c> step without splicing values into the script text. A prologue assigns each value to
/// a variable as a single-quoted constant, and each template becomes a quoted reference to that variable. A quoting mistake can therefore
/// produce wrong arguments but never run a command.
/// </summary>
/// <remarks>
/// Templates are rejected where a reference would not remain one word of data: in single quotes, comments, here-documents and backquotes.
/// In code that the script passes to another interpreter, the value is quoted for that interpreter or rejected (see
/// <see cref="CodeWalk"/>). Shell arithmetic is allowed only on injection-safe inputs.
/// </remarks>
internal static class ShellInputs
{
    /// <summary>Returns an error message if the script's templates cannot be substituted safely, or null.</summary>
    /// <param name="isHarmless">Returns whether an input is injection-safe (see <see cref="HarmlessInputs"/>).</param>
    public static string? Problem(string script, Func<string, bool>? isHarmless = null)
    {
        if (script.Contains(ShellScript.ReservedPrefix, StringComparison.Ordinal))
            return $"names that start with {ShellScript.ReservedPrefix} are reserved";
        var inputs = InputTemplate.Parse(script).OfType<TemplatePart.Input>().ToList();
        if (inputs.Count == 0)
            return null;
        var interpreter = ScriptInterpreter.Of(script);
        if (interpreter is { IsShell: false })
        {
            var code = inputs.Find(i => isHarmless?.Invoke(i.Name) != true);
            return code is null ? null : ReadsAsCode(interpreter.Program, InputTemplate.Written(code.Name));
        }

        var contexts = ShellScript.Contexts(script, inputs.Select(i => i.Index), ShellScript.IsBash(interpreter?.Program));
        var computed = inputs.Find(i => contexts[i.Index] == ScriptContext.Arithmetic && isHarmless?.Invoke(i.Name) != true);
        if (computed is not null)
            return $"the shell would evaluate {InputTemplate.Written(computed.Name)} as an arithmetic expression; set `type: integer` on the input";
        var bad = inputs.FirstOrDefault(i => contexts[i.Index] is ScriptContext.Other or ScriptContext.SingleQuoted);
        if (bad is not null)
            return $"{InputTemplate.Written(bad.Name)} cannot be quoted safely in this position; put it outside quotes or inside double quotes";
        return InputPlaces.OfScript(script, isHarmless).Find(p => p.Problem is not null) is { } place
            ? $"{place.Problem}. {HarmlessInputs.Advice}"
            : null;
    }

    /// <summary>
    /// Returns the script with a prologue of variable assignments and with each template replaced by a variable reference.
    /// <paramref name="values"/> must contain every declared input.
    /// </summary>
    public static string Fill(string script, IReadOnlyDictionary<string, string> values)
    {
        if (!InputTemplate.HasTemplate(script))
            return script;
        if (ScriptInterpreter.Of(script) is { IsShell: false })
            return InputSubstitution.Fill(script, values);
        (script, var given) = ListInputs.Expand(script, values);
        var inputs = InputTemplate.Parse(script).OfType<TemplatePart.Input>().ToList();
        var places = InputPlaces.OfScript(script);
        var contexts = ShellScript.Contexts(script, inputs.Select(i => i.Index), ShellScript.IsBash(ScriptInterpreter.Of(script)?.Program));
        var variables = new string[inputs.Count];
        var prologue = new StringBuilder();
        var set = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < inputs.Count; i++)
        {
            // A value that is quoted for another interpreter gets its own numbered variable. The names cannot collide, because input names
            // never start with a digit.
            var (value, isItem) = given[i];
            // Strip leading zeros in arithmetic, because the shell would parse the number as octal.
            var written =
                contexts[inputs[i].Index] == ScriptContext.Arithmetic
                && long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
                    ? number.ToString(CultureInfo.InvariantCulture)
                    : places[i].Write(value);
            var name = inputs[i].Name.Replace('.', '_');
            variables[i] = ShellScript.ReservedPrefix + (written == value && name == inputs[i].Name && !isItem ? "" : $"{i + 1}_") + name;
            if (set.Add(variables[i]))
                prologue.Append(variables[i]).Append('=').Append(ShellQuoting.QuoteAlways(written)).Append('\n');
        }

        // Insert the prologue after the shebang, which must remain the first line.
        var text = Reference(script, variables, contexts);
        var start = text.StartsWith("#!", StringComparison.Ordinal) ? text.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;
        return text.Insert(start, prologue.ToString());
    }

    private static string ReadsAsCode(string program, string template) =>
        $"{program} would interpret the value of {template} as code; write the command as a list and pass the value after the code: [{program}, -c, "
            + $"..., \"{template}\"]";

    private static string Reference(string script, string[] variables, IReadOnlyDictionary<int, ScriptContext> contexts)
    {
        var parts = InputTemplate.Parse(script);
        var text = new StringBuilder();
        var next = 0;
        foreach (var part in parts)
        {
            text.Append(part switch
            {
                TemplatePart.Literal literal => literal.Text,
                TemplatePart.Input input when contexts[input.Index] == ScriptContext.DoubleQuoted => $"${{{variables[next++]}}}",
                TemplatePart.Input input when contexts[input.Index] == ScriptContext.Arithmetic => $"(${{{variables[next++]}}})",
                TemplatePart.Input => $"\"${{{variables[next++]}}}\"",
                TemplatePart.Unknown unknown => unknown.Text,
                _ => "",
            });
        }

        return text.ToString();
    }
}
