using System.Net.Http.Headers;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using FolderArchiveRequest = Cavra.Actors.Client.Models.FolderArchiveRequest;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Uploads the directories that a runbook's steps reference. Each is uploaded as an archive just before the runbook is saved.
/// </summary>
internal static class RunbookFolderUploader
{
    /// <summary>Packs and uploads each directory.</summary>
    /// <returns>A <c>PATH:DIGEST</c> pair for each archive, which attaches it to the request that saves the runbook.</returns>
    internal static async Task<List<string>> UploadFoldersAsync(
        CavraClient client, RunbookFile file, RunbookRequirementsInstaller requirements, CancellationToken cancellationToken)
    {
        var folders = new List<string>();
        foreach (var path in file.GetFolderPaths())
        {
            using var archive = await PackFolderAsync(file, path, requirements, cancellationToken);
            await RefuseSecretsAsync(path, archive, cancellationToken);
            await UploadArchiveAsync(client, archive, cancellationToken);
            folders.Add($"{path}:{archive.Sha256}");
        }

        return folders;
    }

    /// <summary>Uploads a small archive whole. Of a large archive, uploads only the parts that the server does not have.</summary>
    internal static async Task UploadArchiveAsync(CavraClient client, FolderArchive archive, CancellationToken cancellationToken)
    {
        var isSplit = archive.Parts.Count > 1;
        var missing = isSplit ? await JoinPartsAsync(client, archive, cancellationToken) : [archive.Sha256];
        foreach (var part in archive.Parts.Where(part => missing.Contains(part.Sha256)).DistinctBy(part => part.Sha256))
        {
            using var body = new ByteArrayContent(await archive.ReadPartAsync(part, cancellationToken));
            body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
            await client.InputFiles.PostAsync(body, new() { Name = "folder.tar" }, cancellationToken);
        }

        if (isSplit && missing.Count > 0) await JoinPartsAsync(client, archive, cancellationToken);
    }

    /// <summary>The server refuses such a folder too, but only after it has stored the upload.</summary>
    private static async Task RefuseSecretsAsync(string path, FolderArchive archive, CancellationToken cancellationToken)
    {
        var scanner = new FolderSecretScanner(new CredentialFileDetector([]).IsCredentialFile);
        if (await scanner.FindSecretsAsync(archive.Rewind(), cancellationToken) is not [_, ..] secrets) return;
        var lines = string.Concat(secrets.Select(secret => "\n  " + secret.Format(path)));
        throw new CliFailureException($"folder {path} was not sent:{lines}", ExitCodes.Usage);
    }

    /// <summary>Asks the server to save the archive, and returns the digests of the parts that it still needs.</summary>
    private static async Task<HashSet<string>> JoinPartsAsync(CavraClient client, FolderArchive archive, CancellationToken cancellationToken)
    {
        var answer = await client.FolderArchives[archive.Sha256].PutAsync(
            new FolderArchiveRequest { Parts = archive.Parts.Select(part => part.Sha256) }, cancellationToken);
        return answer.MissingParts.ToHashSet(StringComparer.Ordinal);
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
