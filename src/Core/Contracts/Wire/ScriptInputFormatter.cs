using System.Text.RegularExpressions;

namespace Cavra.Actors.Wire;

/// <summary>
/// Shows a script with its input values in place. The script that runs assigns them to generated variables first, which makes it hard to
/// read. The console's <c>showInputValues</c> produces the same text; both are tested against <c>script-inputs.json</c>.
/// </summary>
public static partial class ScriptInputFormatter
{
    /// <summary>The lines that Cavra puts before a script that names no shell.</summary>
    public const string AdHocHeader = "#!/usr/bin/env bash\nset -eu # ad hoc command\n";

    /// <summary>The line that stored runs have before a typed script on a cluster, and stored Markdown before a script.</summary>
    public const string SandboxHeader = "set -eu\n";

    /// <summary>Ends the state that Cavra puts between the header and a line of <c>cavra shell</c>.</summary>
    public const string PromptMarker = " # typed at a prompt\n";

    private const string VariablePrefix = "cavra_input_";
    private const int MaxValueLength = 1000;

    /// <summary>Returns where generated code can be inserted: after the lines that choose the shell.</summary>
    public static int GetCodeStart(string script)
    {
        if (script.StartsWith(AdHocHeader, StringComparison.Ordinal))
            return AdHocHeader.Length;
        return script.StartsWith("#!", StringComparison.Ordinal) ? script.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;
    }

    /// <summary>Returns the offset that follows the assignments of the generated variables.</summary>
    public static int GetBodyStart(string script)
    {
        var start = GetCodeStart(script);
        while (Assignment.Match(script, start) is { Success: true } assignment)
            start += assignment.Length;
        return start;
    }

    /// <summary>Also removes <see cref="SandboxHeader"/>, unless the script is from a runbook, whose author has written that line.</summary>
    public static string RemoveHeader(string script, string runbookId) =>
        runbookId == Runbooks.AdHocCommand.RunbookId && script.StartsWith(SandboxHeader, StringComparison.Ordinal)
            ? script[SandboxHeader.Length..]
            : RemoveHeader(script);

    /// <summary>Returns an ad hoc script without the lines that all such scripts have.</summary>
    public static string RemoveHeader(string script)
    {
        if (!script.StartsWith(AdHocHeader, StringComparison.Ordinal))
            return script;
        if (script[AdHocHeader.Length..].Split(PromptMarker, 2) is not [var state, var line])
            return script[AdHocHeader.Length..];
        var options = state[(state.LastIndexOf('\n') + 1)..];
        return options is "set +e" or "set +eu" ? state[..^options.Length] + line : script[AdHocHeader.Length..];
    }

    /// <summary>
    /// Returns an equivalent script without the generated variables, for display only. Returns the script unchanged if a value is long or
    /// has several lines, or if a variable is used in a way that Cavra does not generate.
    /// </summary>
    public static string ShowValues(string script)
    {
        if (!script.Contains(VariablePrefix, StringComparison.Ordinal)) return script;
        var codeStart = GetCodeStart(script);
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        var bodyStart = codeStart;
        while (Assignment.Match(script, bodyStart) is { Success: true } assignment)
        {
            values[assignment.Groups["name"].Value] = assignment.Groups["value"].Value.Replace("'\\''", "'", StringComparison.Ordinal);
            bodyStart += assignment.Length;
        }

        if (values.Values.Any(value => value.Length > MaxValueLength)) return script;
        var parts = script[bodyStart..].Split("${" + VariablePrefix);
        if (Array.Exists(parts, part => part.Contains(VariablePrefix, StringComparison.Ordinal))) return script;
        var text = new StringBuilder(script[..codeStart]).Append(parts[0]);
        for (var i = 1; i < parts.Length; i++)
        {
            var end = parts[i].IndexOf('}', StringComparison.Ordinal);
            if (end < 0 || parts[i - 1].EndsWith('\\') || !values.TryGetValue(parts[i][..end], out var value)) return script;
            // Without the empty quotes, the value would read as part of the preceding variable's name.
            if (parts[i - 1].TrimEnd(NameCharacters).EndsWith('$')) text.Append("\"\"");
            text.Append(DoubleQuoteSyntax.Replace(value, "\\$0")).Append(parts[i].AsSpan(end + 1));
        }

        return text.ToString();
    }

    private static char[] NameCharacters { get; } = [.. "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"];

    private static BoundedRegex Assignment => field ??= new(
        @"\Gcavra_input_(?<name>[A-Za-z0-9_]+)='(?<value>(?:[^'\n]|'\\'')*)'\n", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"[\\""$`]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex DoubleQuoteSyntax { get; }
}
