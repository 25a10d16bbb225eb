using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Sources;

/// <summary>Implements <c>cavra source</c>, which syncs runbooks from Git repositories (see docs/guides/git-repositories.md).</summary>
internal static class SourceCommands
{
    internal static readonly NamedKind Kind = new("/api/v1/sources", "source");

    internal static Command Create(CliContext context) => new("source", "Sync runbooks from Git repositories")
    {
        SourceAdd.Create(context),
        List(context),
        Kind.Show(context, "Show a repository's sync status and last error", Print),
        Look(context),
        Kind.Remove(context, "admin", "Stop syncing a repository and keep its runbooks"),
    };

    /// <summary>Syncs a repository now and prints its status. Returns a failure exit code if the sync reported a problem.</summary>
    internal static async Task<int> LookAt(ApiCall call, string name)
    {
        var source = await call.Api.PostAsync($"{Kind.Path(name)}/look", static _ => { }, null, call.Stop);
        call.Printer.Answer(source, () => Print(call, source));
        return source.At("state.problem") is { ValueKind: JsonValueKind.Object } ? ExitCodes.Failed : ExitCodes.Ok;
    }

    private static Command Look(CliContext context)
    {
        var name = Kind.Name();
        return new Command("look", "Sync a repository now") { name }.Acting(context, "operator", call => LookAt(call, call.Value(name)));
    }

    private static Command List(CliContext context) => Kind.List(
        context,
        "List repositories",
        $"no repositories; add one with: {ThisCommand.Name} source add NAME --git URL --path runbooks",
        new Column("SOURCE", "name"),
        new Column("REPOSITORY", "url"),
        new Column("REF", "ref"),
        new Column("COMMIT", s => Short(s.Text("state.commit.id"))),
        new Column("RUNBOOKS", "state.runbooks"),
        new Column("SYNCED", s => s.Time("state.taken_at")),
        new Column("PROBLEM", "state.problem.code"));

    private static void Print(ApiCall call, JsonElement source)
    {
        var every = DurationText.Format(TimeSpan.FromSeconds(source.Number("every_seconds") ?? 0));
        var push = call.Api.Target.Api.ToString().TrimEnd('/') + source.Text("push_path");
        var left = source.At("state") is { ValueKind: JsonValueKind.Object } state ? state.Items("left_out") : [];
        call.Printer.Facts(
            ("source", source.Text("name")), ("repository", $"{source.Text("url")} {source.Text("ref")} {source.Text("path")}".TrimEnd()),
            ("sync", $"every {every}, and when the Git server posts to {push}"),
            ("credential", source.Text("credential")), ("signers", source.Text("signers").Length > 0 ? "commits must be signed" : ""),
            ("commit", Commit(source, "state.commit")), ("taken", source.Time("state.taken_at")), ("runbooks", source.Text("state.runbooks")),
            ("hosts", source.Text("inventory").Length > 0 ? $"{source.Text("state.hosts")} in {source.Text("inventory")}" : ""),
            ("policy", source.Text("state.policy_proposal") is { Length: > 0 } waits ?
                $"a policy change is waiting for an admin to accept it: {waits}" : source.Text("policy")),
            ("skipped", string.Join(", ", left.Select(JsonRead.Shown))),
            ("updated", $"{source.Time("updated_at")} by {source.Text("updated_by")}"));
        if (source.At("state.problem") is not { ValueKind: JsonValueKind.Object } problem) return;
        var what = problem.Text("commit.id") is { Length: > 0 } ? $"commit {Commit(problem, "commit")} was rejected" : "sync failed";
        call.Printer.Line($"{what} (since {problem.Time("since")}); the last synced content is still in use:");
        var files = problem.Items("files").Select(f => $"{f.Text("path")}:{f.Text("line")}:{f.Text("column")}: {f.Text("message")}").ToList();
        foreach (var line in files.Count > 0 ? files : [problem.Text("detail")]) call.Printer.Line("  " + line);
    }

    private static string Commit(JsonElement of, string path) => of.Text($"{path}.id") is { Length: > 0 } id
        ? $"{Short(id)} {of.Text($"{path}.subject")} ({of.Text($"{path}.author")}, {of.Time($"{path}.at")})" : "";

    private static string Short(string id) => id[..Math.Min(id.Length, RunbookOrigin.ShortHash)];
}
