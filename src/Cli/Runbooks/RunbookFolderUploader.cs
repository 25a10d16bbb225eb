using System.Net.Http.Headers;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Uploads the directories that a runbook's steps reference. Each is uploaded as one archive just before the runbook is saved.
/// </summary>
internal static class RunbookFolderUploader
{
    /// <summary>Packs and uploads each directory.</summary>
    /// <param name="paths">The directory paths as written in the runbook.</param>
    /// <param name="baseDirectory">The directory that contains the runbook file.</param>
    /// <returns>The query string that attaches the archives to the request that saves the runbook.</returns>
    internal static async Task<string> UploadFoldersAsync(
        ApiClient api, IReadOnlyList<string> paths, string baseDirectory, CancellationToken cancellationToken)
    {
        var query = new StringBuilder();
        foreach (var path in paths)
        {
            var archive = PackFolder(path, baseDirectory);
            using var body = new ByteArrayContent(archive) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            await api.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body, cancellationToken);
            var digest = Convert.ToHexStringLower(SHA256.HashData(archive));
            query.Append(query.Length == 0 ? '?' : '&').Append("folder=").Append(Uri.EscapeDataString($"{path}:{digest}"));
        }

        return query.ToString();
    }

    private static byte[] PackFolder(string path, string baseDirectory)
    {
        try
        {
            return DirectoryPacker.CreateTarArchive(Path.GetFullPath(path, baseDirectory), InputFile.MaxBytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"folder {path}: {error.Message}", ExitCodes.Usage);
        }
    }
}
