using System.Security.Cryptography;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Galaxy;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Reads runbook repositories with git. Clones are cached under the data directory so that later fetches are incremental. A missing clone
/// is fetched again.
/// </summary>
internal sealed class GitSourceRepository(
    SiloSettings settings, SiloIdentity identity, ICredentialStore credentials, SealedValueService sealedValues, IHttpClientFactory httpClients)
    : ISourceRepositoryClient
{
    private const string UnreachableCode = "repository_unreachable";
    private static readonly TimeSpan ContentTimeout = TimeSpan.FromMinutes(10);
    private readonly EgressGuard _guard = new(settings.Notifications.AllowedPrivateTargets);

    public async Task<SourceRevision> ResolveRevisionAsync(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = EnsureHomeDirectory(source);
        using var accessProvider = new GitRemoteAccessProvider(source, home, _guard, credentials, sealedValues);
        var access = await accessProvider.GetAccessAsync(accessProvider.SourceAddress, cancellationToken);
        return (await GitRefResolver.ResolveAsync(source, new(home), access, cancellationToken)).Revision;
    }

    public async Task<CommitContent> ReadLatestCommitAsync(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = EnsureHomeDirectory(source);
        using var accessProvider = new GitRemoteAccessProvider(source, home, _guard, credentials, sealedValues);
        var git = new GitClient(home);
        var (clone, revision, commit) = await FetchLatestCommitAsync(source, home, accessProvider, cancellationToken);
        if (source.Signers is { } signers) await new CommitSignatureVerifier(home, signers).VerifySignatureAsync(git, commit, cancellationToken);
        using var http = httpClients.CreateClient(nameof(LfsClient));
        var submodules = new SubmoduleFetcher(git, accessProvider, Path.Combine(home, "submodules"));
        var lfs = new LfsDownloader(http, git, accessProvider, Path.Combine(home, "lfs"));
        var scratch = Path.Combine(home, "work");
        var galaxy = GalaxyOptions.Parse(settings.GalaxyAllowedHosts, Environment.GetEnvironmentVariable) with { ConnectAsync = _guard.ConnectAsync };
        var reader = new CommitContentReader(
            new(clone, Path.Combine(scratch, "tree"), submodules, lfs), source, commit, Path.Combine(scratch, "export"), galaxy);
        try
        {
            DeleteDirectoryIfExists(scratch);
            var content = await ReadContentAsync(reader, commit, cancellationToken);
            var isRewritten = GetPreviousCommitOfRef(source, revision) is { } previous
                && await clone.IsHistoryRewrittenAsync(previous.Id, cancellationToken);
            return content with { Ref = revision.Ref, IsHistoryRewritten = isRewritten };
        }
        finally
        {
            DeleteDirectoryIfExists(scratch);
            submodules.DeleteUnusedClones();
            lfs.DeleteUnusedObjects();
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

    private string EnsureHomeDirectory(RunbookSource source)
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return Directory.CreateDirectory(Path.Combine(CacheRoot, GetCacheFolderName(source)), OwnerOnly).FullName;
    }

    private static async Task<(GitClone Clone, SourceRevision Revision, RepositoryCommit Commit)> FetchLatestCommitAsync(
        RunbookSource source, string home, GitRemoteAccessProvider accessProvider, CancellationToken cancellationToken)
    {
        const int MaxAttempts = 3;
        var git = new GitClient(home);
        var access = await accessProvider.GetAccessAsync(accessProvider.SourceAddress, cancellationToken);
        // A push can move the ref between listing and fetching it.
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            (access, var revision) = await GitRefResolver.ResolveAsync(source, git, access, cancellationToken);
            var clone = new GitClone(git, access, Path.Combine(home, "repository"), revision);
            var commit = await clone.FetchRevisionAsync(cancellationToken);
            if (commit.Id == revision.CommitId) return (clone, revision, commit);
            if (revision.IsPinned)
                throw new SourceException("ref_missing", $"{source.Ref} is the ID of a tag. Specify the ID of its commit, {commit.Id}.");
        }

        throw new SourceException(UnreachableCode, $"{source.Ref} kept changing while it was being fetched. The next sync will try again.");
    }

    /// <summary>Reads the content off the grain's scheduler, and attributes failures to the commit unless the repository is unreachable.</summary>
    private static async Task<CommitContent> ReadContentAsync(
        CommitContentReader reader, RepositoryCommit commit, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ContentTimeout);
        try
        {
            return await Task.Run(() => reader.ReadContentAsync(timeout.Token), cancellationToken);
        }
        catch (SourceException e) when (e.Code != UnreachableCode)
        {
            throw new SourceException(e.Code, e.Message, commit);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new SourceException(UnreachableCode, $"Reading the commit's files timed out after {ContentTimeout.TotalMinutes:0} minutes.", commit);
        }
    }

    /// <summary>Returns the last imported commit, unless an admin has since pointed the source to another repository or ref.</summary>
    private static RepositoryCommit? GetPreviousCommitOfRef(RunbookSource source, SourceRevision revision)
    {
        if (source.State is not { } state) return null;
        var isSameRef = state.Ref is null ? state.SourceVersion == source.Version : (state.Url, state.Ref) == (source.Url, revision.Ref);
        return isSameRef ? state.Commit : null;
    }

    private static void DeleteDirectoryIfExists(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
