using System.Text.Json.Nodes;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Notifications.Egress;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Replaces the Git LFS pointers of one commit with their content, which is cached between syncs.</summary>
/// <param name="cacheDirectory">The directory that contains the verified objects.</param>
internal sealed class LfsDownloader(HttpClient http, GitClient git, GitRemoteAccessProvider accessProvider, string cacheDirectory)
{
    private const int MaxObjectsPerBatch = 100;
    private const long MaxTotalBytes = 1L << 30;
    private readonly HashSet<string> _usedObjects = new(StringComparer.Ordinal);
    private long _totalBytes;

    /// <summary>Downloads the content of files that belong to one repository.</summary>
    /// <exception cref="SourceException">A file cannot be downloaded, or the files are too large.</exception>
    public async Task ReplacePointersAsync(CommitCheckout checkout, IReadOnlyList<LfsFile> files, CancellationToken cancellationToken)
    {
        if (files.FirstOrDefault(f => f.Pointer.HasExtensions) is { } extended)
            throw CreateException(extended, "The file uses a Git LFS extension, which is not supported.");
        _totalBytes += files.Sum(f => f.Pointer.Size);
        if (_totalBytes > MaxTotalBytes)
            throw new SourceException("repository_too_large", $"The runbooks' Git LFS files exceed the {MaxTotalBytes >> 20} MiB limit.");
        _usedObjects.UnionWith(files.Select(f => f.Pointer.ObjectId));
        var missing = files.Where(f => new FileInfo(GetCachePath(f)) is not { Exists: true } cached || cached.Length != f.Pointer.Size)
            .DistinctBy(f => f.Pointer).ToList();
        foreach (var batch in missing.Chunk(MaxObjectsPerBatch)) await DownloadBatchAsync(checkout, batch, cancellationToken);
        foreach (var file in files)
        {
            // Overwrite the pointer in place to keep its executable bit.
            await using var content = File.OpenRead(GetCachePath(file));
            await using var destination = new FileStream(file.FullPath, FileMode.Truncate, FileAccess.Write);
            await content.CopyToAsync(destination, cancellationToken);
        }
    }

    /// <summary>Deletes the cached objects that this commit did not need.</summary>
    public void DeleteUnusedObjects()
    {
        var cache = new DirectoryInfo(cacheDirectory);
        foreach (var file in cache.Exists ? cache.GetFiles().Where(f => !_usedObjects.Contains(f.Name)) : []) file.Delete();
    }

    private async Task DownloadBatchAsync(CommitCheckout checkout, LfsFile[] files, CancellationToken cancellationToken)
    {
        var current = files[0];
        try
        {
            var (access, endpoint) = await FindEndpointAsync(checkout, cancellationToken);
            var client = new LfsClient(http, access);
            var links = await client.RequestDownloadsAsync(endpoint, files.Select(f => f.Pointer), cancellationToken);
            var partialFile = Path.Combine(Directory.CreateDirectory(cacheDirectory).FullName, "partial");
            foreach (var file in files)
            {
                current = file;
                var link = links.GetValueOrDefault(file.Pointer.ObjectId)
                    ?? throw new SourceException(LfsClient.ErrorCode, "The file's content is missing from the server. Run git lfs push --all.");
                await client.DownloadObjectAsync(link, file.Pointer, partialFile, cancellationToken);
                File.Move(partialFile, GetCachePath(file), overwrite: true);
            }
        }
        catch (Exception e) when (e is SourceException or HttpRequestException or IOException)
        {
            throw CreateException(current, e.InnerException is EgressRefusedException refused ? refused.Message : e.Message);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw CreateException(current, "The server returned an invalid Git LFS batch API response.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateException(current, "The connection timed out.");
        }
    }

    /// <summary>Finds the LFS server in the same way as git-lfs: from <c>.lfsconfig</c>, or else from the repository's URL.</summary>
    private async Task<(GitRemoteAccess Access, LfsLink Endpoint)> FindEndpointAsync(CommitCheckout checkout, CancellationToken cancellationToken)
    {
        var settings = await checkout.ReadConfigFileAsync(".lfsconfig", cancellationToken);
        var configuredUrl = settings.GetValueOrDefault("lfs.url") ?? settings.GetValueOrDefault("remote.origin.lfsurl");
        var access = configuredUrl is null ? checkout.Access : await accessProvider.GetAccessAsync(
            RepositoryAddress.ParseUrl(configuredUrl)
                ?? throw new SourceException(LfsClient.ErrorCode, $"The URL in .lfsconfig {RepositoryAddress.FormatErrorMessage}."),
            cancellationToken);
        if (access.Address.IsSsh) return (access, await AuthenticateOverSshAsync(access, cancellationToken));
        var url = access.Address.Url.TrimEnd('/');
        if (configuredUrl is null) url += url.EndsWith(".git", StringComparison.Ordinal) ? "/info/lfs" : ".git/info/lfs";
        return (access, new(new(url), ImmutableDictionary<string, string>.Empty, IsAuthenticated: false));
    }

    private async Task<LfsLink> AuthenticateOverSshAsync(GitRemoteAccess access, CancellationToken cancellationToken)
    {
        // The server may pass the command to a shell, and the path can come from the repository.
        var path = (access.Address.Url.StartsWith("ssh://", StringComparison.Ordinal) ? "/" : "") + access.Address.Path;
        if (!path.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_' or '~' or '+' or '@'))
            throw new SourceException(LfsClient.ErrorCode, "The repository's path contains special characters. Use an HTTPS URL.");
        var response = await git.RunSshAsync(access, $"git-lfs-authenticate {path} download", cancellationToken);
        return LfsLink.FromJson(JsonNode.Parse(response), isAuthenticated: true)
            ?? throw new SourceException(LfsClient.ErrorCode, "git-lfs-authenticate returned no URL. Set lfs.url in .lfsconfig.");
    }

    private string GetCachePath(LfsFile file) => Path.Combine(cacheDirectory, file.Pointer.ObjectId);

    private static SourceException CreateException(LfsFile file, string reason) =>
        new(LfsClient.ErrorCode, $"Cannot download {RepositoryPath.Format(file.Path)} from Git LFS: {reason}");
}
