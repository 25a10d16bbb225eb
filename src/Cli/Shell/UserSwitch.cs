using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>A line that starts another user's shell. Sent as <c>become</c>, its user and script are visible to policy.</summary>
/// <param name="IsLogin">Whether the shell starts in the user's home directory.</param>
/// <param name="Script">What the shell runs, or null for a prompt.</param>
internal sealed record UserSwitch(string User, bool IsLogin, string? Script)
{
    private const string Root = "root";

    /// <summary>Whether the line uses only sudo, so that policy also accepts it as typed.</summary>
    internal bool IsSudoOnly { get; private init; }

    /// <summary>Returns null if the line does anything else, or has a word that the outer shell computes.</summary>
    internal static UserSwitch? Parse(string line, string? currentUser)
    {
        var found = SplitLiteralWords(line) switch
        {
            ["sudo", "runuser", "-u", var user, "--", .. var command] => new UserSwitch(user, IsLogin: false, Join(command)),
            ["sudo", "su" or "runuser", .. var arguments] => ParseSu(arguments, null, isLogin: false, null),
            ["su" or "runuser", .. var arguments] when currentUser == Root => ParseSu(arguments, null, isLogin: false, null),
            ["sudo", .. var arguments] => ParseSudo(arguments, new(Root, IsLogin: false, null) { IsSudoOnly = true }, hasShell: false),
            _ => null,
        };
        return found is { User: [not '-', ..] } ? found : null;
    }

    private static UserSwitch? ParseSu(string[] words, string? user, bool isLogin, string? script) => words switch
    {
        [] => new(user ?? Root, isLogin, script),
        ["-" or "-l" or "--login", .. var rest] => ParseSu(rest, user, isLogin: true, script),
        ["-c" or "--command", var text, .. var rest] => ParseSu(rest, user, isLogin, text),
        ["-s", "/bin/bash" or "/bin/sh", .. var rest] => ParseSu(rest, user, isLogin, script),
        [[not '-', ..] name, .. var rest] when user is null => ParseSu(rest, name, isLogin, script),
        _ => null,
    };

    private static UserSwitch? ParseSudo(string[] words, UserSwitch found, bool hasShell) => words switch
    {
        ["-iu" or "-su", .. var rest] => ParseSudo([words[0][..2], "-u", .. rest], found, hasShell),
        ["-u", var user, .. var rest] => ParseSudo(rest, found with { User = user }, hasShell),
        ["-i", .. var rest] => ParseSudo(rest, found with { IsLogin = true }, hasShell: true),
        ["-s", .. var rest] => ParseSudo(rest, found, hasShell: true),
        ["bash" or "sh" or "/bin/bash" or "/bin/sh"] => found,
        // With -i and -s, the user's shell expands even a quoted dollar sign.
        _ when hasShell && words.Any(word => word.Contains('$', StringComparison.Ordinal)) => null,
        ["bash" or "sh" or "/bin/bash" or "/bin/sh", "-c", var script] => found with { Script = script },
        [] or [[not '-', ..], ..] when hasShell => found with { Script = Join(words) },
        _ => null,
    };

    private static string? Join(string[] words) => words.Length == 0 ? null : string.Join(' ', words.Select(ShellQuoting.Quote));

    private static string[] SplitLiteralWords(string line)
    {
        var words = new TypedLine(line).Words.ToList();
        var end = 0;
        foreach (var word in words)
        {
            if (!word.IsLiteral || word.Start < end || line[word.Start] == '~' || line.AsSpan(end..word.Start).ContainsAnyExcept(' ', '\t'))
                return [];
            end = word.End;
        }

        return end == line.Length ? [.. words.Select(word => word.Text)] : [];
    }
}
