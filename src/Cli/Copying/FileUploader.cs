using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Uploads local files to hosts.</summary>
internal sealed class FileUploader(ApiCommandContext call, RemoteFile remote)
{
    private const int PermissionBits = 0b111_111_111;

    /// <summary>Whether other commands run first, which may create the directory or change its permissions.</summary>
    internal bool IsQueued { get; init; }

    /// <summary>The user's reason for not saving the old file.</summary>
    internal string? NoRollback { get; init; }

    internal bool ShouldShowDiff { get; init; } = true;

    /// <summary>Uploads the files in one run, and returns the exit code.</summary>
    internal async Task<int> UploadAsync(params string[] localPaths)
    {
        foreach (var path in localPaths)
            await Open(path).DisposeAsync();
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
        await using var source = Open(localPath);
        var name = Path.GetFileName(source.Name);
        var (path, undoProblem) = await new UploadDestinationFinder(call, remote, IsQueued).FindAsync(name);
        var id = RandomNumberGenerator.GetHexString(Sessions.UploadedFile.IdLength, lowercase: true);
        var size = source.Length;
        var fields = new Dictionary<string, ApiValue>(StringComparer.Ordinal)
        {
            ["path"] = path,
            ["id"] = id,
            ["name"] = Sessions.InputFile.IsValidFileName(name) ? name : "file",
            ["size"] = size,
            ["mode"] = ReadMode(source),
            // The real hash is computed during the transfer, and policy does not depend on it.
            ["sha256"] = Convert.ToHexStringLower(SHA256.HashData([])),
        };
        var upload = new PreparedUpload(id, $"upload {name} to {path}", remote.CreateRequest());
        upload.Item.NoRollback = NoRollback ?? undoProblem;
        upload.Item.Set("upload", ApiValue.FromProperties(fields));
        await remote.CheckAsync(call, upload.Item);
        if (undoProblem is not null)
            call.Printer.PrintStatus($"the upload to {path} has no automatic undo, because {undoProblem}");
        fields["sha256"] = await SendAsync(upload, source, size);
        upload.Item.Set("upload", ApiValue.FromProperties(fields));
        return upload;
    }

    private static string ReadMode(FileStream file) => OperatingSystem.IsWindows()
        ? "644"
        : Convert.ToString((int)(File.GetUnixFileMode(file.SafeFileHandle) | UnixFileMode.UserRead) & PermissionBits, 8);

    private static CliFailureException CreateReadError(string path, Exception error) => new($"cannot read {path}: {error.Message}");

    // A paused run can retry the upload.
    private async Task<bool> HasEndedAsync(long run) => !call.CancellationToken.IsCancellationRequested
        && (await call.Client.Executions[run].GetAsync(call.CancellationToken)).CompletedAt is not null;

    private async Task<string> SendAsync(PreparedUpload upload, FileStream source, long size)
    {
        using var progress = new CopyProgressPrinter(call.Context, Path.GetFileName(source.Name), size);
        try
        {
            return await new ChunkClient(call).SendAsync(upload.Id, source, size, progress);
        }
        catch (Exception error) when (error is IOException or CliFailureException or OperationCanceledException)
        {
            await upload.ReleaseAsync(call);
            if (error is IOException)
                throw CreateReadError(source.Name, error);
            throw;
        }
    }

    private FileStream Open(string localPath)
    {
        var path = Path.Combine(call.Context.CurrentDirectory, localPath);
        if (Directory.Exists(path))
            throw CliFailureException.WithCode("not_a_file", $"{localPath} is a directory. Pack it with tar, and copy the archive.");
        try
        {
            var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
            // Devices and files in /proc report no size, and would arrive empty.
            var hasSize = file.CanSeek && (file.Length > 0 || file.ReadByte() < 0);
            if (hasSize && file.Length <= Sessions.FileCopy.MaxBytes)
                return file;
            file.Dispose();
            throw hasSize
                ? CliFailureException.WithCode(ApiError.FileTooLarge, $"{localPath} is larger than 1 GiB. Compress or split it.")
                : CliFailureException.WithCode("not_a_file", $"{localPath} is not a regular file. Save its content to one first.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CreateReadError(localPath, error);
        }
    }
}
