using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>Implements <c>cavra host import</c>. The server parses the file, except an Ansible inventory, which can hold secrets.</summary>
internal sealed class HostImportCommand(CliContext context)
{
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "File to import (Ansible inventory or its directory, SSH config, CSV or JSON). Use - to read from standard input.",
    };

    private readonly Option<string?> _format = new("--format")
    {
        Description = "File format (default: detected from the content)",
        HelpName = "ansible|ssh-config|csv|json",
    };

    private readonly Option<string?> _source = new("--source")
    {
        Description =
            "Source name to record for the imported hosts (default: the file's parent directory and name). When you import from the same source again, "
                + "hosts that are no longer in the file are marked as missing.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _environment =
        HostCommands.CreateEnvironmentOption("Default environment for hosts that do not specify one in the file");

    private readonly Option<string?> _map = new("--environment-map")
    {
        Description = "Map environment names in the file to dev, staging or prod",
        HelpName = "test=staging,qa=staging",
    };

    private readonly Option<string?> _user = new("--user")
    {
        Description = "Default SSH user for hosts that do not specify one in the file",
        HelpName = "USER",
    };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "ID of the saved credential (an SSH private key) to assign to imported hosts that do not have a key yet",
        HelpName = "CREDENTIAL",
    };

    private readonly Option<string?> _keyExchange = new("--key-exchange")
    {
        Description = "SSH key exchange algorithms for hosts that do not specify any in the file, such as curve25519-sha256. Use `default` to "
            + "restore OpenSSH's default list.",
        HelpName = "ALGORITHM,...",
    };

    private readonly Option<bool> _adopt = new("--adopt")
    {
        Description = "Let this import take over existing hosts that were added manually or imported from another source",
    };

    private readonly Option<bool> _allowMissing = new("--allow-missing")
    {
        Description = "Import even if more than half of the hosts previously imported from this source would be marked as missing",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the changes without saving them" };

    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Save the private keys that an SSH config names without prompting" };

    internal static Command Create(CliContext context) => new HostImportCommand(context).BuildCommand();

    private Command BuildCommand()
    {
        _format.AcceptOnlyFromAmong("ansible", "ssh-config", "csv", "json");
        var command = new Command("import", "Import hosts from a file into the inventory\n"
            + "A host whose address, port or login is uncertain is skipped. If any other host cannot be imported, no changes are saved.")
        {
            _file, _format, _source, _environment, _map, _user, _key, _keyExchange, _adopt, _allowMissing, _dryRun, _yes,
        };
        return command.WithApiHandler(context, "admin", ImportHostsAsync);
    }

    private async Task<int> ImportHostsAsync(ApiCommandContext call)
    {
        var path = call.GetValue(_file);
        var fullPath = path == "-" ? null : Path.GetFullPath(path, context.CurrentDirectory);
        var bytes = Directory.Exists(fullPath) ? [] : await UserTextFileReader.ReadBytesAsync(
            context, path, HostFile.MaxBytes, $"{HostFile.MaxBytes >> 20} MiB", call.CancellationToken);
        var options = new HostsImportPostOptions
        {
            Source = HostCommands.NullIfEmpty(call.GetValue(_source) ?? GetDefaultSourceName(context, path)),
            Format = call.GetValue(_format) ?? InferFormatFromExtension(path),
            Environment = call.GetValue(_environment),
            EnvironmentMap = HostCommands.NullIfEmpty(call.GetValue(_map)),
            User = HostCommands.NullIfEmpty(call.GetValue(_user)),
            KeyCredential = HostCommands.NullIfEmpty(call.GetValue(_key)),
            KeyExchange = HostCommands.NullIfEmpty(call.GetValue(_keyExchange)),
            Adopt = call.GetValue(_adopt) ? true : null,
            AllowMissing = call.GetValue(_allowMissing) ? true : null,
            DryRun = call.GetValue(_dryRun) ? true : null,
        };
        var text = UserTextFileReader.Decode(path, bytes);
        var isSshConfig = options.Format is null or "ssh-config" && SshConfigFile.IsSshConfig(text);
        if (isSshConfig)
        {
            text = await new SshConfigFile(context).ExpandIncludesAsync(text);
            bytes = Encoding.UTF8.GetBytes(text);
        }
        else if (await FindAnsibleFilesAsync(fullPath, bytes, options.Format) is { } files)
        {
            bytes = ResolvedHostFile.Serialize(AnsibleInventoryReader.Read(files, EnvironmentAliasMap.Parse(options.EnvironmentMap)));
            options.Format = null;
        }

        using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        var result = await call.Client.Hosts.Import.PostAsync(body, options, call.CancellationToken);
        if (isSshConfig && !result.DryRun)
            await new SshLoginImporter(call, new(text), call.GetValue(_yes)).CompleteAsync(result.Source);
        return call.Printer.PrintResponse(result, () => PrintImportResult(call, result));
    }

    /// <param name="fullPath">The path, or null for standard input.</param>
    private async Task<AnsibleInventoryFiles?> FindAnsibleFilesAsync(string? fullPath, byte[] bytes, string? format)
    {
        if (Directory.Exists(fullPath)) return await AnsibleInventoryFiles.FromDirectoryAsync(new LocalInventoryFileSystem(context, fullPath), "");
        if (format is "csv" or "ssh-config" || !HostFileReader.IsAnsibleInventory(bytes, format is null ? null : HostFileFormat.Ansible)) return null;
        return fullPath is null
            ? new(bytes)
            : await AnsibleInventoryFiles.FromFileAsync(new LocalInventoryFileSystem(context, Path.GetDirectoryName(fullPath)!), "", bytes);
    }

    // Force the CSV format for `.csv` and `.tsv` files, so that content detection cannot mistake them for an Ansible inventory.
    private static string? InferFormatFromExtension(string path) => Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv" ? "csv" : null;

    // Include the parent directory, because inventory files for different environments often have the same name.
    private static string GetDefaultSourceName(CliContext context, string path)
    {
        if (path == "-") throw new CliFailureException("--source NAME is required when reading from standard input.", ExitCodes.Usage);
        var fullPath = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, context.CurrentDirectory));
        return Path.Combine(Path.GetFileName(Path.GetDirectoryName(fullPath)) ?? "", Path.GetFileName(fullPath));
    }

    private static void PrintImportResult(ApiCommandContext call, HostImportAnswer result)
    {
        foreach (var name in result.Added) call.Printer.PrintLine($"+ {name}");
        foreach (var host in result.Changed) call.Printer.PrintLine($"~ {host.Name}: {host.Fields.ToText()}");
        foreach (var name in result.Missing) call.Printer.PrintLine($"? {name} is missing");
        foreach (var warning in result.Warnings) call.Printer.PrintStatus(warning);
        var counts = $"{result.Added.Count} added, {result.Changed.Count} changed, {result.Missing.Count} missing, "
            + $"{result.Unchanged.ToText()} unchanged (source {result.Source})";
        call.Printer.PrintLine(result.DryRun ? $"dry run, nothing was saved: {counts}" : counts);
    }
}
