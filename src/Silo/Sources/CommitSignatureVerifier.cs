using Cavra.Actors.Application.Sources;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Verifies that a commit has an SSH or PGP signature from one of a source's trusted signers.</summary>
internal sealed class CommitSignatureVerifier(string homeDirectory, string signers)
{
    private const string PgpKeyHeader = "-----BEGIN PGP PUBLIC KEY BLOCK-----";

    /// <summary>Verifies the commit's signature.</summary>
    /// <exception cref="SourceException">No trusted signer signed the commit.</exception>
    public async Task VerifySignatureAsync(GitClient git, RepositoryCommit commit, CancellationToken cancellationToken)
    {
        var signersFile = Path.Combine(homeDirectory, "signers");
        await File.WriteAllTextAsync(signersFile, signers.ReplaceLineEndings("\n") + "\n", cancellationToken);
        try
        {
            // Always start with an empty keyring: git picks the verifier from the commit's signature, even if the source lists only SSH keys.
            var keyringPath = Path.Combine(homeDirectory, "gnupg");
            if (Directory.Exists(keyringPath)) Directory.Delete(keyringPath, recursive: true);
            Directory.CreateDirectory(keyringPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            if (signers.Contains(PgpKeyHeader, StringComparison.Ordinal))
                await git.RunGitAsync(
                    null, ["-c", "alias.import-keys=!gpg --batch --quiet --no-autostart --import", "import-keys", signersFile], cancellationToken);

            await git.RunGitAsync(
                null, ["-c", $"gpg.ssh.allowedSignersFile={signersFile}", "--git-dir=repository", "verify-commit", commit.Id], cancellationToken);
        }
        catch (SourceException e)
        {
            throw new SourceException(
                "commit_unsigned",
                $"Commit {commit.Id[..RunbookOrigin.ShortHashLength]} is not signed by any of the repository's trusted signers: {e.Message}",
                commit);
        }
    }
}
