using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>Makes the follow in <c>CHANGE &amp;&amp; tail -f LOG</c> a command of its own, which starts after the change has ended.</summary>
public static class FollowSplitter
{
    /// <summary>Splits a single command that a person watches. A shell splits its own lines, because it expects one step for each.</summary>
    public static AdHocCommand Split(AdHocCommand command)
    {
        if (command is not { IsAttended: true, Shell: null, Block: null, Hosts.IsDefaultOrEmpty: false, Then.IsDefaultOrEmpty: true }
            || Split(command.Text, sharesState: false) is not var (change, follow))
            return command;
        var read = new AdHocCommand(follow) { Hosts = command.Hosts, Become = command.Become, Cwd = command.Cwd, Timeout = command.Timeout };
        return command with { Text = change, Then = [read] };
    }

    /// <summary>Returns null unless the text is a change and then a follow that means the same on its own.</summary>
    /// <param name="sharesState">Whether the follow gets the change's directory and variables. The caller then checks that it reads.</param>
    public static (string Change, string Follow)? Split(string text, bool sharesState)
    {
        (text, var parts) = CommandPartReader.Read(text, FrozenSet<string>.Empty);
        if (text.StartsWith("#!", StringComparison.Ordinal) || parts is not [_, .., { IsFallback: false } last]
            || !FollowDetector.IsFollow(text[last.Start..last.End]) || !parts[..^1].Exists(part => part.Kind == CommandPartKind.Change))
            return null;
        // Without the rest of its group, as in `(cd app && up && logs -f)`, the follow needs that group's state even in a shell.
        var groups = parts.FindAll(part => Contains(part, last));
        var earlier = parts[..^1].Except(groups).ToList();
        earlier = earlier.FindAll(part => !earlier.Exists(outer => Contains(outer, part)));
        var before = earlier[^1];
        var separator = text[before.End..last.Start].Replace("\\\n", "", StringComparison.Ordinal).Trim();
        var hasHereDocument = text[(groups.FirstOrDefault() ?? last).End..].TrimEnd().Contains('\n', StringComparison.Ordinal);
        if (hasHereDocument || separator is not ("&&" or ";" or ""))
            return null;

        var follow = new StringBuilder();
        foreach (var part in earlier.Concat(groups).OrderBy(part => part.Start))
        {
            var code = text[part.Start..part.End].Trim();
            var isCarried = sharesState && !groups.Exists(group => Contains(group, part));
            if (groups.Contains(part))
                follow.Append(text[part.Start..parts[parts.IndexOf(part) + 1].Start]);
            else if (isCarried || !MaySetState(code))
                continue;
            else if (IsRepeatable(part, code, parts))
                follow.Append(code).Append(" && ");
            else
                return null;
        }

        var read = follow.Append(text[last.Start..]).ToString().Trim();
        if (!FollowDetector.IsFollow(read) || (!sharesState && !IsRead(read)))
            return null;
        return ((text[..before.End].TrimEnd(' ') + text[last.End..(groups.FirstOrDefault() ?? last).End]).Trim(), read);
    }

    private static bool Contains(CommandPart outer, CommandPart inner) => outer.Start < inner.Start && inner.End <= outer.End;

    private static bool MaySetState(string code)
    {
        var line = new TypedLine(code);
        var startsWithAssignment = code.Split('=', 2) is [var name, var value] && line.Assigns(name) && value.AsSpan().ContainsAny('(', '`');
        var hasBuiltin = line.Calls.Any(call => call.Program is "." or "source" or "export" or "eval" or "read" or "declare" or "exit" or "trap");
        return !code.StartsWith('(') && (line.OnlySetsState || line.ChangesDirectory || startsWithAssignment || hasBuiltin);
    }

    /// <summary>A part is certain to have run if it has no condition, or if the follow depends on it.</summary>
    private static bool IsRepeatable(CommandPart part, string code, List<CommandPart> parts) =>
        new TypedLine(code).OnlySetsState
        && (part.Joiner is null || parts.Skip(parts.IndexOf(part)).All(later => later.Joiner == "&&"));

    private static bool IsRead(string text) => CommandPartReader.Read(text, FrozenSet<string>.Empty).Parts is [_, ..] parts
        && parts.TrueForAll(part => part.Kind != CommandPartKind.Change);
}
