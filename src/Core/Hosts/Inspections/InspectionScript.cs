using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Builds the script of an inspection from the plan alone, so that a login certificate covers it (<c>inspection.sh</c>).</summary>
public static class InspectionScript
{
    /// <param name="step">The change to inspect.</param>
    public static PlannedStep CreateStep(PlannedStep step, PlannedHost host)
    {
        var library = FormattableString.Invariant($"login={Quote(host.User)} max_bytes={HostPaths.MaxSavedBytes} max_items={HostPaths.MaxItems}\n");
        var requests = step.TestsHost ? "run_key=test\n" + HostScriptLibrary.Load("journal", "host-test") : FormatRequests(step, host);
        var script = $$"""
            library={{Quote(library + HostScriptLibrary.Load("files", "units", "protection"))}}
            method={{host.BecomeMethod.ToWireName()}} has_password={{(host.SudoCredential is null ? "" : "yes")}}
            eval "$library"
            {{HostScriptLibrary.Load("inspection")}}{{requests}}
            main 2>/dev/null
            say end
            """;
        return HostChangeScript.CreateStep(step with { HostChange = null }, "", host, isRollback: false) with
        {
            Command = new() { Argv = [script], Shell = true },
            Become = null,
        };
    }

    /// <summary>Returns the code that checks the files of one search (<c>inspection-read.sh</c>).</summary>
    public static string FormatSearch(FileSearch search)
    {
        var path = Quote(search.Path.TrimStart('~')).Replace("*", "'*'", StringComparison.Ordinal).Replace("?", "'?'", StringComparison.Ordinal);
        // The path resolver's name for the home directory can also be a real one.
        var paths = search.Path.StartsWith('~') ? $"\"$home\"{path} /home/user{path}" : path;
        if (search.IsNamedFile)
            return $"check_named {paths}\n";
        var below = search.IsRecursive ? $"find_files \"$@\" -mindepth 1 {string.Join(' ', search.Tests.Select(Quote))}" : ":";
        var matching = search.Grep.IsEmpty ? "cat" : $"each_file grep -l {string.Join(' ', search.Grep.Select(Quote))} --";
        return $"list_below() {{ {below}; }}\nselect_matching() {{ {matching}; }}\nset +f\nsearch {paths}\n";
    }

    private static string Quote(string text) => ShellQuoting.QuoteAlways(text);

    private static string FormatRequests(PlannedStep step, PlannedHost host) => $$"""
        {{FormatScriptReader(step.Inspection!, host)}}ask_sudo() {
        {{string.Concat(SudoCall.List(step, host).Select(FormatCall))}}:
        }
        describe_change() {
        {{FormatDiff(step.Inspection!, host)}}:
        }
        check_change() {
        {{FormatSearches(step.Inspection!, host)}}{{FormatUndoCheck(step, host)}}{{FormatHostChecks(step, host)}}:
        }
        """;

    private static string FormatCall(SudoCall call, int position)
    {
        var words = string.Join(' ', call.Words.Select(Quote));
        return FormattableString.Invariant($"check_command {position} {Quote(call.Account)} {(call.IsExact ? "exact" : "program")} {words}\n");
    }

    private static string FormatDiff(UnnumberedPreview inspection, PlannedHost host)
    {
        if (inspection.Items.IsEmpty)
            return "";
        var items = inspection.Items.Select(
            item => item.Action == DiffOperations.MatchAction ? $"match_item {Quote(item.Target)}\n" : $"item {HostChangeItems.FormatItem(item)}\n");
        var program = FormatFileReader(items);
        var reader = Quote(inspection.Accounts.FirstOrDefault(host.User));
        return $"diff_program={Quote(program)}\nrun_as {reader} \"$diff_program\" || run_as \"$login\" \"$diff_program\"\n";
    }

    private static string FormatScriptReader(UnnumberedPreview inspection, PlannedHost host)
    {
        if (inspection.Scripts.IsDefault || !inspection.Scripts.Any(script => script.IsRead))
            return "";
        var items = inspection.Scripts.Where(script => script.IsRead).Select(script => $"script_item {Quote(script.Path)}\n");
        var program = FormatFileReader(items);
        return $$"""
            read_scripts() {
            script_program={{Quote(program)}}
            run_as {{Quote(inspection.ScriptReader ?? host.User)}} "$script_program" || run_as "$login" "$script_program"
            }

            """;
    }

    private static string FormatFileReader(IEnumerable<string> items) =>
        $"{HostScriptLibrary.Load("patterns", "inspect", "mounts", "inspection-diff")}list_items() {{\n{string.Concat(items)}}}\ndescribe_files";

    private static string FormatSearches(UnnumberedPreview inspection, PlannedHost host)
    {
        if (inspection.Searches.IsDefault)
            return "";
        var program = $"""
            credentials={Quote(CredentialPathExpression.FromPatterns(inspection.CredentialFiles))}
            public={Quote(CredentialPathExpression.Public)}
            {HostScriptLibrary.Load("inspection-read")}{string.Concat(inspection.Searches.Select(FormatSearch))}say searched
            """;
        var accounts = inspection.Accounts.DefaultIfEmpty(host.User);
        return $"search_program={Quote(program)}\n" + string.Concat(accounts.Select(FormatCheck));

        // Where sudo allows only certain programs, the login user follows the links that it can see.
        string FormatCheck(string account) => inspection.Searches.All(search => search.IsNamedFile)
            ? $"run_as {Quote(account)} \"$search_program\" || run_as \"$login\" \"$search_program\"\n"
            : $"check_as {Quote(account)} \"$search_program\"\n";
    }

    private static string FormatUndoCheck(PlannedStep step, PlannedHost host)
    {
        if (step is not { Inspection.ChecksUndo: true, HostChange: { } change })
            return "";
        var account = Quote(change.Account ?? host.User);
        // The reason may name the files that the requester has typed, but not those that a pattern finds.
        var program = $$"""
            run_key=inspection login={{account}}
            {{HostChangeScript.FormatSaveOptions(step)}}{{HostScriptLibrary.Load("journal", "items", "save")}}{{HostScriptLibrary.Trees}}
            {{HostScriptLibrary.Load("check", "inspection-check")}}{{(step.Guard is null ? "" : HostScriptLibrary.GuardedProtection)}}
            {{HostChangeScript.FormatItems(step, host)}}
            check_store
            (check "$hints") | sed -n 's/^error/unsaved/p; /^offered/p'
            """;
        return $"check_as {account} {Quote(program)}\n";
    }

    private static string FormatMirror(MirrorCall call, int position, PlannedHost host)
    {
        var arguments = string.Join(' ', call.Arguments.Prepend(call.Directory ?? ".").Select(Quote));
        var program = FormattableString.Invariant($"{HostScriptLibrary.Load("inspection-mirror")}list_deletions {position} {arguments}");
        return $"run_as {Quote(call.Account ?? host.User)} {Quote(program)}\n";
    }

    private static string FormatHostChecks(PlannedStep step, PlannedHost host)
    {
        var functions = "run_key=inspection\n" + HostScriptLibrary.Load("journal", "inspection-check");
        var accounts = step.Inspection!.Accounts.Add(host.User);
        var script = "";
        if (step.Guard is { IsOptional: false } && accounts.Contains("root"))
            script += $"run_as root {Quote(functions + "check_guard")} || say unguarded \"$method allows $login no shell as root\"\n";
        if (!step.Inspection.Mirrors.IsDefault)
            script += string.Concat(step.Inspection.Mirrors.Select((call, position) => FormatMirror(call, position, host)));
        if (step.Copy is { Upload: { } file } copy && accounts.Contains(step.Become ?? host.User))
        {
            var call = FormattableString.Invariant($"check_upload {Quote(copy.Path)} {file.Size}");
            script += $"run_as {Quote(step.Become ?? host.User)} {Quote(functions + call)}\n";
        }

        return script;
    }
}
