using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Passes inputs to the script of a <c>shell: true</c> step without splicing values into the script text. A prologue assigns each value to
/// a variable as a single-quoted constant, and each template becomes a quoted reference to that variable. A quoting mistake can therefore
/// produce wrong arguments but never run a command.
/// </summary>
/// <remarks>
/// Templates are rejected where a reference would not remain one word of data: in single quotes, comments, backquotes and quoted here-documents.
/// In code that the script passes to another interpreter, the value is quoted for that interpreter or rejected (see
/// <see cref="CodeInjectionAnalyzer"/>). Shell arithmetic is allowed only on injection-safe inputs.
/// </remarks>
internal static class ShellInputBinder
{
    /// <summary>Returns an error message if the script's templates cannot be substituted safely, or null.</summary>
    /// <param name="isSafeInput">Returns whether an input is injection-safe (see <see cref="SafeInputClassifier"/>).</param>
    public static string? ValidateTemplates(string script, Func<string, bool>? isSafeInput = null)
    {
        if (script.Contains(ShellScriptParser.ReservedPrefix, StringComparison.Ordinal))
            return $"names that start with {ShellScriptParser.ReservedPrefix} are reserved";
        var inputs = InputTemplateParser.Parse(script).OfType<TemplatePart.InputReference>().ToList();
        if (inputs.Count == 0)
            return null;
        var interpreter = ShebangInterpreter.FromScript(script);
        if (interpreter is { IsShell: false })
        {
            var unsafeInput = inputs.Find(i => isSafeInput?.Invoke(i.Name) != true);
            return unsafeInput is null ? null : FormatCodeInjectionError(interpreter.Program, InputTemplateParser.FormatTemplate(unsafeInput.Name));
        }

        var contexts = ShellScriptParser.GetQuotingContexts(
            script, inputs.Select(i => i.Index), ShellScriptParser.SupportsBashSyntax(interpreter?.Program));
        var arithmeticInput = inputs.Find(i => contexts[i.Index] == ShellQuotingContext.Arithmetic && isSafeInput?.Invoke(i.Name) != true);
        if (arithmeticInput is not null)
            return $"the shell would evaluate {InputTemplateParser.FormatTemplate(arithmeticInput.Name)} as an arithmetic expression; set `type: integer` on the input";
        var unquotable = inputs.FirstOrDefault(i => contexts[i.Index] is ShellQuotingContext.Other or ShellQuotingContext.SingleQuoted);
        if (unquotable is not null)
            return $"{InputTemplateParser.FormatTemplate(unquotable.Name)} cannot be quoted safely in this position; put it outside quotes or inside double quotes"
                + (script.Contains("<<", StringComparison.Ordinal) ? ", or in the plain text of a here-document whose delimiter is not quoted" : "");
        return TemplateQuotingAnalyzer.AnalyzeScript(script, isSafeInput).Find(p => p.Problem is not null) is { } place
            ? $"{place.Problem}. {SafeInputClassifier.RestrictionHint}"
            : null;
    }

    /// <summary>
    /// Returns the script with a prologue of variable assignments and with each template replaced by a variable reference.
    /// <paramref name="values"/> must contain every declared input.
    /// </summary>
    public static string BindInputs(string script, IReadOnlyDictionary<string, string> values)
    {
        if (!InputTemplateParser.HasTemplate(script))
            return script;
        if (ShebangInterpreter.FromScript(script) is { IsShell: false })
            return InputSubstitution.SubstituteInputs(script, values);
        (script, var orderedValues) = ListInputExpander.ExpandScript(script, values);
        var inputs = InputTemplateParser.Parse(script).OfType<TemplatePart.InputReference>().ToList();
        var places = TemplateQuotingAnalyzer.AnalyzeScript(script);
        var contexts = ShellScriptParser.GetQuotingContexts(
            script, inputs.Select(i => i.Index), ShellScriptParser.SupportsBashSyntax(ShebangInterpreter.FromScript(script)?.Program));
        var variables = new string[inputs.Count];
        var prologue = new StringBuilder();
        var assigned = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < inputs.Count; i++)
        {
            // A value that is quoted for another interpreter gets its own numbered variable. The names cannot collide, because input names
            // never start with a digit.
            var (value, isItem) = orderedValues[i];
            if (SecretPlaceholder.IsFor(inputs[i].Name, value))
            {
                variables[i] = SecretPlaceholder.GetVariable(places[i].SecretKey);
                continue;
            }

            // Strip leading zeros in arithmetic, because the shell would parse the number as octal.
            var quotedValue =
                contexts[inputs[i].Index] == ShellQuotingContext.Arithmetic
                && long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
                    ? number.ToString(CultureInfo.InvariantCulture)
                    : places[i].QuoteValue(value);
            var name = inputs[i].Name.Replace('.', '_');
            variables[i] = ShellScriptParser.ReservedPrefix + (quotedValue == value && name == inputs[i].Name && !isItem ? "" : $"{i + 1}_") + name;
            if (assigned.Add(variables[i]))
                prologue.Append(variables[i]).Append('=').Append(ShellQuoting.QuoteAlways(quotedValue)).Append('\n');
        }

        var text = InsertVariableReferences(script, variables, contexts);
        return text.Insert(ScriptInputFormatter.GetCodeStart(text), prologue.ToString());
    }

    private static string FormatCodeInjectionError(string program, string template) =>
        $"{program} would interpret the value of {template} as code; write the command as a list and pass the value after the code: [{program}, -c, "
            + $"..., \"{template}\"]";

    private static string InsertVariableReferences(string script, string[] variables, IReadOnlyDictionary<int, ShellQuotingContext> contexts)
    {
        var parts = InputTemplateParser.Parse(script);
        var text = new StringBuilder();
        var next = 0;
        foreach (var part in parts)
        {
            text.Append(part switch
            {
                TemplatePart.LiteralText literal => literal.Text,
                TemplatePart.InputReference input
                    when contexts[input.Index] is ShellQuotingContext.DoubleQuoted or ShellQuotingContext.HereDocument => $"${{{variables[next++]}}}",
                TemplatePart.InputReference input when contexts[input.Index] == ShellQuotingContext.Arithmetic => $"(${{{variables[next++]}}})",
                TemplatePart.InputReference => $"\"${{{variables[next++]}}}\"",
                TemplatePart.UnknownTemplate unknown => unknown.Text,
                _ => "",
            });
        }

        return text.ToString();
    }
}
