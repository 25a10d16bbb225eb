using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Downloads a file from a host or a cluster.</summary>
internal sealed class FileDownloader(ApiCommandContext call)
{
    /// <summary>The mode of a new file before the umask applies. A drop-in sets that of the real program. Null makes the file private.</summary>
    internal UnixFileMode? NewFileMode { get; set; }

    /// <summary>The permissions of the remote file, if <see cref="PrepareAsync"/> could examine it.</summary>
    internal UnixFileMode? RemoteMode { get; private set; }

    /// <summary>Requests the file, waits for the approval and saves it. Returns the exit code.</summary>
    internal async Task<int> DownloadAsync(RemoteFile remote, string localPath)
    {
        var (request, destination) = await PrepareAsync(remote, localPath);
        return await WatchAndFetchAsync(await remote.StartAsync(call, request), destination);
    }

    /// <summary>Checks the policy and both files, and returns the request and the local file.</summary>
    internal async Task<(Client.Models.CommandOfHandRequest Request, string Destination)> PrepareAsync(RemoteFile remote, string localPath)
    {
        var inspector = new RemotePathInspector(call, remote);
        var path = await inspector.GetAbsolutePathAsync();
        var request = remote.CreateRequest();
        request.Reason = remote.Reason;
        request.Set("download", ApiValue.FromProperties([new("path", path)]));
        await RemoteFile.CheckAsync(call, request, remote.CreateSubmitter());
        foreach (var status in await inspector.InspectAsync(path))
        {
            CheckReadable(remote, status);
            RemoteMode = (UnixFileMode?)(status.Target?.Mode & 0b111_111_111);
        }

        return (request, CreateDestination(localPath, path).FullPath);
    }

    internal async Task<int> WatchAndFetchAsync(Client.Models.SessionView run, string localPath)
    {
        var exitCode = await DoCommand.WatchCommandAsync(call, run, null);
        return exitCode == ExitCodes.Ok ? await FetchAsync(run.SessionId, localPath) : exitCode;
    }

    /// <summary>Saves the file that a completed run has downloaded.</summary>
    internal async Task<int> FetchAsync(long run, string localPath)
    {
        var resource = $"{call.Client.Executions[run].Path}/download";
        try
        {
            var file = await call.Api.SendAsync<ApiValue>(new(HttpMethod.Get, resource), call.CancellationToken);
            var destination = CreateDestination(localPath, file["path"].Text);
            await destination.ReplaceAsync(stream => ReceiveAsync(resource, file, stream), NewFileMode);
            call.Printer.PrintStatus($"saved {destination.FullPath}");
        }
        catch (Exception error) when (error is OperationCanceledException or UnknownOutcomeException or CliFailureException { Code: null })
        {
            call.Printer.PrintStatus(
                $"nothing was saved. To try again without another approval: {CliExecutable.Name} cp --run {run} {ShellQuoting.Quote(localPath)}");
            throw;
        }

        await new ChunkClient(call).DiscardAsync(resource);
        return ExitCodes.Ok;
    }

    private static void CheckReadable(RemoteFile remote, RemotePathStatus status)
    {
        var name = $"{remote.Hosts}:{status.Path}";
        var wildcardNote = status.Path.AsSpan().ContainsAny('*', '?') ? " Wildcards are not expanded." : "";
        if (status is { Target: null, IsHidden: false })
            throw CliFailureException.WithCode(ApiError.NoSuchFile, $"{name} does not exist.{wildcardNote}");
        if (status.Target is { IsFile: false })
            throw CliFailureException.WithCode("not_a_file", $"{name} is not a regular file. To copy a directory, pack it with tar.");
        if (status.Target is { Size: > FileCopy.MaxBytes })
            throw CliFailureException.WithCode(ApiError.FileTooLarge, $"{name} is larger than 1 GiB. Compress or split it.");
        if (remote.Become is null && status.Target?.Allows('r') != true)
            throw CliFailureException.WithCode("permission_denied", $"the SSH user cannot read {name}. Add --become USER.");
    }

    private LocalDestination CreateDestination(string localPath, string remotePath) =>
        new(Path.Combine(call.Context.CurrentDirectory, localPath), remotePath);

    private async Task ReceiveAsync(string resource, ApiValue file, Stream destination)
    {
        var size = file["size"].Number ?? 0;
        using var progress = new CopyProgressPrinter(call.Context, Path.GetFileName(file["path"].Text), size);
        if (await new ChunkClient(call).ReceiveAsync(resource, destination, size, progress) != file["sha256"].Text)
            throw CliFailureException.WithCode(ApiError.DigestMismatch, "the content does not match its hash, so nothing was saved.");
    }
}
