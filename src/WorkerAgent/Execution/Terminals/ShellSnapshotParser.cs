using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution.Terminals;

/// <summary>Parses a snapshot that <see cref="ShellCaptureScript"/> printed. The values are not sealed yet.</summary>
internal static partial class ShellSnapshotParser
{
    /// <summary>Returns the variables by name, or null if the snapshot is missing or malformed.</summary>
    internal static Dictionary<string, ShellVariable>? ParseSnapshot(byte[]? snapshot)
    {
        if (snapshot is not [.., 0])
            return null;
        var fields = new List<string?>();
        foreach (var range in ((ReadOnlySpan<byte>)snapshot)[..^1].Split((byte)0))
            fields.Add(Utf8.IsValid(snapshot.AsSpan(range)) ? Encoding.UTF8.GetString(snapshot.AsSpan(range)) : null);
        var variables = new Dictionary<string, ShellVariable>(StringComparer.Ordinal);
        for (var next = 0; next < fields.Count;)
        {
            if (next + 3 > fields.Count || fields[next] is not { } name || fields[next + 1] is not { } flags
                || !int.TryParse(fields[next + 2], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > (fields.Count - next - 3) / 2)
                return null;
            if (ShellVariableRules.CanCarry(name))
                variables[name] = CreateVariable(name, flags, fields.GetRange(next + 3, count), fields.GetRange(next + 3 + count, count));
            next += 3 + (2 * count);
        }

        return variables;
    }

    private static ShellVariable CreateVariable(string name, string flags, List<string?> indexes, List<string?> values)
    {
        var variable = new ShellVariable(name) { Exported = flags.Contains('x', StringComparison.Ordinal) && name != ShellVariable.Directory };
        if (FindProblem(flags, indexes, values) is { } problem)
            return variable with { Problem = problem };
        variable = flags.Contains('a', StringComparison.Ordinal)
            ? variable with { Items = [.. values.OfType<string>()] }
            : variable with { Value = values.FirstOrDefault() };
        return ShellStates.IsWellFormed(variable) ? variable : new(name) { Problem = "its value is not valid" };
    }

    private static string? FindProblem(string flags, List<string?> indexes, List<string?> values) =>
        flags.AsSpan().ContainsAnyExcept("-axrt") ? "associative arrays and variables declared with -i, -l, -n or -u do not carry over to later steps"
        : indexes.Index().Any(i => i.Item != i.Index.ToString(CultureInfo.InvariantCulture)) ? "sparse arrays do not carry over to later steps"
        : values.Contains(null) ? "its value is not UTF-8 text. Store the value in a file instead"
        : values.Sum(v => Encoding.UTF8.GetByteCount(v!) + 1) > ShellState.MaxValueBytes
            ? $"its value is larger than {ShellState.MaxValueBytes / 1024} KiB. Store the value in a file instead"
        : values.Exists(v => SubscriptCodeRegex().IsMatch(v!)) ? "its value contains an array subscript that bash could run as a command"
        : null;

    // Bash runs the substitution in `a[$(command)]` wherever it evaluates a value as a number or a name, which policy cannot see.
    [GeneratedRegex(@"\w\[.*(\$[({]|`)", RegexOptions.Singleline | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SubscriptCodeRegex();
}
