using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Chooses the shell of a script, wherever it was written and wherever it runs. The choice becomes part of the script's text, so a stored
/// runbook or plan keeps the shell that it was approved with.
/// </summary>
internal static class DefaultShell
{
    /// <summary>Returns a script that runs in bash with <c>set -eu</c>, unless it names its interpreter.</summary>
    public static string Apply(string script) => script.StartsWith("#!", StringComparison.Ordinal) ? script : AdHocScript.Header + script;

    /// <summary>Returns plain words as an argument list, which every profile allows, and anything else as a script.</summary>
    public static StepCommand CreateCommand(string text) => PlainCommandParser.Parse(text) is { } words && !BashFeatureFinder.IsBashBuiltin(words)
        ? new() { Argv = [.. words] }
        : new() { Argv = [Apply(text.Trim())], Shell = true };

    /// <summary>Returns whether the script is one plain command, which has the same effect in every shell and with any options.</summary>
    public static bool IsIrrelevantTo(string script) => PlainCommandParser.Parse(script) switch
    {
        null => false,
        ["echo", var first, ..] => !first.StartsWith('-') && !script.AsSpan().ContainsAny('\\', '{'),
        ["printf" or "kill" or "test", ..] => false,
        var words => !BashFeatureFinder.IsBashBuiltin(words),
    };
}
