using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host import</c>. The file is uploaded unchanged and parsed by the server.</summary>
internal static class HostFileImport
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
            Description = "Name of the import source (default: the file and its directory). Hosts that are no longer in the source are marked as missing.",
            HelpName = "NAME",
        };
        var environment = HostCommands.Environment("Default environment for hosts that do not specify one in the file");
        var map = new Option<string?>("--environment-map")
        {
            Description = "Map environment names in the file to dev, staging or prod",
            HelpName = "test=staging,qa=staging",
        };
        var user = new Option<string?>("--user") { Description = "Default SSH user for hosts that do not specify one in the file", HelpName = "USER" };
        var key = new Option<string?>("--key")
        {
            Description = "ID of the SSH key credential to use for hosts that have no key yet",
            HelpName = "CREDENTIAL",
        };
        var adopt = new Option<bool>("--adopt") { Description = "Take over hosts that were added manually or from another source" };
        var allowMissing = new Option<bool>("--allow-missing") { Description = "Import even if more than half of the source's hosts would be marked as missing" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the changes without saving them" };
        var command = new Command("import", "Import hosts from a file (all or nothing)")
        {
            file, format, source, environment, map, user, key, adopt, allowMissing, dryRun,
        };
        return command.Acting(context, "admin", async call =>
        {
            var path = call.Value(file);
            var bytes = await TextFile.Read(context, path, HostFile.MaxBytes, $"{HostFile.MaxBytes >> 20} MiB", call.Stop);
            var query = HostCommands.Query(
                ("source", call.Value(source) ?? SourceOf(context, path)), ("format", call.Value(format) ?? FormatOf(path)),
                ("environment", call.Value(environment)), ("environment_map", call.Value(map)), ("user", call.Value(user)),
                ("key_credential", call.Value(key)),
                ("adopt", Flag(call.Value(adopt))), ("allow_missing", Flag(call.Value(allowMissing))), ("dry_run", Flag(call.Value(dryRun))));
            using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            var answer = await call.Api.SendAsync(HttpMethod.Post, "/api/v1/hosts/import" + query, body, call.Stop);
            return call.Printer.Answer(answer, () => Print(call, answer));
        });
    }

    private static string? Flag(bool value) => value ? "true" : null;

    // Force the CSV format for `.csv` and `.tsv` files, so that content detection cannot mistake them for an Ansible inventory.
    private static string? FormatOf(string path) => Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv" ? "csv" : null;

    // Include the parent directory, because inventory files for different environments often have the same name.
    private static string SourceOf(CliContext context, string path)
    {
        if (path == "-") throw new CliFailureException("--source NAME is required when reading from standard input.", ExitCodes.Usage);
        var full = Path.GetFullPath(path, context.CurrentDirectory);
        return Path.Combine(Path.GetFileName(Path.GetDirectoryName(full)) ?? "", Path.GetFileName(full));
    }

    private static void Print(ApiCall call, JsonElement answer)
    {
        foreach (var host in answer.Items("added")) call.Printer.Line($"+ {JsonRead.Shown(host)}");
        foreach (var host in answer.Items("changed")) call.Printer.Line($"~ {host.Text("name")}: {host.Text("fields")}");
        foreach (var host in answer.Items("missing")) call.Printer.Line($"? {JsonRead.Shown(host)} is missing");
        foreach (var warning in answer.Items("warnings")) call.Printer.Remark(JsonRead.Shown(warning));
        var (added, changed, missing) = (answer.Items("added").Count(), answer.Items("changed").Count(), answer.Items("missing").Count());
        var counts = $"{added} added, {changed} changed, {missing} missing, {answer.Text("unchanged")} unchanged (source {answer.Text("source")})";
        call.Printer.Line(answer.IsTrue("dry_run") ? $"dry run, nothing was saved: {counts}" : counts);
    }
}
