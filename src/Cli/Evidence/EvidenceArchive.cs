using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence archive</c>, which exports the evidence for all runs in a time range as one signed file.</summary>
internal static class EvidenceArchive
{
    internal static Command Create(CliContext context)
    {
        var since = PastTime.Option(context, "--since", "Include runs requested at or after this time");
        since.Required = true;
        var until = PastTime.Option(context, "--until", "Include runs requested before this time (default: now)");
        var environment = Environment();
        var output = new Option<FileInfo?>("--output", "-o")
        {
            Description = "Output file, which must not exist (default: a file in the current directory, named after the date range)",
            HelpName = "FILE",
        };
        var command = new Command("archive", "Export signed evidence for a date range, with a signed manifest")
        {
            since,
            until,
            environment,
            output,
        };
        return command.Saving(context, "auditor", async call =>
        {
            var range = Range(context, call.Value(since)!.Value, call.Value(until));
            var name = call.Value(output)?.ToString() ?? $"evidence-{Day(range.Since)}-{Day(range.Until)}.zip";
            var path = await NewFile.Save(call, name, Address(range, call.Value(environment)));
            await context.Out.WriteLineAsync(SafeText.Block($"{path}\n{Content(path)}\nverify it with: {ThisCommand.Name} evidence verify {path}"));
            return ExitCodes.Ok;
        });
    }

    /// <summary>Validates the <c>--since</c> and <c>--until</c> values. The end defaults to the current time.</summary>
    internal static (DateTimeOffset Since, DateTimeOffset Until) Range(CliContext context, DateTimeOffset since, DateTimeOffset? until)
    {
        var end = until ?? context.Time.GetUtcNow();
        return end > since ? (since, end) : throw new CliFailureException("--until must be later than --since.", ExitCodes.Usage);
    }

    /// <summary>Returns the API path that downloads the archive for a time range.</summary>
    internal static string Address((DateTimeOffset Since, DateTimeOffset Until) range, string? environment) =>
        $"/api/v1/evidence/archive?since={Query(range.Since)}&until={Query(range.Until)}" + (environment is null ? "" : $"&environment={environment}");

    /// <summary>Creates the <c>--environment</c> filter option.</summary>
    internal static Option<string?> Environment()
    {
        var option = new Option<string?>("--environment") { Description = "Include only runs in this environment", HelpName = "dev|staging|prod" };
        option.AcceptOnlyFromAmong([.. Enum.GetValues<TargetEnvironment>().Select(WireNames<TargetEnvironment>.Name)]);
        return option;
    }

    private static string Content(string path) =>
        ArchiveManifest.Of(path) is { } manifest ? ArchiveWords.Summary(manifest) :
            "The archive has no manifest because an earlier release created it.";

    private static string Day(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private static string Query(DateTimeOffset time) => Uri.EscapeDataString(WireTime.Text(time));
}
