using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Privacy;

/// <summary>Numbers the sites of a script. Restored state, progress marks and SQL restrictions add none, so the numbers survive them.</summary>
internal sealed partial class ValueSiteFinder
{
    private int _count;

    public static ImmutableArray<ValueSite> Find(string script) =>
        SiteHintRegex().IsMatch(script) ? new ValueSiteFinder().List(script, isInner: false) : [];

    /// <summary>Returns the command as shell code, or an empty string if it is written in another language.</summary>
    public static string GetScript(StepCommand command)
    {
        if (!command.Shell)
            return ShellQuoting.FormatCommand(command.Argv);
        var interpreter = ShebangInterpreter.FromScript(command.Argv[0])?.Program ?? "sh";
        return IsShell(interpreter) && command.Edit is null ? command.Argv[0] : "";
    }

    private static bool IsShell(string program) => program is "sh" or "dash" or "ash" or "bash";

    private static ValueSite? FindSite(TypedCall call, string script, bool isInner)
    {
        var start = call.Words[0].Start;
        var end = call.Words[^1].End;
        if (end > script.Length || !script.AsSpan(start).StartsWith(call.Words[0].Text, StringComparison.Ordinal))
            return null;
        if (!isInner && IsShell(call.Program) && FindInnerScript(call) is { } inner)
            return new(ValueSiteKind.InnerScript, inner.Start, inner.End, inner.Text);
        if (call.SudoUser is not null)
            return null;
        if (call.Words[0].Text is "read" or "mapfile" or "readarray")
            return new(ValueSiteKind.Read, start, end, script[start..end]);
        return SetsUnnamedVariables(call, script) ? new(ValueSiteKind.Source, start, end, script[start..end]) : null;
    }

    private static ValueSite? FindSite(int start, string substitution, string script)
    {
        var end = start + substitution.Length;
        if (substitution[0] is '$' or '`')
            return new(ValueSiteKind.Substitution, start, end, substitution.TrimStart('$')[1..^1]);
        var source = TrailingSourceRegex.Match(script[..start]);
        return source.Success ? new(ValueSiteKind.Source, source.Index, end, script[source.Index..end]) : null;
    }

    private static TypedWord? FindInnerScript(TypedCall call)
    {
        var words = call.Words.Skip(1).SkipWhile(word => word.Text is ['-', '-', ..] or ['-', .., not 'c'] or "pipefail").ToList();
        return words is [{ Text: ['-', .., 'c'] }, { IsLiteral: true } script, ..] ? script : null;
    }

    private static bool SetsUnnamedVariables(TypedCall call, string script) => call.Words[0].Text switch
    {
        "source" or "." or "eval" => true,
        "export" or "declare" => call.Words.Any(word => !word.IsLiteral && !AssignmentRegex().IsMatch(script[word.Start..word.End])),
        _ => false,
    };

    [GeneratedRegex("""\A"?\w+\+?=""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex AssignmentRegex();

    private static BoundedRegex TrailingSourceRegex => field ??= new(
        @"(?<![\w./-])(source|\.) +\z", RegexOptions.ExplicitCapture | RegexOptions.RightToLeft, limitMs: 5000);

    // A plan can have thousands of steps, and most need no parsing.
    [GeneratedRegex(@"\$\(|`|\.\s|source|eval|export|declare|read|mapfile", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SiteHintRegex();

    private ImmutableArray<ValueSite> List(string script, bool isInner)
    {
        var parsed = ShellScriptParser.Parse(script, isBash: true);
        if (parsed.Error is not null)
            return [];
        // Escapes in backquotes and tabs in here-documents shift the positions.
        var substitutions = parsed.Substitutions.Distinct()
            .Where(found => string.CompareOrdinal(script, found.Start, found.Text, 0, found.Text.Length) == 0)
            .Select(found => FindSite(found.Start, found.Text, script)).OfType<ValueSite>().ToList();
        var backquotes = substitutions.FindAll(site => script[site.Start] == '`');
        var sites = new TypedLine(script).Calls.Select(call => FindSite(call, script, isInner)).OfType<ValueSite>().Concat(substitutions)
            .Where(site => !backquotes.Exists(outer => outer.Start < site.Start && site.Start < outer.End));
        return [.. sites.OrderBy(site => site.Start).Select(AddNumbers)];
    }

    private ValueSite AddNumbers(ValueSite site) =>
        site with { Number = _count++, Inner = site.Kind == ValueSiteKind.InnerScript ? List(site.Text, isInner: true) : [] };
}
