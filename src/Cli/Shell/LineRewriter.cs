using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Adapts a prompt's line to a run without a terminal. Policy and approvers see the result.</summary>
internal static class LineRewriter
{
    /// <summary>Writes out <c>~</c>, because Cavra can preview and restore only paths that it knows.</summary>
    internal static string ExpandHome(string line, string home)
    {
        foreach (var word in new TypedLine(line).Words.OrderByDescending(word => word.Start))
        {
            if (word.End <= line.Length && line[word.Start..word.End] is "~" or ['~', '/', ..])
                line = line[..word.Start] + ShellQuoting.Quote(home) + line[(word.Start + 1)..];
        }

        return line;
    }

    /// <summary>Writes out the alias that most distributions define, and loads the function that leaves a Python environment.</summary>
    internal static string ExpandAlias(string line) => line switch
    {
        "ll" or ['l', 'l', ' ', ..] => "ls -al" + line[2..],
        "deactivate" => "source \"$VIRTUAL_ENV/bin/activate\" && deactivate",
        _ => line,
    };

    /// <summary>Adds the options with which programs end, ask no questions and draw no progress.</summary>
    internal static string AddBatchOptions(string line)
    {
        foreach (var call in new TypedLine(line).Calls.OrderByDescending(call => call.Words[0].Start))
        {
            if (IsPlainProgram(line, call) && FindBatchOption(call) is var (word, option))
                line = line.Insert(word.End, " " + option);
        }

        return InteractiveProgramFinder.ConfirmPackageChanges(line, "apt", "apt-get");
    }

    /// <summary>Replaces a final pager with the read whose output it would show. Returns null if there is none.</summary>
    internal static string? RemovePager(string line)
    {
        if (new TypedLine(line).Calls is not [.., { Program: "less" or "more" or "view" or "zless" or "zmore" } pager])
            return null;
        if (!IsPlainProgram(line, pager) || pager.Arguments is ["--version" or "--help"])
            return null;
        var files = pager.Words.Skip(1).Where(word => word.Text is not ['-' or '+', ..]).Select(word => line[word.Start..word.End]);
        var reader = pager.Program.StartsWith('z') ? "zcat -f" : "cat";
        return line[..pager.Words[0].Start] + string.Join(' ', files.Prepend(reader)) + line[pager.Words[^1].End..];
    }

    // Positions inside backquotes can be shifted by escapes.
    private static bool IsPlainProgram(string line, TypedCall call) =>
        call.Words[^1].End <= line.Length && line[call.Words[0].Start..call.Words[0].End] == call.Words[0].Text;

    private static (TypedWord After, string Option)? FindBatchOption(TypedCall call)
    {
        if (call.Program == "curl")
            return InteractiveProgramFinder.HasOption(call, 's', "--silent", "--version") ? null : (call.Words[0], "-sS");
        if (call.Program is "ping" or "ping6")
            return InteractiveProgramFinder.HasOption(call, 'c') || InteractiveProgramFinder.HasOption(call, 'w') ? null : (call.Words[0], "-c 4");
        return null;
    }
}
