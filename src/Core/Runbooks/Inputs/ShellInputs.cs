using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// How inputs reach a script of a <c>shell: true</c> step. Values are never spliced into the text: a prologue in front of the script sets one
/// variable per input to a single-quoted constant, and each template becomes a quoted reference to it. A wrong guess about quoting can so give wrong
/// words, never a command. Templates are refused where a reference would not stay one word of data: single quotes, comments, here-documents,
/// backquotes. In a text that the script hands to another interpreter the value is quoted for that one, or refused (<see
/// cref="CodeWalk"/>). The shell computes only with inputs that no value can make code of.
/// </summary>
internal static class ShellInputs
{
    /// <summary>Why the script's templates cannot be filled safely, or null.</summary>
    /// <param name="isHarmless">Inputs that no value can make code of (<see cref="HarmlessInputs"/>).</param>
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

    /// <summary>The script with its prologue and references. <paramref name="values"/> holds every declared input.</summary>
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
            // Where another program reads the value as part of its code, a variable of its own holds it quoted. No input's name starts with a digit.
            var (value, isItem) = given[i];
            // The shell reads a number that begins with 0 as an octal one.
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

        // The first line stays the first, because it names the interpreter.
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
