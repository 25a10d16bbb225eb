using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>
/// Builds the check that precedes a read with wildcards or recursion (<c>search-check.sh</c>). It is part of the read's own script, so it needs
/// no login of its own, and a login certificate covers it.
/// </summary>
internal static class SearchCheckScript
{
    /// <summary>Returns code that exits its shell if the read would print a credential file, or null if the call needs no check.</summary>
    public static string? Build(ConnectorCall call)
    {
        if (call.IsRollback || call.Step.CredentialProtection is not { Searches.IsEmpty: false } protection)
            return null;
        var program = $"""
            credentials={Quote(CredentialPathExpression.ForStep(call.Step))}
            public={Quote(CredentialPathExpression.Public)} masked={Quote(CredentialPathExpression.Masked)}
            {HostScriptLibrary.Load("search-check")}{string.Concat(protection.Searches.Select(Format))}
            """;
        return $"( eval {Quote("set +efu\n" + program)} ) 4>&2 2>/dev/null </dev/null || exit\n";
    }

    public static string Format(PrintedSearch search)
    {
        var files = search.Files;
        var tests = string.Concat(files.Tests.Select(word => Quote(word) + " "));
        var find = $"find {(search.FollowsLinks ? "-L" : "-H")} \"$@\"";
        var named = tests.Length == 0 ? "printf '%s\\0' \"$@\"" : $"{find} -maxdepth 0 ! -type d {tests}-print0";
        return $$"""
            is_recursive={{(files.IsRecursive ? "yes" : "")}} names_files={{(search.NamesFiles ? "yes" : "")}}
            list_named() { {{named}}; }
            list_below() { {{find}} -mindepth 1 {{tests}}! -type d -print0; }
            print_lines() { {{FormatPrinter(search)}}; }
            {{(tests.Length == 0 ? "" : "require find\n")}}check_search {{FormatPaths(files.Path)}}

            """;
    }

    private static string FormatPrinter(PrintedSearch search)
    {
        if (search.ComparedPath is { } other)
            return $"cmp -s \"$1\" {FormatPath(other)}\"${{1#{FormatPath(search.Files.Path)}}}\" || cat \"$1\"";
        // A pattern that this grep rejects must not pass for one that matches nothing.
        var arguments = string.Join(' ', search.Files.Grep.Select(Quote));
        return arguments.Length == 0 ? "cat \"$1\"" : $"grep {arguments} -- \"$1\" || [ $? = 1 ] || cat \"$1\"";
    }

    // The path resolver's name for the home directory can also be a real one.
    private static string FormatPaths(string path) =>
        path.StartsWith('~') ? $"{FormatPath(path)} {FormatPath("/home/user" + path[1..])}" : FormatPath(path);

    private static string FormatPath(string path)
    {
        var rest = Quote(path.TrimStart('~')).Replace("*", "'*'", StringComparison.Ordinal).Replace("?", "'?'", StringComparison.Ordinal);
        return path.StartsWith('~') ? "\"$HOME\"" + rest : rest;
    }

    private static string Quote(string text) => ShellQuoting.QuoteAlways(text);
}
