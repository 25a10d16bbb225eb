using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Implements <c>cavra run files</c>, which lists and downloads a run's artifacts. A download gets its final name only after its digest is
/// verified, and never overwrites a file.
/// </summary>
internal static class RunFilesCommand
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var names = new Argument<string[]>("NAME") { Description = "Artifact names (default: all)", Arity = ArgumentArity.ZeroOrMore };
        var destination = new Option<DirectoryInfo?>("--to")
        {
            Description = "Download the artifacts to this directory, with a subdirectory for each host",
            HelpName = "FOLDER",
        };
        var host = new Option<string?>("--host") { Description = "Filter by host", HelpName = "NAME" };
        var command = new Command("files", "List or download a run's artifacts (the files that its steps saved)") { id, names, destination, host };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var list = await call.Client.Executions[call.GetValue(id)].Files.GetAllAsync(call.CancellationToken);
            var requestedNames = call.GetValue(names) ?? [];
            var files = list.Items
                .Where(f => requestedNames.Length == 0 || requestedNames.Contains(f.Name, StringComparer.Ordinal))
                .Where(f => call.GetValue(host) is not { } hostFilter || f.Host == hostFilter)
                .ToList();
            if (requestedNames.FirstOrDefault(name => files.TrueForAll(f => f.Name != name)) is { } missing)
                throw new CliFailureException(
                    $"no_such_file: run {call.GetValue(id)} has no artifact {missing}. To list its artifacts, run `{CliExecutable.Name} run files "
                        + $"{call.GetValue(id)}`.");
            if (call.GetValue(destination) is { } folder)
                return await DownloadArtifactsAsync(call, call.GetValue(id), files, Path.GetFullPath(folder.ToString(), context.CurrentDirectory));
            return call.Printer.PrintPage(
                list.WithItems(files),
                "this run has no artifacts",
                new("STEP", file => file.StepNumber.ToText()),
                new("HOST", file => file.Host),
                new("NAME", file => file.Name),
                new("BYTES", file => file.Size.ToText()),
                new("SHA-256", file => file.Sha256));
        });
    }

    private static async Task<int> DownloadArtifactsAsync(ApiCommandContext call, long sessionId, List<KeptFileAnswer> files, string folder)
    {
        if (files.Count == 0) throw new CliFailureException("no_such_file: this run has no artifacts.");
        foreach (var file in files)
        {
            var name = (file.Host is { Length: > 0 } host ? host + "/" : "") + file.Name;
            // The name comes from the server but becomes a local path, so validate it.
            if (!Sessions.KeptFile.IsValidName(name)) throw new CliFailureException($"the server returned an invalid file name: {name}");
            var path = Path.Combine(folder, OperatingSystem.IsWindows() ? name.Replace(':', '_') : name);
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                await DownloadArtifactAsync(call, sessionId, file, path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CliFailureException($"cannot write {path}: {e.Message}");
            }

            call.Printer.PrintLine($"{path}  {file.Size} bytes, SHA-256 {file.Sha256}");
        }

        return ExitCodes.Ok;
    }

    private static async Task DownloadArtifactAsync(ApiCommandContext call, long sessionId, KeptFileAnswer file, string path)
    {
        var digest = file.Sha256;
        var fileExistsError = new CliFailureException(
            $"{path} already exists with different content and was not overwritten. Choose another directory.", ExitCodes.Usage);
        if (File.Exists(path))
        {
            if (await ComputeFileDigestAsync(path, call.CancellationToken) != digest) throw fileExistsError;
            return;
        }

        // The partial file is kept if the connection breaks or the command is canceled, so that the next attempt can resume it.
        var partialPath = $"{path}.{digest[..8]}.part";
        var requestPath = call.Client.Executions[sessionId].Files[digest].GetPath(
            new() { Name = file.Name, Host = file.Host.Length > 0 ? file.Host : null });
        await using (var stream = new FileStream(partialPath, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None))
        {
            if (stream.Length > file.Size) stream.SetLength(0);
            stream.Seek(0, SeekOrigin.End);
            await call.Api.ResumeDownloadAsync(requestPath, stream, file.Size, call.CancellationToken);
        }

        if (await ComputeFileDigestAsync(partialPath, call.CancellationToken) != digest)
        {
            File.Delete(partialPath);
            throw new CliFailureException(
                $"the SHA-256 checksum of the download for {path} does not match the run's record. Nothing was saved; try again.");
        }

        if (!AtomicFileMover.TryMoveWithoutOverwrite(partialPath, path)) throw fileExistsError;
    }

    private static async Task<string> ComputeFileDigestAsync(string path, CancellationToken cancellationToken)
    {
        await using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellationToken));
    }
}
