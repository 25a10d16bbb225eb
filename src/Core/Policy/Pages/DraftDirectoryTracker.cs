using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.AdHoc;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Finds the directory in which each line of a shell started. A step that takes its directory from an earlier step needs its own approval,
/// so a draft writes the directory down wherever only constant <c>cd</c> commands led to it.
/// </summary>
internal sealed partial class DraftDirectoryTracker(IEnumerable<DraftCommand> commands)
{
    // These commands need the directories that earlier steps have visited.
    private readonly bool _usesHistory = commands.Any(command => HistoryRegex.IsMatch(command.Text ?? ""));

    // A null value means that the next run may be somewhere else.
    private readonly Dictionary<string, string?> _directories = new(StringComparer.Ordinal);

    /// <summary>Returns the directory in which a command starts, or null. Call it for each step in order.</summary>
    /// <param name="script">The command with its placeholders.</param>
    public string? Advance(DraftCommand command, string script)
    {
        if (_usesHistory || command.Shell is not { Scope: { } scope } shell)
            return null;

        var hasMoved = _directories.TryGetValue(scope, out var start);
        var operands = CdRegex.Matches(script).Select(match => match.Groups["operand"].Value.Trim()).ToList();
        if (operands.Count > 0)
        {
            var isAnchored = !hasMoved || start is not null || operands[0].StartsWith('/');
            var isConstant = isAnchored && operands.TrueForAll(operand => ConstantRegex().IsMatch(operand));
            _directories[scope] = isConstant && IsWritable(shell.Directory) ? shell.Directory : null;
        }
        else if (start is not null && shell.Directory != start)
        {
            // A function or a sourced file has changed the directory.
            _directories[scope] = null;
        }

        return AdHocRunbookBuilder.ToLiteralDirectory(start);
    }

    private static bool IsWritable(string? directory) => directory is ['/', ..] && ConstantRegex().IsMatch(directory);

    private static BoundedRegex CdRegex => field ??= new(
        @"(^|[\s;&|({])cd(?<operand>[ \t][^;&|\n]*|$)", RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    private static BoundedRegex HistoryRegex => field ??= new(@"\bcd[ \t]+-(?![\w-])|\b(OLDPWD|pushd|popd)\b", RegexOptions.ExplicitCapture);

    [GeneratedRegex("""\A[\w./~@%+=:,'" -]*\z""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ConstantRegex();
}
