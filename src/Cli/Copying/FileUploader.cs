using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Uploads local files to hosts.</summary>
internal sealed class FileUploader(ApiCommandContext call, RemoteFile remote)
{
    /// <summary>Whether other commands run first, which may create the directory or change its permissions.</summary>
    internal bool IsQueued { get; init; }

    /// <summary>The user's reason for not saving the old file.</summary>
    internal string? NoRollback { get; init; }

    internal bool ShouldShowDiff { get; init; } = true;

    /// <summary>Uploads the files in one run, and returns the exit code.</summary>
    internal async Task<int> UploadAsync(params string[] localPaths)
    {
        foreach (var path in localPaths)
            await UploadSource.Open(call, path).DisposeAsync();
        var uploads = new List<PreparedUpload>();
        foreach (var path in localPaths)
            uploads.Add(await PrepareAsync(path));
        var request = new CommandOfHandRequest { Reason = remote.Reason, Diff = ShouldShowDiff };
        uploads[0].Item.CopyTo(request);
        if (uploads.Count > 1)
            request.Set("then", ApiValue.FromItems(uploads.Skip(1).Select(upload => ApiValue.From(upload.Item))));
        var run = await remote.StartAsync(call, request);
        var exitCode = await DoCommand.WatchCommandAsync(call, run, null);
        if (exitCode == ExitCodes.Ok || await HasEndedAsync(run.SessionId))
            await Task.WhenAll(uploads.Select(upload => upload.ReleaseAsync(call)));
        return exitCode;
    }

    /// <summary>Checks the file, its destination and the policy, and then stores the content on the server.</summary>
    internal async Task<PreparedUpload> PrepareAsync(string localPath)
    {
        await using var source = UploadSource.Open(call, localPath);
        var name = Path.GetFileName(source.Name);
        var (path, undoProblem) = await new UploadDestinationFinder(call, remote, IsQueued).FindAsync(name);
        var request = remote.CreateRequest();
        request.NoRollback = NoRollback ?? undoProblem;
        var upload = await UploadSource.StoreAsync(call, source, request, remote.CreateSubmitter(), new(StringComparer.Ordinal) { ["path"] = path });
        if (undoProblem is not null)
            call.Printer.PrintStatus($"the upload to {path} has no automatic undo, because {undoProblem}");
        return upload;
    }

    // A paused run can retry the upload.
    private async Task<bool> HasEndedAsync(long run) => !call.CancellationToken.IsCancellationRequested
        && (await call.Client.Executions[run].GetAsync(call.CancellationToken)).CompletedAt is not null;
}
