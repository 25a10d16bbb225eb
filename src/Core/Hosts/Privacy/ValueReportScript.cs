using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Privacy;

/// <summary>
/// Makes a shell report private values as soon as it has them, so that the worker can mask them in the rest of the same command. SSH does not
/// order the two output streams, so each gets every report.
/// </summary>
/// <remarks>
/// A report has NUL-terminated fields: its kind, and then names and values. SSH certificates cover this text, so changing it requires a new
/// <c>FormatLevel</c>.
/// </remarks>
public static partial class ValueReportScript
{
    /// <summary>The kind of report that lists all variables before a file is sourced. They are not private.</summary>
    public const string Baseline = "before";

    private const string NoncePlaceholder = "cavra_report_nonce";

    // The lines are joined, so that errors keep their line numbers. A descriptor that refers to a file gets no report.
    private const string Library = $$$"""
        exec @OUT@>&1 @ERR@>&2;
        cavra_report() { for cavra_fd in @OUT@ @ERR@; do
        [ -f /dev/fd/"$cavra_fd" ] || command printf '%s\000' '' {{{NoncePlaceholder}}} values "$@" {{{NoncePlaceholder}}} end >&"$cavra_fd" || :; done; };
        cavra_report_names() ( set +aeux; cavra_kind=$1; shift; cavra_count=$#; IFS='|'; for cavra_name do cavra_name=${cavra_name%%=*};
        case $cavra_name in ''|[0-9]*|*[!A-Za-z0-9_]*|cavra_*|BASH*|IFS) continue;; esac;
        eval "set -- \"\$@\" $cavra_name \"\${$cavra_name${BASH_VERSION:+[*]}}\""; done; shift "$cavra_count"; cavra_report "$cavra_kind" "$@" );
        cavra_report_all() ( set +e -f; unset IFS; cavra_report_names "$1" $(compgen -v ||
        set | while IFS='=' read -r cavra_name cavra_rest; do command printf '%s\n' "$cavra_name"; done) );
        cavra_before() { set -- "$?"; case $- in *x*) set +x; cavra_traces=yes;; esac; cavra_report_all {{{Baseline}}}; return "$1"; };
        cavra_after() { set -- "$?"; cavra_report_all after; [ -z "${cavra_traces-}" ] || { unset cavra_traces; set -x; }; return "$1"; };
        cavra_reading() { "$@" && :; { set -- "$?" "$@"; cavra_report_names read "$@" REPLY MAPFILE; return "$1"; } 2>/dev/null; };
        cavra_capture() { set +x; trap 'cavra_report output "" "${cavra_value-}" 2>/dev/null; command printf %s "${cavra_value-}"' EXIT; };

        """;

    public static byte[] GetBeginMarker(string nonce) => Encoding.ASCII.GetBytes($"\0cavra{nonce}\0values\0");

    public static byte[] GetEndMarker(string nonce) => Encoding.ASCII.GetBytes($"cavra{nonce}\0end\0");

    public static bool IsUsedBy(ConnectorCall call) => !ListReportedSites(call.Step, call.IsRollback).IsEmpty;

    /// <summary>Returns the command to send. One that wraps the step's script has its reports already.</summary>
    public static StepCommand AddReports(ConnectorCall call, StepCommand command)
    {
        if (!IsUsedBy(call) || ValueSiteFinder.GetScript(command) is not { Length: > 0 } script)
            return command;
        if (!script.Contains(NoncePlaceholder, StringComparison.Ordinal))
            script = AddReports(call.Step, script, call.IsRollback);
        script = script.Replace(NoncePlaceholder, "cavra" + call.Nonce, StringComparison.Ordinal);
        if (command.Shell)
            return command with { Argv = [script] };
        return command with { Argv = [.. ShellScriptParser.Parse(script).Commands[0].Words.Select(word => word.Text)] };
    }

    internal static string AddReports(PlannedStep step, string script, bool isRollback = false) =>
        ListReportedSites(step, isRollback) is { IsEmpty: false } numbers ? Rewrite(script, ValueSiteFinder.Find(script), numbers) : script;

    private static ImmutableArray<int> ListReportedSites(PlannedStep step, bool isRollback)
    {
        if (step.Privacy is not { ShowsValues: false } privacy)
            return [];
        return isRollback ? privacy.RollbackSites : privacy.Sites;
    }

    private static string Rewrite(string script, ImmutableArray<ValueSite> sites, ImmutableArray<int> numbers)
    {
        var reported = sites.Where(site => numbers.Contains(site.Number)).ToList();
        var text = new StringBuilder(script);
        // Where one site ends and the next begins, the later insertion comes first in the text.
        var edits = reported.SelectMany(site => ListEdits(script, site, numbers), (site, edit) => (edit, IsEnd: edit.Start > site.Start));
        foreach (var (edit, _) in edits.OrderByDescending(entry => entry.edit.Start).ThenBy(entry => entry.IsEnd))
            text.Remove(edit.Start, edit.Length).Insert(edit.Start, edit.Text);
        if (reported.Exists(site => site.Kind != ValueSiteKind.InnerScript))
            text.Insert(ScriptInputFormatter.GetCodeStart(script), FormatLibrary(script));
        return text.ToString();
    }

    private static (int Start, int Length, string Text)[] ListEdits(string script, ValueSite site, ImmutableArray<int> numbers) => site.Kind switch
    {
        ValueSiteKind.Substitution => [(site.Start, 0, "$({ cavra_capture; } 2>/dev/null; cavra_value="), (site.End, 0, ")")],
        ValueSiteKind.Read => [(site.Start, 0, "cavra_reading ")],
        ValueSiteKind.InnerScript => [(site.Start, site.End - site.Start, ShellQuoting.QuoteAlways(Rewrite(site.Text, site.Inner, numbers)))],
        _ when CommandStartRegex.Match(script[..site.Start]) is { Success: true } prefix =>
        [
            (prefix.Groups["assignments"].Index, 0, "{ { cavra_before && :; } 2>/dev/null; "),
            (site.End, 0, "; { cavra_after; } 2>/dev/null; }"),
        ],
        _ => [],
    };

    private static string FormatLibrary(string script)
    {
        var used = DescriptorRegex().Matches(script).Select(match => match.Groups["number"].Value[0]).ToHashSet();
        var free = "76589".OrderBy(used.Contains).ToList();
        return Library.ReplaceLineEndings(" ")
            .Replace("@OUT@", $"{free[0]}", StringComparison.Ordinal)
            .Replace("@ERR@", $"{free[1]}", StringComparison.Ordinal);
    }

    // A group can begin only where a command does.
    private static BoundedRegex CommandStartRegex => field ??= new(
        @"(\A|[;&|({!]|(?<!\$\([^\n;]*)\)|(?<!\\)\n|\b(if|elif|then|else|do|while|until|time)\b)([ \t]|\\\n)*(?<assignments>(\b\w+=[\w./-]* +)*)\z",
        RegexOptions.ExplicitCapture | RegexOptions.RightToLeft, limitMs: 5000);

    [GeneratedRegex("(?<number>[0-9])[<>]|[<>]&(?<number>[0-9])", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DescriptorRegex();
}
