using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Importers;

/// <summary>
/// Sets a step's command from a script: as an argument list, as a <c>/bin/sh</c> script, or as an argument to the interpreter named in the
/// shebang.
/// </summary>
internal static class StepScriptConverter
{
    /// <summary>Sets the step's command. Returns the part that could not be converted, or null on success.</summary>
    internal static UnknownReference? SetStepCommand(DraftStep step, string script, BoundedRegex referenceRegex, Func<Match, ScriptReference> resolve)
    {
        var text = script.ReplaceLineEndings("\n").TrimEnd();
        if (text.Length == 0) return new UnknownReference("an empty command", "add the command manually");
        if (ShebangInterpreter.FromScript(text) is { } interpreter && !IsPlainSh(interpreter))
        {
            return GetInlineCodeOption(interpreter) is { } option
                ? SetInterpreterCommand(
                    step,
                    text,
                    referenceRegex,
                    resolve,
                    [.. interpreter.Argv, option],
                    interpreter.IsShell ? ScriptInputStyle.Variables : ScriptInputStyle.Code
                )
                : new UnknownReference(
                    $"a script for {interpreter.Program}", $"copy the script to the hosts and set command: [{interpreter.Program}, FILE]");
        }

        var rewritten = ScriptReferenceRewriter.RewriteReferences(text, referenceRegex, resolve, ScriptInputStyle.Quoted);
        if (rewritten.UnresolvedReference is { } unknown)
            return unknown;
        if (rewritten.Secrets.Count == 0 && PlainCommandParser.Parse(rewritten.Text) is { } words)
        {
            step.Arguments = words;
            return null;
        }

        var shebang = ShebangInterpreter.FromScript(rewritten.Text) is null && DependsOnShellRegex.IsMatch(rewritten.Text) ? "#!/bin/sh\n" : "";
        (step.Script, step.Credentials) = (shebang + rewritten.Text, rewritten.Secrets);
        return null;
    }

    private static UnknownReference? SetInterpreterCommand(
        DraftStep step, string text, BoundedRegex referenceRegex, Func<Match, ScriptReference> resolve, IReadOnlyList<string> program,
        ScriptInputStyle style)
    {
        var rewritten = ScriptReferenceRewriter.RewriteReferences(text, referenceRegex, resolve, style);
        if (rewritten.UnresolvedReference is { } unknown)
            return unknown;
        IReadOnlyList<string> assignments = [.. rewritten.Inputs.Select(
            i => $"{ScriptReferenceRewriter.GetInputVariableName(i)}={{{{inputs.{i}}}}}")];
        step.Arguments = assignments.Count == 0 ? [.. program, rewritten.Text] : ["env", .. assignments, .. program, rewritten.Text];
        step.Credentials = rewritten.Secrets;
        return null;
    }

    /// <summary>Matches what the default shell could run differently from the other tool: a list, a pipe, a variable or a backslash.</summary>
    private static BoundedRegex DependsOnShellRegex => field ??= new(@";|(?<!&&)\n|(?<!\|)\|(?!\|)|\$(?!\{SECRET_)|\\");

    private static bool IsPlainSh(ShebangInterpreter interpreter) => interpreter.Program is "sh" or "dash" && interpreter.Argv.Length == 1;

    private static string? GetInlineCodeOption(ShebangInterpreter interpreter) => interpreter.Program switch
    {
        _ when interpreter.IsShell && interpreter.Program != "busybox" => "-c",
        var program when program.StartsWith("python", StringComparison.Ordinal) => "-c",
        "perl" or "ruby" or "node" => "-e",
        "php" => "-r",
        _ => null,
    };
}
