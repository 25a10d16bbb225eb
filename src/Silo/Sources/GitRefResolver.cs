using Cavra.Actors.Application.Sources;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Lists the refs of a remote repository and resolves a source's ref to a commit.</summary>
internal static class GitRefResolver
{
    private const string PeeledSuffix = "^{}";
    private const string RedirectError = "returned error: 30";

    /// <summary>Resolves the source's ref. The returned access has the URL at which the repository responded.</summary>
    /// <exception cref="SourceException">The repository is unreachable, or the ref is missing or ambiguous.</exception>
    public static async Task<(GitRemoteAccess Access, SourceRevision Revision)> ResolveAsync(
        RunbookSource source, GitClient git, GitRemoteAccess access, CancellationToken cancellationToken)
    {
        var name = source.Ref;
        string[] candidates = name == "HEAD" || name.StartsWith("refs/", StringComparison.Ordinal)
            ? [name]
            : [$"refs/{name}", $"refs/tags/{name}", $"refs/heads/{name}"];
        (access, var commitsByRef) = await ListRefsAsync(git, access, candidates, cancellationToken);
        if (name.Length is 40 or 64 && name.All(char.IsAsciiHexDigit)) return (access, new(name.ToLowerInvariant(), name.ToLowerInvariant()));

        // Stay on the ref of the last sync. Branches and tags have separate protection rules, so neither may replace the other.
        var followed = Array.Find(candidates, c => c == source.State?.Ref);
        var found = candidates.Where(commitsByRef.ContainsKey).ToList();
        if (followed is not null && found.Contains(followed, StringComparer.Ordinal)) return (access, new(followed, commitsByRef[followed]));
        return found switch
        {
            [] => throw new SourceException(
                "ref_missing",
                $"The repository has no branch or tag named {name}."
                + (name.Length >= 7 && name.All(char.IsAsciiHexDigit) ? " To sync a commit, specify its full ID." : "")),
            [var other, ..] when followed is not null => throw new SourceException(
                "ref_missing", $"The repository is configured to sync from {followed}, which no longer exists. To switch to {other}, specify its full ref name."),
            [var only] => (access, new(only, commitsByRef[only])),
            _ => throw new SourceException(
                "ref_ambiguous", $"The name {name} is ambiguous. Specify the full name of the ref: {string.Join(" or ", found)}."),
        };
    }

    /// <summary>
    /// Returns the commit IDs of those refs that exist, with annotated tags peeled. Git never follows redirects, because their targets
    /// would bypass the egress check. GitLab redirects a URL without <c>.git</c>, so that URL is tried explicitly.
    /// </summary>
    /// <exception cref="SourceException">The repository is unreachable.</exception>
    public static async Task<(GitRemoteAccess Access, Dictionary<string, string> CommitsByRef)> ListRefsAsync(
        GitClient git, GitRemoteAccess access, string[] refNames, CancellationToken cancellationToken)
    {
        try
        {
            string[] arguments = ["ls-remote", "--", access.Address.Url, .. refNames, .. refNames.Select(name => name + PeeledSuffix)];
            var commitsByRef = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var line in (await git.RunGitAsync(access, arguments, cancellationToken)).Split('\n'))
            {
                if (line.Split('\t') is not [var id, var name]) continue;
                if (name.EndsWith(PeeledSuffix, StringComparison.Ordinal)) commitsByRef[name[..^PeeledSuffix.Length]] = id;
                else commitsByRef.TryAdd(name, id);
            }

            return (access, commitsByRef);
        }
        catch (SourceException e) when (e.Message.Contains(RedirectError, StringComparison.Ordinal))
        {
            var path = access.Address.Path.TrimEnd('/');
            if (path.EndsWith(".git", StringComparison.Ordinal) || access.Address.WithPath(path + ".git") is not { } address)
                throw new SourceException(
                    e.Code, $"{access.Address.Url} redirects to another URL. Specify the repository's current clone URL, and check the credential.");
            return await ListRefsAsync(git, access with { Address = address }, refNames, cancellationToken);
        }
    }
}
