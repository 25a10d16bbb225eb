using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence archive</c>, which exports the evidence for all runs in a time range as one signed file.</summary>
internal static class EvidenceArchiveCommand
{
    internal static Command Create(CliContext context)
    {
        var since = TimeArgumentParser.CreateOption(context, "--since", "Include runs requested at or after this time");
        since.Required = true;
        var until = TimeArgumentParser.CreateOption(context, "--until", "Include runs requested before this time (default: now)");
        var environment = CreateEnvironmentOption();
        var changes = new Option<bool>("--changes") { Description = "Include only runs that made or requested a change" };
        var output = new Option<FileInfo?>("--output", "-o")
        {
            Description = "File to create (default: a file in the current directory, named after the date range). It must not already exist.",
            HelpName = "FILE",
        };
        var command = new Command(
            "archive",
            "Export the signed audit evidence for all runs in a date range\nThe archive includes a signed manifest that lists its contents.")
        {
            since,
            until,
            environment,
            changes,
            output,
        };
        return command.WithRawApiHandler(context, "auditor", async call =>
        {
            var range = ResolveTimeRange(context, call.GetValue(since)!.Value, call.GetValue(until));
            var name = call.GetValue(output)?.ToString() ?? $"evidence-{FormatDate(range.Since)}-{FormatDate(range.Until)}.zip";
            var request = GetArchivePath(call.Client, range, call.GetValue(environment), call.GetValue(changes));
            var path = await EvidenceDownloader.SaveToNewFileAsync(call, name, request);
            await context.Out.WriteLineAsync(
                TerminalTextEscaper.EscapeMultiline($"{path}\n{DescribeArchive(path)}\nverify it with: {CliExecutable.Name} evidence verify {ShellQuoting.Quote(path)}"));
            return ExitCodes.Ok;
        });
    }

    /// <summary>Validates the <c>--since</c> and <c>--until</c> values. The end defaults to the current time.</summary>
    internal static (DateTimeOffset Since, DateTimeOffset Until) ResolveTimeRange(CliContext context, DateTimeOffset since, DateTimeOffset? until)
    {
        var end = until ?? context.Time.GetUtcNow();
        return end > since ? (since, end) : throw new CliFailureException("--until must be later than --since.", ExitCodes.Usage);
    }

    /// <summary>Returns the API path that downloads the archive for a time range.</summary>
    internal static string GetArchivePath(
        CavraClient client, (DateTimeOffset Since, DateTimeOffset Until) range, string? environment, bool onlyChanges = false) =>
        client.Evidence.Archive.GetPath(new()
        {
            Since = WireTimeFormatter.FormatTimestamp(range.Since),
            Until = WireTimeFormatter.FormatTimestamp(range.Until),
            Environment = environment,
            Changes = onlyChanges ? true : null,
        });

    /// <summary>Creates the <c>--environment</c> filter option.</summary>
    internal static Option<string?> CreateEnvironmentOption()
    {
        var option = new Option<string?>("--environment") { Description = "Include only runs in this environment", HelpName = "dev|staging|prod" };
        option.AcceptOnlyFromAmong([.. Enum.GetValues<TargetEnvironment>().Select(WireNames<TargetEnvironment>.GetName)]);
        return option;
    }

    private static string DescribeArchive(string path) =>
        ArchiveManifest.ReadFromArchive(path) is { } manifest ? ArchiveManifestFormatter.FormatSummary(manifest) :
            "The archive has no manifest because it was created by an earlier version of Cavra.";

    private static string FormatDate(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
