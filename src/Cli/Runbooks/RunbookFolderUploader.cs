using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Uploads the directories that a runbook's steps reference. Each is uploaded as an archive just before the runbook is saved.
/// </summary>
internal static class RunbookFolderUploader
{
    /// <summary>Packs and uploads each directory.</summary>
    /// <returns>The query string that attaches the archives to the request that saves the runbook.</returns>
    internal static async Task<string> UploadFoldersAsync(
        ApiClient api, RunbookFile file, RunbookRequirementsInstaller requirements, CancellationToken cancellationToken)
    {
        var query = new StringBuilder();
        foreach (var path in file.GetFolderPaths())
        {
            using var archive = await PackFolderAsync(file, path, requirements, cancellationToken);
            await UploadArchiveAsync(api, archive, cancellationToken);
            query.Append(query.Length == 0 ? '?' : '&').Append("folder=").Append(Uri.EscapeDataString($"{path}:{archive.Sha256}"));
        }

        return query.ToString();
    }

    /// <summary>Uploads a small archive whole. Of a large archive, uploads only the parts that the server does not have.</summary>
    private static async Task UploadArchiveAsync(ApiClient api, FolderArchive archive, CancellationToken cancellationToken)
    {
        var isSplit = archive.Parts.Count > 1;
        var missing = isSplit ? await JoinPartsAsync(api, archive, cancellationToken) : [archive.Sha256];
        foreach (var part in archive.Parts.Where(part => missing.Contains(part.Sha256)).DistinctBy(part => part.Sha256))
        {
            using var body = new ByteArrayContent(await archive.ReadPartAsync(part, cancellationToken));
            body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
            await api.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body, cancellationToken);
        }

        if (isSplit && missing.Count > 0) await JoinPartsAsync(api, archive, cancellationToken);
    }

    /// <summary>Asks the server to save the archive, and returns the digests of the parts that it still needs.</summary>
    private static async Task<HashSet<string>> JoinPartsAsync(ApiClient api, FolderArchive archive, CancellationToken cancellationToken)
    {
        var answer = await api.PutAsync($"/api/v1/folder-archives/{archive.Sha256}", json =>
        {
            json.WriteStartArray("parts");
            foreach (var part in archive.Parts) json.WriteStringValue(part.Sha256);
            json.WriteEndArray();
        }, cancellationToken);
        return answer.GetItems("missing_parts").Select(digest => digest.ToString()).ToHashSet(StringComparer.Ordinal);
    }

    private static async Task<FolderArchive> PackFolderAsync(
        RunbookFile file, string path, RunbookRequirementsInstaller requirements, CancellationToken cancellationToken)
    {
        try
        {
            var folder = Path.GetFullPath(path, file.Folder);
            using var installed = await requirements.InstallAsync(file, path, cancellationToken);
            installed?.VerifyLockFile(folder, isRequired: false);
            return FolderArchive.Create(folder, Path.GetTempPath(), InputFile.MaxFolderBytes, InputFile.MaxBytes, installed?.OutputDirectory);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"folder {path}: {error.Message}", ExitCodes.Usage);
        }
    }
}
