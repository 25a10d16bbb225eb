using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host import</c>. The file is uploaded unchanged and parsed by the server.</summary>
internal static class HostImportCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Ansible inventory, SSH config, CSV or JSON file, or - for standard input" };
        var format = new Option<string?>("--format")
        {
            Description = "File format (default: detected from the content)",
            HelpName = "ansible|ssh-config|csv|json",
        };
        format.AcceptOnlyFromAmong("ansible", "ssh-config", "csv", "json");
        var source = new Option<string?>("--source")
        {
            Description =
                "Name of the import source (default: the file and its directory). Hosts that are no longer in the source are marked as missing.",
            HelpName = "NAME",
        };
        var environment = HostCommands.CreateEnvironmentOption("Default environment for hosts that do not specify one in the file");
        var map = new Option<string?>("--environment-map")
        {
            Description = "Map environment names in the file to dev, staging or prod",
            HelpName = "test=staging,qa=staging",
        };
        var user = new Option<string?>(
            "--user")
        { Description = "Default SSH user for hosts that do not specify one in the file", HelpName = "USER" };
        var key = new Option<string?>("--key")
        {
            Description = "ID of the SSH key credential to use for hosts that have no key yet",
            HelpName = "CREDENTIAL",
        };
        var adopt = new Option<bool>("--adopt") { Description = "Take over hosts that were added manually or from another source" };
        var allowMissing = new Option<bool>(
            "--allow-missing")
        { Description = "Import even if more than half of the source's hosts would be marked as missing" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the changes without saving them" };
        var command = new Command("import", "Import hosts from a file (all or nothing)")
        {
            file, format, source, environment, map, user, key, adopt, allowMissing, dryRun,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var path = call.GetValue(file);
            var bytes = await UserTextFileReader.ReadBytesAsync(
                context, path, HostFile.MaxBytes, $"{HostFile.MaxBytes >> 20} MiB", call.CancellationToken);
            var query = HostCommands.BuildQueryString(
                ("source", call.GetValue(source) ?? GetDefaultSourceName(context, path)),
                ("format", call.GetValue(format) ?? InferFormatFromExtension(path)),
                ("environment", call.GetValue(environment)), ("environment_map", call.GetValue(map)), ("user", call.GetValue(user)),
                ("key_credential", call.GetValue(key)),
                ("adopt", FormatQueryFlag(call.GetValue(adopt))), ("allow_missing", FormatQueryFlag(call.GetValue(allowMissing))),
                ("dry_run", FormatQueryFlag(call.GetValue(dryRun))));
            using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            var result = await call.Api.SendAsync(HttpMethod.Post, "/api/v1/hosts/import" + query, body, call.CancellationToken);
            return call.Printer.PrintResponse(result, () => PrintImportResult(call, result));
        });
    }

    private static string? FormatQueryFlag(bool value) => value ? "true" : null;

    // Force the CSV format for `.csv` and `.tsv` files, so that content detection cannot mistake them for an Ansible inventory.
    private static string? InferFormatFromExtension(string path) => Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv" ? "csv" : null;

    // Include the parent directory, because inventory files for different environments often have the same name.
    private static string GetDefaultSourceName(CliContext context, string path)
    {
        if (path == "-") throw new CliFailureException("--source NAME is required when reading from standard input.", ExitCodes.Usage);
        var fullPath = Path.GetFullPath(path, context.CurrentDirectory);
        return Path.Combine(Path.GetFileName(Path.GetDirectoryName(fullPath)) ?? "", Path.GetFileName(fullPath));
    }

    private static void PrintImportResult(ApiCommandContext call, JsonElement result)
    {
        foreach (var host in result.GetItems("added")) call.Printer.PrintLine($"+ {ApiJsonExtensions.ToDisplayString(host)}");
        foreach (var host in result.GetItems("changed")) call.Printer.PrintLine($"~ {host.GetText("name")}: {host.GetText("fields")}");
        foreach (var host in result.GetItems("missing")) call.Printer.PrintLine($"? {ApiJsonExtensions.ToDisplayString(host)} is missing");
        foreach (var warning in result.GetItems("warnings")) call.Printer.PrintStatus(ApiJsonExtensions.ToDisplayString(warning));
        var (added, changed, missing) = (result.GetItems("added").Count(), result.GetItems("changed").Count(), result.GetItems("missing").Count());
        var counts =
            $"{added} added, {changed} changed, {missing} missing, {result.GetText("unchanged")} unchanged (source {result.GetText("source")})";
        call.Printer.PrintLine(result.IsTrue("dry_run") ? $"dry run, nothing was saved: {counts}" : counts);
    }
}
