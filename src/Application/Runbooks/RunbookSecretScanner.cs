using Cavra.Actors.Identity;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Finds the secrets in a runbook that is about to be saved, and in its uploaded folders.</summary>
public sealed class RunbookSecretScanner(IInputFileStore files)
{
    private readonly FolderSecretScanner _folderScanner = new(new CredentialFileDetector([]).IsCredentialFile);

    public static IEnumerable<RunbookProblem> FindInText(string text) => HardcodedSecretFinding.FindSecrets(text).Take(FileProblem.MaxPerCommit)
        .Select(secret => new RunbookProblem(secret.Line, secret.Column, "", secret.Message));

    /// <param name="folders">The digest of each folder's archive, by path.</param>
    public async Task<ImmutableArray<RunbookProblem>> FindAsync(
        TenantId tenant, string text, IReadOnlyDictionary<string, string> folders, CancellationToken cancellationToken)
    {
        var problems = FindInText(text).ToList();
        foreach (var (path, digest) in folders)
        {
            var secrets = await FindInFolderAsync(tenant, digest, cancellationToken);
            problems.AddRange(secrets.Select(secret => new RunbookProblem(1, 1, "folder", secret.Format(path))));
        }

        return [.. problems];
    }

    private async Task<List<FolderSecret>> FindInFolderAsync(TenantId tenant, string digest, CancellationToken cancellationToken)
    {
        // Saving reports a folder that was not uploaded.
        if (!(await files.RetainAndGetSizesAsync(tenant, [digest], cancellationToken)).TryGetValue(digest, out var size))
            return [];
        await using var archive = new StoredArchiveStream(files, tenant, digest, size);
        return await _folderScanner.FindSecretsAsync(archive, cancellationToken);
    }
}
