using System.Security.Cryptography;
using Cavra.Actors.Application.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Fetches the submodules of one commit into cached clones.</summary>
/// <param name="cacheDirectory">The directory that contains the clones.</param>
internal sealed class SubmoduleFetcher(GitClient git, GitRemoteAccessProvider accessProvider, string cacheDirectory)
{
    private const int MaxSubmodules = 100;
    private const string PathSuffix = ".path";
    private readonly HashSet<string> _usedClones = new(StringComparer.Ordinal);

    /// <summary>Fetches a submodule. Returns null if <c>.gitmodules</c> has no URL for it or disables it with <c>update = none</c>.</summary>
    /// <param name="parent">The repository that contains the submodule.</param>
    /// <param name="path">The submodule's path in that repository.</param>
    /// <exception cref="SourceException">The URL is invalid or blocked, or the commit cannot be fetched.</exception>
    public async Task<GitClone?> FetchSubmoduleAsync(CommitCheckout parent, string path, string commitId, CancellationToken cancellationToken)
    {
        var settings = await parent.ReadConfigFileAsync(".gitmodules", cancellationToken);
        var section = settings.LastOrDefault(s => s.Key.EndsWith(PathSuffix, StringComparison.Ordinal) && s.Value.TrimEnd('/') == path)
            .Key?[..^PathSuffix.Length];
        if (section is null || !settings.TryGetValue(section + ".url", out var url) || settings.GetValueOrDefault(section + ".update") == "none")
            return null;
        // Do not quote an invalid URL, because it may contain a password.
        var address = parent.Access.Address.ResolveSubmoduleUrl(url)
            ?? throw new SourceException(
                "repository_unreachable", "Its URL in .gitmodules must be a relative, HTTPS or SSH URL without a password or token.");
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{address.Url}\n{path}")))[..16];
        // Nested submodules can have the same URL and path, and each needs its own index.
        while (!_usedClones.Add(name)) name += "+";
        if (_usedClones.Count > MaxSubmodules)
            throw new SourceException("repository_too_large", $"Cannot fetch more than {MaxSubmodules} submodules. Specify a smaller folder.");
        if (_usedClones.Sum(GetCloneBytes) > CommitWorkTree.MaxBytes)
            throw new SourceException(
                "repository_too_large", $"The submodules exceed the {CommitWorkTree.MaxBytes >> 30} GiB limit. Specify a smaller folder.");
        var access = await accessProvider.GetAccessAsync(address, cancellationToken);
        (access, _) = await GitRefResolver.ListRefsAsync(git, access, ["HEAD"], cancellationToken);
        var clone = new GitClone(git, access, Path.Combine(cacheDirectory, name), new(commitId, commitId));
        return (await clone.FetchRevisionAsync(cancellationToken)).Id == commitId
            ? clone
            : throw new SourceException("ref_missing", $"{commitId} is not a commit.");
    }

    private long GetCloneBytes(string name) => new DirectoryInfo(Path.Combine(cacheDirectory, name)) is { Exists: true } clone
        ? clone.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length)
        : 0;

    /// <summary>Deletes the clones that this commit did not need.</summary>
    public void DeleteUnusedClones()
    {
        var cache = new DirectoryInfo(cacheDirectory);
        foreach (var clone in cache.Exists ? cache.GetDirectories().Where(d => !_usedClones.Contains(d.Name)) : []) clone.Delete(recursive: true);
    }
}
