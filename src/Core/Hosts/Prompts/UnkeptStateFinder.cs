using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Terminals;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>Finds the lines that would silently do less than in a real shell, because only data carries over between lines.</summary>
internal static partial class UnkeptStateFinder
{
    private const string SubshellAdvice = "Put it in parentheses, together with the commands that need it.";

    /// <summary>Returns why the line is refused, or null.</summary>
    public static string? FindProblem(string text, ShellBlock block)
    {
        if (EarlierValueRegex().Match(PromptScript.GetFirstCommand(text)) is { Success: true } value)
            return $"{value.Value} does not carry over to the next line. Use it in the line that sets it, or assign it to a variable there.";
        if (text is ['(', not '(', .., ')'])
            return null;
        var calls = new TypedLine(text).Calls;
        if (calls.Select(call => FindProblem(call, isFirst: call == calls[0], text)).FirstOrDefault(found => found is not null) is { } problem)
            return problem;
        return block.Definitions.FirstOrDefault(name => !block.Calls.Contains(name)) is { } unused ? DescribeLostFunction(unused) : null;
    }

    public static string DescribeLostFunction(string name) =>
        $"The function {name} does not carry over to later lines. Define it, or source its file, in the line that calls it.";

    private static string? FindProblem(TypedCall call, bool isFirst, string text) => (call.Program, call.Arguments) switch
    {
        ("alias", [_, ..]) => "An alias does not carry over to later lines. Type the whole command instead.",
        ("trap", [_, _, ..]) => $"A trap does not carry over to later lines. {SubshellAdvice}",
        ("ulimit", [.., not ['-', ..]]) => $"A limit does not carry over to later lines. {SubshellAdvice}",
        ("exec", []) => $"A redirection of the shell does not carry over to later lines. {SubshellAdvice}",
        ("set", ["--" or not ['-' or '+', ..], ..]) => "Positional parameters do not carry over to later lines. Use an array.",
        ("declare" or "typeset", [['-', ..] options, ..]) when options.AsSpan().ContainsAny("Ailnu") =>
            $"A variable that is declared with {options} does not carry over to later lines. {SubshellAdvice}",
        ("newgrp", _) => "A new group does not carry over to later lines. Use: sg GROUP -c 'COMMAND'",
        ("jobs" or "fg" or "bg" or "wait" or "disown", _) or ("kill", [.., ['%', ..]]) when isFirst =>
            "Each line has its own shell, which does not know earlier background jobs. Use ps, pgrep or kill with a process ID.",
        ("history" or "fc", _) => "The history is on your machine. Type history alone, or press Ctrl-R.",
        ("source" or ".", [var file, ..]) when file.EndsWith(".bashrc", StringComparison.Ordinal) =>
            "A .bashrc usually does nothing without a terminal. Type its assignments, or source the file that has them.",
        _ when call.HasInput || text.AsSpan().ContainsAny('<', '|') => null,
        ("read", _) => "read has no terminal to read from. Assign the value instead.",
        ("rm" or "mv" or "cp", _) when InteractiveProgramFinder.HasOption(call, 'i', "--interactive") =>
            $"{call.Program} -i has no terminal to ask at, so it would skip files. Remove -i: the approval shows what changes.",
        _ => null,
    };

    [GeneratedRegex(@"\$(!|_\b|\{[!_]\})|(?<=\$\{?)(PIPESTATUS|BASH_REMATCH|SECONDS)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EarlierValueRegex();
}
