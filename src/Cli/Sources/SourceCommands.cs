using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source</c>, which syncs runbooks from Git repositories (see docs/guides/importing-runbooks.md).</summary>
internal static class SourceCommands
{
    internal static readonly ResourceCommandFactory<RunbookSource> Resource = new("source", client => client.Sources);

    internal static Command Create(CliContext context) => new("source", "Sync runbooks from Git repositories")
    {
        SourceAddCommand.Create(context),
        SourceEditCommand.Create(context),
        CreateListCommand(context),
        Resource.CreateShowCommand(context, "Show the sync status and last error of a runbook source (a Git repository)", PrintRepositoryStatus),
        CreateSyncCommand(context),
        Resource.CreateCheckedRemoveCommand(
            context, "Stop syncing runbooks from a source (a Git repository)\nRunbooks that have already been synced are kept.",
            relation: "the source of"),
    };

    /// <summary>Syncs a repository now and prints its status. Returns a failure exit code if the sync reported a problem.</summary>
    internal static async Task<int> SyncAndPrintStatusAsync(ApiCommandContext call, string name)
    {
        var source = await call.Client.Sources[name].Look.PostAsync(call.CancellationToken);
        call.Printer.PrintResponse(source, () => PrintRepositoryStatus(call, source));
        return source.State.Problem.Exists ? ExitCodes.Failed : ExitCodes.Ok;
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
        new("SOURCE", s => s.Name),
        new("REPOSITORY", s => s.Url),
        new("REF", s => s.Ref),
        new("COMMIT", s => ShortenCommitId(s.State.Commit.Id)),
        new("RUNBOOKS", s => FormatCount(s.State, s.State.Runbooks)),
        new("SYNCED", s => s.State.TakenAt.ToLocalTimeText()),
        new("PROBLEM", s => s.State.Problem.Code));

    private static void PrintRepositoryStatus(ApiCommandContext call, RunbookSource source)
    {
        var interval = DurationFormat.Format(TimeSpan.FromSeconds(source.EverySeconds));
        var pushUrl = call.Api.Target.BaseUrl.ToString().TrimEnd('/') + source.PushPath;
        call.Printer.PrintFields(
            ("source", source.Name), ("repository", $"{source.Url} {source.Ref} {source.Path}".TrimEnd()),
            ("sync", $"every {interval}, and on each push webhook sent to {pushUrl}"),
            ("credential", source.Credential), ("signers", source.Signers.Length > 0 ? "commits must be signed" : ""),
            ("commit", FormatCommit(source.State.Commit)), ("taken", source.State.TakenAt.ToLocalTimeText()),
            ("runbooks", FormatCount(source.State, source.State.Runbooks)),
            ("hosts", source.Inventory.Length > 0 ? $"{FormatCount(source.State, source.State.Hosts)} in {source.Inventory}" : ""),
            ("policy", source.State.PolicyProposal is { Length: > 0 } proposalId ?
                $"a policy change is waiting for an admin to accept it: {proposalId}" : source.Policy),
            ("skipped", source.State.LeftOut.ToText()),
            ("updated", $"{source.UpdatedAt.ToLocalTimeText()} by {source.UpdatedBy}"));
        foreach (var warning in source.State.Warnings) call.Printer.PrintLine("warning: " + warning);
        if (source.State.Problem is not { Exists: true } problem)
            return;
        var summary = problem.Commit.Exists ? $"commit {FormatCommit(problem.Commit)} was rejected" : "sync failed";
        call.Printer.PrintLine($"{summary} (since {problem.Since.ToLocalTimeText()}); the last synced content is still in use:");
        var files = problem.Files.Select(f => $"{f.Path}:{f.Line}:{f.Column}: {f.Message}").ToList();
        foreach (var line in files.Count > 0 ? files : [problem.Detail]) call.Printer.PrintLine("  " + line);
    }

    // A source that has not been synced has no counts.
    private static string FormatCount(SourceState state, long count) => state.Exists ? count.ToText() : "";

    private static string FormatCommit(RepositoryCommit commit) =>
        commit.Exists ? $"{ShortenCommitId(commit.Id)} {commit.Subject} ({commit.Author}, {commit.At.ToLocalTimeText()})" : "";

    private static string ShortenCommitId(string id) => id[..Math.Min(id.Length, Actors.Runbooks.RunbookOrigin.ShortHashLength)];
}
