using Cavra.Actors.Application.Sources;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Verifies that a commit has an SSH or PGP signature from one of a source's trusted signers.</summary>
internal sealed class CommitSignature(string home, string signers)
{
    private const string Pgp = "-----BEGIN PGP PUBLIC KEY BLOCK-----";

    /// <summary>Verifies the commit's signature.</summary>
    /// <exception cref="SourceException">No trusted signer signed the commit.</exception>
    public async Task Check(GitCommand git, RepositoryCommit commit, CancellationToken cancellationToken)
    {
        var file = Path.Combine(home, "signers");
        await File.WriteAllTextAsync(file, signers.ReplaceLineEndings("\n") + "\n", cancellationToken);
        try
        {
            // Always start with an empty keyring: git picks the verifier from the commit's signature, even if the source lists only SSH keys.
            var keys = Path.Combine(home, "gnupg");
            if (Directory.Exists(keys)) Directory.Delete(keys, recursive: true);
            Directory.CreateDirectory(keys, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            if (signers.Contains(Pgp, StringComparison.Ordinal))
                await git.Run(null, ["-c", "alias.import-keys=!gpg --batch --quiet --no-autostart --import", "import-keys", file], cancellationToken);

            await git.Run(
                null, ["-c", $"gpg.ssh.allowedSignersFile={file}", "--git-dir=repository", "verify-commit", commit.Id], cancellationToken);
        }
        catch (SourceException e)
        {
            throw new SourceException(
                "commit_unsigned",
                $"Commit {commit.Id[..RunbookOrigin.ShortHash]} is not signed by any of the repository's trusted signers: {e.Message}",
                commit);
        }
    }
}
