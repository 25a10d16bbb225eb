using System.Security.Cryptography;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Reads runbook repositories with git. Clones are cached under the data directory so that later fetches are incremental. A missing clone
/// is fetched again.
/// </summary>
internal sealed class GitSourceRepository(SiloSettings settings, SiloIdentity identity, ICredentialStore credentials, SealedValueService sealedValues)
    : ISourceRepositoryClient
{
    private const int MaxFiles = 10_000;
    private const string TipRef = "refs/cavra/tip";
    private readonly EgressGuard _guard = new(settings.Notifications.AllowedPrivateTargets);

    public async Task<string> GetLatestCommitIdAsync(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = EnsureHomeDirectory(source);
        using var access = await CreateRemoteAccessAsync(source, home, cancellationToken);
        return (await ResolveRemoteRefAsync(source, new GitProcessRunner(home), access, cancellationToken)).Commit;
    }

    public async Task<CommitContent> ReadLatestCommitAsync(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = EnsureHomeDirectory(source);
        using var access = await CreateRemoteAccessAsync(source, home, cancellationToken);
        var git = new GitProcessRunner(home);
        var (_, refName) = await ResolveRemoteRefAsync(source, git, access, cancellationToken);
        await FetchRefAsync(source, home, refName, git, access, cancellationToken);
        Task<string> RunGitAsync(params string[] arguments) => git.RunGitAsync(access, ["--git-dir=repository", .. arguments], cancellationToken);
        var commit = ParseCommit(await RunGitAsync("show", "-s", "--format=%H%x00%an%x00%cI%x00%s", TipRef));
        if (source.Signers is { } signers) await new CommitSignatureVerifier(home, signers).VerifySignatureAsync(git, commit, cancellationToken);
        var folder = source.Path.TrimEnd('/');
        string[] pathspecs = folder.Length == 0 ? [] : [folder, .. new[] { source.Inventory, source.Policy }.OfType<string>()];
        var filePaths = (await RunGitAsync(["ls-tree", "-r", "-z", "--name-only", commit.Id, "--", .. pathspecs])).Split('\0');
        if (Array.Find(pathspecs, w => !filePaths.Any(n => n == w || n.StartsWith(w + "/", StringComparison.Ordinal))) is { } missing)
            throw new SourceException(ApiError.FolderMissing, $"Commit {GetShortHash(commit)} does not contain {missing}.", commit);
        if (filePaths.Length > MaxFiles)
            throw new SourceException("repository_too_large", $"The repository has more than {MaxFiles} files. Specify a smaller folder.", commit);
        var workTree = Path.Combine(home, "work");
        try
        {
            DeleteDirectoryIfExists(workTree);
            File.Delete(Path.Combine(home, "repository", "index"));
            Directory.CreateDirectory(workTree);
            await RunGitAsync(["--work-tree=work", "checkout", "-q", commit.Id, "--", .. pathspecs.Length > 0 ? pathspecs : ["."]]);
            var content = await Task.Run(() => new CommitContentReader(workTree, source).ReadContent(commit), cancellationToken);
            return content with { IsHistoryRewritten = await IsHistoryRewrittenAsync(source.State?.Commit, RunGitAsync) };
        }
        finally
        {
            DeleteDirectoryIfExists(workTree);
        }
    }

    /// <inheritdoc/>
    public void DeleteUnusedClones(IReadOnlyCollection<RunbookSource> sources)
    {
        var folder = new DirectoryInfo(CacheRoot);
        var activeNames = sources.Select(GetCacheFolderName).ToHashSet(StringComparer.Ordinal);
        foreach (var home in folder.Exists ? folder.GetDirectories().Where(d => !activeNames.Contains(d.Name)) : []) home.Delete(recursive: true);
    }

    private string CacheRoot => Path.Combine(Path.GetFullPath(identity.DataDirectory), "sources");

    private static string GetCacheFolderName(RunbookSource source) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{source.Tenant.Value}/{source.Name}")))[..16];

    private Task<GitRemoteAccess> CreateRemoteAccessAsync(RunbookSource source, string home, CancellationToken cancellationToken) =>
        GitRemoteAccess.CreateAsync(source, home, _guard, credentials, sealedValues, cancellationToken);

    private string EnsureHomeDirectory(RunbookSource source)
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return Directory.CreateDirectory(Path.Combine(CacheRoot, GetCacheFolderName(source)), OwnerOnly).FullName;
    }

    private static async Task<(string Commit, string Name)> ResolveRemoteRefAsync(
        RunbookSource source, GitProcessRunner git, GitRemoteAccess access, CancellationToken cancellationToken)
    {
        string[] refNames = [$"refs/heads/{source.Ref}", $"refs/tags/{source.Ref}"];
        var commitsByRef = (await git.RunGitAsync(access, ["ls-remote", "--", source.Url, .. refNames, refNames[1] + "^{}"], cancellationToken))
            .Split('\n').Select(line => line.Split('\t')).Where(line => line.Length == 2).ToDictionary(line => line[1], line => line[0]);
        foreach (var name in refNames)
        {
            if ((commitsByRef.GetValueOrDefault(name + "^{}") ?? commitsByRef.GetValueOrDefault(name)) is { } commit)
                return (commit, name);
        }

        throw new SourceException("ref_missing", $"The repository has no branch or tag named {source.Ref}.");
    }

    /// <summary>
    /// Fetches the commits added since the last fetch. If that is not possible, makes a new shallow clone of the latest commit.
    /// </summary>
    private static async Task FetchRefAsync(
        RunbookSource source, string home, string refName, GitProcessRunner git, GitRemoteAccess access, CancellationToken cancellationToken)
    {
        var repository = Path.Combine(home, "repository");
        string[] fetchArguments = ["--git-dir=repository", "fetch", "-q", "--no-tags", "--force", "--filter=blob:none"];
        var urlMarkerFile = Path.Combine(repository, "known");
        var hasClone = File.Exists(urlMarkerFile) && await File.ReadAllTextAsync(urlMarkerFile, cancellationToken) == source.Url;
        if (hasClone)
        {
            try
            {
                await git.RunGitAsync(access, [.. fetchArguments, "origin", $"+{refName}:{TipRef}"], cancellationToken);
                return;
            }
            catch (SourceException)
            {
                // The clone may be corrupt, or the fetch may be too large. Start again with an empty repository.
            }
        }

        DeleteDirectoryIfExists(repository);
        await git.RunGitAsync(null, ["init", "-q", "--bare", "--template=", "repository"], cancellationToken);
        await git.RunGitAsync(null, ["--git-dir=repository", "config", "remote.origin.url", source.Url], cancellationToken);
        await git.RunGitAsync(access, [.. fetchArguments, "--depth=1", "origin", $"+{refName}:{TipRef}"], cancellationToken);
        await File.WriteAllTextAsync(urlMarkerFile, source.Url, cancellationToken);
    }

    /// <summary>Returns true if the previous commit exists locally and is not an ancestor of the new commit.</summary>
    private static async Task<bool> IsHistoryRewrittenAsync(RepositoryCommit? previous, Func<string[], Task<string>> runGit)
    {
        if (previous is null) return false;
        try
        {
            return (await runGit(["rev-list", "--max-count=1", previous.Id, "^" + TipRef])).Length > 0;
        }
        catch (SourceException)
        {
            return false;
        }
    }

    private static RepositoryCommit ParseCommit(string showOutput)
    {
        const int MaxLength = 200;
        var parts = showOutput.TrimEnd('\n').Split('\0', 4);
        string SanitizeText(string text) => new([.. text.Where(c => !char.IsControl(c)).Take(MaxLength)]);
        return new(
            parts[0], SanitizeText(parts[1]), SanitizeText(parts[3]), DateTimeOffset.Parse(parts[2], CultureInfo.InvariantCulture).ToUniversalTime());
    }

    private static string GetShortHash(RepositoryCommit commit) => commit.Id[..RunbookOrigin.ShortHashLength];

    private static void DeleteDirectoryIfExists(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
