using Cavra.Actors.Application.Sources;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// A cached bare clone of one revision. It is shallow and fetches file contents on demand, unless the server does not support that.
/// </summary>
/// <param name="directory">The absolute path of the clone.</param>
internal sealed class GitClone(GitClient git, GitRemoteAccess access, string directory, SourceRevision revision)
{
    private const string TipRef = "refs/cavra/tip";
    private const string BlobFilter = "--filter=blob:none";
    private const int Sha256IdLength = 64;
    private const int MaxObjectsPerFetch = 1000;
    private bool _isIndexLoaded;

    public GitRemoteAccess Access => access;

    public string CommitId => revision.CommitId;

    private string UrlMarkerFile => Path.Combine(directory, "known");

    private string UnfilteredMarkerFile => Path.Combine(directory, "unfiltered");

    private bool IsPartial => !File.Exists(UnfilteredMarkerFile);

    private string TipRefspec => $"+{revision.Ref}:{TipRef}";

    /// <summary>Fetches the commits added since the last fetch, or creates the clone. Returns the commit that was fetched.</summary>
    public async Task<RepositoryCommit> FetchRevisionAsync(CancellationToken cancellationToken)
    {
        if (File.Exists(UrlMarkerFile) && await File.ReadAllTextAsync(UrlMarkerFile, cancellationToken) == access.Address.Url)
        {
            try
            {
                if (await ReadTipAsync(cancellationToken) is { } cached && cached.Id == CommitId) return cached;
                await FetchAsync(["origin", TipRefspec], cancellationToken);
                return await ReadTipAsync(cancellationToken);
            }
            catch (SourceException)
            {
                // The clone may be corrupt, or the fetch may be too large. Start again with an empty repository.
            }
        }

        await CreateCloneAsync(isPartial: true, cancellationToken);
        return await ReadTipAsync(cancellationToken);
    }

    /// <summary>Runs a git command that needs only commits and trees. The command cannot use the network.</summary>
    public Task<string> RunOfflineAsync(string[] arguments, CancellationToken cancellationToken) =>
        git.RunGitAsync(null, [$"--git-dir={directory}", .. arguments], cancellationToken);

    /// <summary>Runs a git command that reads file contents or attributes of the commit.</summary>
    /// <param name="treeId">A tree whose files to fetch in advance, because git would open a connection for each file. May be null.</param>
    public async Task<string> RunWithContentAsync(string[] arguments, string? treeId, CancellationToken cancellationToken)
    {
        try
        {
            if (treeId is not null && IsPartial) await FetchMissingFilesAsync(treeId, cancellationToken);
            if (!_isIndexLoaded)
            {
                // Load the whole commit, so that the .gitattributes files of parent directories apply.
                File.Delete(Path.Combine(directory, "index"));
                File.Delete(Path.Combine(directory, "index.lock"));
                await RunOfflineAsync(["read-tree", CommitId], cancellationToken);
                _isIndexLoaded = true;
            }

            return await git.RunGitAsync(access, [$"--git-dir={directory}", .. arguments], cancellationToken);
        }
        catch (SourceException) when (IsPartial)
        {
            // Some servers accept the filter but refuse requests for individual files.
            await CreateCloneAsync(isPartial: false, cancellationToken);
            return await RunWithContentAsync(arguments, treeId, cancellationToken);
        }
    }

    /// <summary>Returns true only if the commit's complete history is known and does not contain the previous commit.</summary>
    public async Task<bool> IsHistoryRewrittenAsync(string previousId, CancellationToken cancellationToken)
    {
        try
        {
            // A new clone has only one commit, so the previous commit can be missing although the history is intact.
            foreach (var deepen in (string?[])[null, "--deepen=100", "--unshallow"])
            {
                if (deepen is not null) await FetchAsync([deepen, "origin", TipRefspec], cancellationToken);
                if (await IsAncestorAsync(previousId, cancellationToken)) return false;
                var shallowFile = Path.Combine(directory, "shallow");
                var boundaries = File.Exists(shallowFile) ? await File.ReadAllLinesAsync(shallowFile, cancellationToken) : [];
                var roots = await RunOfflineAsync(["rev-list", "--max-parents=0", CommitId], cancellationToken);
                if (!roots.Split('\n').Intersect(boundaries, StringComparer.Ordinal).Any()) return true;
            }
        }
        catch (SourceException)
        {
            // The history is unavailable or too large, so a rewrite cannot be proven.
        }

        return false;
    }

    private async Task<bool> IsAncestorAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            await RunOfflineAsync(["merge-base", "--is-ancestor", id, CommitId], cancellationToken);
            return true;
        }
        catch (SourceException)
        {
            return false;
        }
    }

    private async Task CreateCloneAsync(bool isPartial, CancellationToken cancellationToken)
    {
        await InitializeAsync(isPartial, cancellationToken);
        try
        {
            await FetchAsync(["--depth=1", "origin", TipRefspec], cancellationToken);
        }
        catch (SourceException e) when (revision.IsPinned || e.Message.Contains("does not support shallow", StringComparison.Ordinal))
        {
            // Older servers provide only advertised refs, and static web servers provide only complete histories.
            await InitializeAsync(isPartial: false, cancellationToken);
            string[] refspecs = revision.IsPinned ? ["+refs/heads/*:refs/cavra/heads/*", "+refs/tags/*:refs/cavra/tags/*"] : [TipRefspec];
            await FetchAsync(["origin", .. refspecs], cancellationToken);
            if (revision.IsPinned) await SetTipToPinnedCommitAsync(cancellationToken);
        }

        await File.WriteAllTextAsync(UrlMarkerFile, access.Address.Url, cancellationToken);
    }

    private async Task InitializeAsync(bool isPartial, CancellationToken cancellationToken)
    {
        _isIndexLoaded = false;
        if (Directory.Exists(directory))
        {
            // Delete the marker first, so that a crash cannot leave an incomplete clone that looks valid.
            File.Delete(UrlMarkerFile);
            Directory.Delete(directory, recursive: true);
        }

        var objectFormat = CommitId.Length == Sha256IdLength ? "sha256" : "sha1";
        await git.RunGitAsync(null, ["init", "-q", "--bare", "--template=", $"--object-format={objectFormat}", directory], cancellationToken);
        await RunOfflineAsync(["config", "remote.origin.url", access.Address.Url], cancellationToken);
        if (!isPartial) await File.WriteAllTextAsync(UnfilteredMarkerFile, "", cancellationToken);
    }

    private async Task SetTipToPinnedCommitAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RunOfflineAsync(["update-ref", TipRef, CommitId], cancellationToken);
        }
        catch (SourceException)
        {
            throw new SourceException("ref_missing", $"The repository has no commit {CommitId}. Make sure that the commit was pushed.");
        }
    }

    private async Task FetchMissingFilesAsync(string treeId, CancellationToken cancellationToken)
    {
        var objects = await RunOfflineAsync(["rev-list", "--objects", "--no-object-names", "--missing=print", treeId], cancellationToken);
        foreach (var ids in objects.Split('\n').Where(line => line.StartsWith('?')).Select(line => line[1..]).Chunk(MaxObjectsPerFetch))
        {
            string[] fetch = ["-c", "fetch.negotiationAlgorithm=noop", "fetch", "-q", "--no-tags", "--no-write-fetch-head", BlobFilter, "origin"];
            await git.RunGitAsync(access, [$"--git-dir={directory}", .. fetch, .. ids], cancellationToken);
        }
    }

    private Task<string> FetchAsync(string[] arguments, CancellationToken cancellationToken)
    {
        string[] filter = IsPartial ? [BlobFilter] : [];
        return git.RunGitAsync(access, [$"--git-dir={directory}", "fetch", "-q", "--no-tags", "--force", .. filter, .. arguments], cancellationToken);
    }

    private async Task<RepositoryCommit> ReadTipAsync(CancellationToken cancellationToken)
    {
        const int MaxLength = 200;
        var output = await RunOfflineAsync(["log", "-1", "--format=%H%x00%an%x00%cI%x00%s", TipRef + "^{commit}", "--"], cancellationToken);
        var parts = output.TrimEnd('\n').Split('\0', 4);
        static string SanitizeText(string text) => new([.. text.Where(c => !char.IsControl(c)).Take(MaxLength)]);
        var time = DateTimeOffset.TryParse(parts[2], CultureInfo.InvariantCulture, out var parsed) ? parsed : DateTimeOffset.UnixEpoch;
        return new(parts[0], SanitizeText(parts[1]), SanitizeText(parts[3]), time.ToUniversalTime());
    }
}
