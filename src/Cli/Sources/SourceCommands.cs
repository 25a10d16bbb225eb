using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source</c>, which syncs runbooks from Git repositories (see docs/guides/git-repositories.md).</summary>
internal static class SourceCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/sources", "source");

    internal static Command Create(CliContext context) => new("source", "Sync runbooks from Git repositories")
    {
        SourceAddCommand.Create(context),
        SourceEditCommand.Create(context),
        CreateListCommand(context),
        Resource.CreateShowCommand(context, "Show the sync status and last error of a runbook source (a Git repository)", PrintRepositoryStatus),
        CreateSyncCommand(context),
        Resource.CreateRemoveCommand(context, "admin", "Stop syncing runbooks from a source (a Git repository)\n"
            + "Runbooks that have already been synced are kept."),
    };

    /// <summary>Syncs a repository now and prints its status. Returns a failure exit code if the sync reported a problem.</summary>
    internal static async Task<int> SyncAndPrintStatusAsync(ApiCommandContext call, string name)
    {
        var source = await call.Api.PostAsync($"{Resource.GetResourcePath(name)}/look", static _ => { }, null, call.CancellationToken);
        call.Printer.PrintResponse(source, () => PrintRepositoryStatus(call, source));
        return source.GetByPath("state.problem") is { ValueKind: JsonValueKind.Object } ? ExitCodes.Failed : ExitCodes.Ok;
    }

    private static Command CreateSyncCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        return new Command("look", "Sync runbooks from a source (a Git repository) now, without waiting for the next poll") { name }.WithApiHandler(
            context, "operator", call => SyncAndPrintStatusAsync(call, call.GetValue(name)));
    }

    private static Command CreateListCommand(CliContext context) => Resource.CreateListCommand(
        context,
        "List the Git repositories that runbooks are synced from",
        $"no repositories; add one with: {CliExecutable.Name} source add NAME --git URL --path runbooks",
        new JsonTableColumn("SOURCE", "name"),
        new JsonTableColumn("REPOSITORY", "url"),
        new JsonTableColumn("REF", "ref"),
        new JsonTableColumn("COMMIT", s => ShortenCommitId(s.GetText("state.commit.id"))),
        new JsonTableColumn("RUNBOOKS", "state.runbooks"),
        new JsonTableColumn("SYNCED", s => s.GetLocalTimeText("state.taken_at")),
        new JsonTableColumn("PROBLEM", "state.problem.code"));

    private static void PrintRepositoryStatus(ApiCommandContext call, JsonElement source)
    {
        var interval = DurationFormat.Format(TimeSpan.FromSeconds(source.GetInt64OrNull("every_seconds") ?? 0));
        var pushUrl = call.Api.Target.BaseUrl.ToString().TrimEnd('/') + source.GetText("push_path");
        var skipped = source.GetByPath("state") is { ValueKind: JsonValueKind.Object } state ? state.GetItems("left_out") : [];
        call.Printer.PrintFields(
            ("source", source.GetText("name")), ("repository", $"{source.GetText("url")} {source.GetText("ref")} {source.GetText("path")}".TrimEnd()),
            ("sync", $"every {interval}, and on each push webhook sent to {pushUrl}"),
            ("credential", source.GetText("credential")), ("signers", source.GetText("signers").Length > 0 ? "commits must be signed" : ""),
            ("commit", FormatCommit(source, "state.commit")), ("taken", source.GetLocalTimeText("state.taken_at")),
            ("runbooks", source.GetText("state.runbooks")),
            ("hosts", source.GetText("inventory").Length > 0 ? $"{source.GetText("state.hosts")} in {source.GetText("inventory")}" : ""),
            ("policy", source.GetText("state.policy_proposal") is { Length: > 0 } proposalId ?
                $"a policy change is waiting for an admin to accept it: {proposalId}" : source.GetText("policy")),
            ("skipped", string.Join(", ", skipped.Select(ApiJsonExtensions.ToDisplayString))),
            ("updated", $"{source.GetLocalTimeText("updated_at")} by {source.GetText("updated_by")}"));
        if (source.GetByPath("state.problem") is not { ValueKind: JsonValueKind.Object } problem)
            return;
        var summary = problem.GetText("commit.id") is { Length: > 0 } ? $"commit {FormatCommit(problem, "commit")} was rejected" : "sync failed";
        call.Printer.PrintLine($"{summary} (since {problem.GetLocalTimeText("since")}); the last synced content is still in use:");
        var files = problem.GetItems("files")
            .Select(f => $"{f.GetText("path")}:{f.GetText("line")}:{f.GetText("column")}: {f.GetText("message")}").ToList();
        foreach (var line in files.Count > 0 ? files : [problem.GetText("detail")]) call.Printer.PrintLine("  " + line);
    }

    private static string FormatCommit(JsonElement element, string path) => element.GetText($"{path}.id") is { Length: > 0 } id
        ? $"{ShortenCommitId(id)} {element.GetText($"{path}.subject")} ({element.GetText($"{path}.author")}, {element.GetLocalTimeText($"{path}.at")})" : "";

    private static string ShortenCommitId(string id) => id[..Math.Min(id.Length, RunbookOrigin.ShortHashLength)];
}
