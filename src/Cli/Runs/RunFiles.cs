using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Implements <c>cavra run files</c>, which lists and downloads a run's artifacts. A download gets its final name only after its digest is
/// verified, and never overwrites a file.
/// </summary>
internal static class RunFiles
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var names = new Argument<string[]>("NAME") { Description = "Artifact names (default: all)", Arity = ArgumentArity.ZeroOrMore };
        var to = new Option<DirectoryInfo?>("--to")
        {
            Description = "Download the artifacts to this directory, with a subdirectory for each host",
            HelpName = "FOLDER",
        };
        var host = new Option<string?>("--host") { Description = "Filter by host", HelpName = "NAME" };
        var command = new Command("files", "List or download a run's artifacts") { id, names, to, host };
        return command.Acting(context, "viewer", async call =>
        {
            var list = await WholeList.Read(call, RunCommands.Path(call.Value(id), "/files?limit=200"));
            var wanted = call.Value(names) ?? [];
            var files = list.Items("items")
                .Where(f => wanted.Length == 0 || wanted.Contains(f.Text("name"), StringComparer.Ordinal))
                .Where(f => call.Value(host) is not { } only || f.Text("host") == only)
                .ToList();
            if (wanted.FirstOrDefault(name => files.TrueForAll(f => f.Text("name") != name)) is { } missing)
                throw new CliFailureException(
                    $"no_such_file: run {call.Value(id)} has no artifact {missing}. To list its artifacts, run `{ThisCommand.Name} run files "
                        + $"{call.Value(id)}`.");
            if (call.Value(to) is { } folder)
                return await SaveAll(call, call.Value(id), files, Path.GetFullPath(folder.ToString(), context.CurrentDirectory));
            if (call.Printer.Json) call.Printer.Document(list);
            else
                call.Printer.Table(
                    files,
                    "this run has no artifacts",
                    new Column("STEP", "step_number"),
                    new Column("HOST", "host"),
                    new Column("NAME", "name"),
                    new Column("BYTES", "size"),
                    new Column("SHA-256", "sha256"));
            return ExitCodes.Ok;
        });
    }

    private static async Task<int> SaveAll(ApiCall call, long run, List<JsonElement> files, string folder)
    {
        if (files.Count == 0) throw new CliFailureException("no_such_file: this run has no artifacts.");
        foreach (var file in files)
        {
            var name = (file.Text("host") is { Length: > 0 } host ? host + "/" : "") + file.Text("name");
            // The name comes from the server but becomes a local path, so validate it.
            if (!KeptFile.IsName(name)) throw new CliFailureException($"the server returned an invalid file name: {name}");
            var path = Path.Combine(folder, OperatingSystem.IsWindows() ? name.Replace(':', '_') : name);
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                await Save(call, run, file, path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CliFailureException($"cannot write {path}: {e.Message}");
            }

            call.Printer.Line($"{path}  {file.Text("size")} bytes, SHA-256 {file.Text("sha256")}");
        }

        return ExitCodes.Ok;
    }

    private static async Task Save(ApiCall call, long run, JsonElement file, string path)
    {
        var digest = file.Text("sha256");
        var taken = new CliFailureException(
            $"{path} already exists with different content and was not overwritten. Choose another directory.", ExitCodes.Usage);
        if (File.Exists(path))
        {
            if (await DigestOf(path, call.Stop) != digest) throw taken;
            return;
        }

        // The partial file is kept if the connection breaks or the command is canceled, so that the next attempt can resume it.
        var part = $"{path}.{digest[..8]}.part";
        var query = $"?name={Uri.EscapeDataString(file.Text("name"))}";
        if (file.Text("host") is { Length: > 0 } host) query += $"&host={Uri.EscapeDataString(host)}";
        var size = long.Parse(file.Text("size"), CultureInfo.InvariantCulture);
        await using (var to = new FileStream(part, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None))
        {
            if (to.Length > size) to.SetLength(0);
            to.Seek(0, SeekOrigin.End);
            await call.Api.AppendAsync(RunCommands.Path(run, $"/files/{digest}{query}"), to, size, call.Stop);
        }

        if (await DigestOf(part, call.Stop) != digest)
        {
            File.Delete(part);
            throw new CliFailureException(
                $"the SHA-256 checksum of the download for {path} does not match the run's record. Nothing was saved; try again.");
        }

        if (!NewName.TryGive(part, path)) throw taken;
    }

    private static async Task<string> DigestOf(string path, CancellationToken cancellationToken)
    {
        await using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellationToken));
    }
}
