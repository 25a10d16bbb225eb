using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>Tells the failure of a change from the nonzero exit code of a read that follows it.</summary>
public static class TrailingReadAnalyzer
{
    /// <summary>Returns whether the command ended at a trailing read, after all of its changes and without a failed test.</summary>
    /// <param name="marks">What the command printed through <see cref="ProgressMarkScript"/>.</param>
    public static bool HasOnlyFailedRead(PlannedStep step, StepCommand command, IReadOnlyList<(int Part, int PreviousExitCode)> marks)
    {
        var parts = ReadParts(command, step.HostChange!.Items);
        List<int> started = [0, .. marks.Select(mark => mark.Part)];
        if (started.Exists(index => index >= parts.Count) || parts[started[^1]].Kind != CommandPartKind.Read)
            return false;
        if (parts.Skip(started[^1]).Any(part => part.Kind == CommandPartKind.Change))
            return false;
        if (parts.Index().Any(entry => entry.Item is { Kind: CommandPartKind.Change, IsFallback: false } && !started.Contains(entry.Index)))
            return false;
        return Enumerable.Range(0, marks.Count).All(IsHarmless);

        bool IsHarmless(int position) => marks[position].PreviousExitCode == 0 || parts[started[position]].Kind switch
        {
            CommandPartKind.Read => true,
            // As in `rm FILE || true`.
            CommandPartKind.Change => parts[started[position + 1]].Joiner == "||" && !parts[started[^1]].IsFallback,
            _ => false,
        };
    }

    /// <summary>Returns whether the last part that has started follows a log.</summary>
    public static bool IsFollowing(StepCommand command, IReadOnlyList<(int Part, int PreviousExitCode)> marks)
    {
        var (text, parts) = CommandPartReader.Read(command);
        return marks is [.., var last] && parts.ElementAtOrDefault(last.Part) is { } part && FollowDetector.IsFollow(text[part.Start..part.End]);
    }

    /// <summary>Returns whether a read follows the command's last change.</summary>
    internal static bool HasTrailingRead(StepCommand command, IEnumerable<HostChangeItem> items)
    {
        var parts = ReadParts(command, items);
        return parts.FindLastIndex(part => part.Kind == CommandPartKind.Read) > parts.FindLastIndex(part => part.Kind == CommandPartKind.Change);
    }

    /// <summary>Returns whether a command has neither changes nor tests.</summary>
    /// <param name="items">What the earlier commands changed.</param>
    internal static bool IsPlainRead(StepCommand command, IEnumerable<HostChangeItem> items)
    {
        var script = command.Shell ? command : new() { Argv = [ShellQuoting.FormatCommand(command.Argv)], Shell = true };
        return ReadParts(script, items) is [_, ..] parts && parts.TrueForAll(part => part.Kind == CommandPartKind.Read);
    }

    private static List<CommandPart> ReadParts(StepCommand command, IEnumerable<HostChangeItem> items) =>
        ProgressMarkScript.FindScript(command) is { } script ? CommandPartReader.Read(script, ServiceIntent.ListStarted(items)).Parts : [];
}
