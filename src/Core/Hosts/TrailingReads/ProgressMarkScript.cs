using System.Collections.Frozen;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>
/// Makes the host's shell report which parts of a command ran, and how they ended. Before each part but the first, it prints the part's index
/// and the previous exit code. The worker removes these marks from standard output.
/// </summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
public static class ProgressMarkScript
{
    private const string NoncePlaceholder = "cavra_progress_nonce";

    public static byte[] GetBeginMarker(string nonce) => Encoding.ASCII.GetBytes($"cavra{nonce}-part");

    public static byte[] GetEndMarker(string nonce) => Encoding.ASCII.GetBytes($"cavra{nonce}-next");

    public static bool IsUsedBy(ConnectorCall call) => !call.IsRollback && IsUsedBy(call.Step);

    /// <summary>Returns the command to send. One that wraps the step's script has its marks already.</summary>
    public static StepCommand AddMarks(ConnectorCall call, StepCommand command)
    {
        if (!IsUsedBy(call) || FindScript(command) is not { } script)
            return command;
        if (!script.Contains(NoncePlaceholder, StringComparison.Ordinal))
            script = InsertMarks(script);
        script = script.Replace(NoncePlaceholder, "cavra" + call.Nonce, StringComparison.Ordinal);
        return command with { Argv = command.Argv.SetItem(command.Argv.Length - 1, script) };
    }

    /// <summary>Marks the step's script before it is wrapped in another. The comment keeps the wrapper from being marked instead.</summary>
    internal static string AddMarks(PlannedStep step, string script)
    {
        if (!IsUsedBy(step))
            return script;
        return $"# {NoncePlaceholder}\n{(step.Command.Shell ? InsertMarks(script) : script)}";
    }

    /// <summary>Returns the command's script, or null if it has none that a mark would leave unaffected.</summary>
    internal static string? FindScript(StepCommand command)
    {
        var hasScript = command.Shell || CommandPartReader.EndsWithScript(command.Argv);
        return hasScript && !command.Argv[^1].Contains("PIPESTATUS", StringComparison.Ordinal) ? command.Argv[^1] : null;
    }

    private static bool IsUsedBy(PlannedStep step) => step is { AppliedChange.IsKeptAfterFailedRead: true } or { OnUnhealthy: not null };

    private static string InsertMarks(string script)
    {
        var (text, parts) = CommandPartReader.Read(script, FrozenSet<string>.Empty);
        var marked = new StringBuilder(text);
        for (var index = parts.Count - 1; index > 0; index--)
            marked.Insert(parts[index].Start, FormatMark(index, parts[index]));
        return marked.ToString();
    }

    /// <summary>
    /// The subshells keep <c>$?</c> and <c>$_</c>, and the operator after the first keeps <c>set -e</c> from acting on it. Each marker is two
    /// words, so that a process list does not contain it.
    /// </summary>
    private static string FormatMark(int index, CommandPart part)
    {
        var print = FormattableString.Invariant($"printf %s {NoncePlaceholder} -part {index}:$1 {NoncePlaceholder} -next");
        var mark = $" (set -- $?; {print}; exit $1) 2>/dev/null {part.Joiner ?? "&& (:) 2>/dev/null;"} ";
        return part.IsDoubleQuoted ? mark.Replace("$", "\\$", StringComparison.Ordinal) : mark;
    }
}
