using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Follows every directory that one shell can be in. After a block that may not have run, the earlier ones are possible again.</summary>
internal sealed class ScriptDirectories(IReadOnlyList<string> start)
{
    private const int MaxDirectories = 64;

    private readonly Stack<IReadOnlyList<string>> _pushed = new();
    private IReadOnlyList<string> _previous = [WorkerPath.Unknown];

    public IReadOnlyList<string> Current { get; set => field = value.Count > MaxDirectories ? [WorkerPath.Unknown] : value; } = start;

    /// <summary>Returns the directory that an option makes the program work in, or null.</summary>
    public static ShellWord? FindOption(string program, IReadOnlyList<ShellWord> arguments) =>
        program == "env" ? Transfer.FindValue(arguments, "-C", "--chdir") : Transfer.FindValue(arguments, "-chdir", "--chdir");

    /// <summary>Leaves the open blocks that do not contain the next command, and enters those that do.</summary>
    /// <param name="open">The blocks around the previous command, outermost first, each with the directories at its start.</param>
    public void MoveTo(ShellFlowBlock block, List<(ShellFlowBlock Block, IReadOnlyList<string> Start)> open)
    {
        var path = new List<ShellFlowBlock>();
        for (var outer = block; outer is not null; outer = outer.Parent)
            path.Insert(0, outer);
        while (open.Count > 0 && !path.Contains(open[^1].Block))
        {
            var (left, before) = open[^1];
            open.RemoveAt(open.Count - 1);
            if (left.Subshell == left)
                Current = before;
            else if (left is { Closer: not "}", Parent.Parent: not null })
                Current = [.. Current.Union(before, StringComparer.Ordinal)];
        }

        open.AddRange(path.Skip(open.Count).Select(entered => (entered, Current)));
    }

    /// <summary>Applies <c>cd</c>, <c>pushd</c> or <c>popd</c>.</summary>
    /// <param name="targets">Where it can lead, or null for the previous directory.</param>
    public void Change(string program, IReadOnlyList<string>? targets)
    {
        if (program == "pushd")
            _pushed.Push(Current);
        if (program == "popd")
            targets = _pushed.TryPop(out var pushed) ? pushed : Current;
        (_previous, Current) = (Current, targets ?? _previous);
    }
}
