using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Importers;

/// <summary>
/// Sets a step's command from a script: as an argument list, as a <c>/bin/sh</c> script, or as an argument to the interpreter named in the
/// shebang.
/// </summary>
internal static class StepScript
{
    /// <summary>Sets the step's command. Returns the part that could not be converted, or null on success.</summary>
    internal static UnknownReference? Write(DraftStep step, string script, Regex references, Func<Match, ScriptReference> resolve)
    {
        var text = script.ReplaceLineEndings("\n").TrimEnd();
        if (text.Length == 0) return new UnknownReference("an empty command", "add the command manually");
        // Runbook scripts always run in `/bin/sh` regardless of the shebang, so any other interpreter must be invoked explicitly.
        if (ScriptInterpreter.Of(text) is { } named && !IsPlain(named))
        {
            return CodeOption(named) is { } option
                ? WriteArgument(
                    step,
                    text,
                    references,
                    resolve,
                    [.. named.Argv, option],
                    named.IsShell ? InputStyle.Variables : InputStyle.Code
                )
                : new UnknownReference($"a script for {named.Program}", $"copy the script to the hosts and set command: [{named.Program}, FILE]");
        }

        var written = ScriptReferences.Write(text, references, resolve, InputStyle.Quoted);
        if (written.Unknown is { } unknown) return unknown;
        if (written.Secrets.Count == 0 && PlainCommand.Of(written.Text) is { } words)
        {
            step.Words = words;
            return null;
        }

        (step.Script, step.Credentials) = (written.Text, written.Secrets);
        return null;
    }

    private static UnknownReference? WriteArgument(
        DraftStep step, string text, Regex references, Func<Match, ScriptReference> resolve, IReadOnlyList<string> program, InputStyle style)
    {
        var written = ScriptReferences.Write(text, references, resolve, style);
        if (written.Unknown is { } unknown) return unknown;
        IReadOnlyList<string> values = [.. written.Inputs.Select(i => $"{ScriptReferences.VariableOf(i)}={{{{inputs.{i}}}}}")];
        step.Words = values.Count == 0 ? [.. program, written.Text] : ["env", .. values, .. program, written.Text];
        step.Credentials = written.Secrets;
        return null;
    }

    private static bool IsPlain(ScriptInterpreter interpreter) => interpreter.Program is "sh" or "dash" && interpreter.Argv.Length == 1;

    private static string? CodeOption(ScriptInterpreter interpreter) => interpreter.Program switch
    {
        _ when interpreter.IsShell && interpreter.Program != "busybox" => "-c",
        var program when program.StartsWith("python", StringComparison.Ordinal) => "-c",
        "perl" or "ruby" or "node" => "-e",
        "php" => "-r",
        _ => null,
    };
}
