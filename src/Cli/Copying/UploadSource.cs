using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>The local file of an upload.</summary>
internal static class UploadSource
{
    private const int PermissionBits = 0b111_111_111;

    /// <summary>Checks that policy allows the upload, stores the content on the server, and adds the upload to the request.</summary>
    /// <param name="place">The fields that say where the file goes.</param>
    /// <param name="name">The name that approvers see, if it is not the file's own.</param>
    internal static async Task<PreparedUpload> StoreAsync(
        ApiCommandContext call, FileStream source, CommandOfHandRequest request, CommandSubmitter submitter, Dictionary<string, ApiValue> place,
        string? name = null)
    {
        name ??= Path.GetFileName(source.Name);
        var id = RandomNumberGenerator.GetHexString(Sessions.UploadedFile.IdLength, lowercase: true);
        var size = source.Length;
        var fields = new Dictionary<string, ApiValue>(place, StringComparer.Ordinal)
        {
            ["id"] = id,
            ["name"] = Sessions.InputFile.IsValidFileName(name) ? name : "file",
            ["size"] = size,
            ["mode"] = ReadMode(source),

            // The real hash is computed during the transfer, and policy does not depend on it.
            ["sha256"] = Convert.ToHexStringLower(SHA256.HashData([])),
        };
        var upload = new PreparedUpload(id, $"upload {name} to {place["path"].Text}", request);
        request.Set("upload", ApiValue.FromProperties(fields));
        await RemoteFile.CheckAsync(call, request, submitter);

        fields["sha256"] = await SendAsync(call, upload, source, size);
        request.Set("upload", ApiValue.FromProperties(fields));
        return upload;
    }

    internal static FileStream Open(ApiCommandContext call, string localPath)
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

    private static string ReadMode(FileStream file) => OperatingSystem.IsWindows()
        ? "644"
        : Convert.ToString((int)(File.GetUnixFileMode(file.SafeFileHandle) | UnixFileMode.UserRead) & PermissionBits, 8);

    private static CliFailureException CreateReadError(string path, Exception error) => new($"cannot read {path}: {error.Message}");

    private static async Task<string> SendAsync(ApiCommandContext call, PreparedUpload upload, FileStream source, long size)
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
}
