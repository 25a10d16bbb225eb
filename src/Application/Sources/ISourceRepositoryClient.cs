using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Application.Sources;

/// <summary>Reads runbook repositories from this server.</summary>
public interface ISourceRepositoryClient
{
    /// <summary>Resolves the source's ref to its current commit.</summary>
    /// <exception cref="SourceException">The repository cannot be read.</exception>
    Task<SourceRevision> ResolveRevisionAsync(RunbookSource source, CancellationToken cancellationToken);

    /// <summary>Reads the latest commit and its runbooks.</summary>
    /// <exception cref="SourceException">The commit cannot be read or must not be imported.</exception>
    Task<CommitContent> ReadLatestCommitAsync(RunbookSource source, CancellationToken cancellationToken);

    /// <summary>Deletes the fetched data of every source that is not in the given list.</summary>
    void DeleteUnusedClones(IReadOnlyCollection<RunbookSource> sources);
}

/// <summary>The commit that a source's ref points to.</summary>
/// <param name="Ref">The full ref name, <c>HEAD</c>, or the commit ID if the source is pinned to a commit.</param>
public sealed record SourceRevision(string Ref, string CommitId)
{
    /// <summary>Whether the revision is a fixed commit instead of a ref.</summary>
    public bool IsPinned => Ref == CommitId;
}

/// <summary>The content to import from a commit.</summary>
/// <param name="Files">The commit's runbook files.</param>
public sealed record CommitContent(RepositoryCommit Commit, ImmutableArray<RepositoryRunbook> Files) : IDisposable
{
    /// <summary>The <see cref="SourceRevision.Ref"/> from which the commit was read.</summary>
    public string Ref { get; init; } = "";

    /// <summary>Archives of the folders that the runbooks reference. They are temporary files.</summary>
    public ImmutableArray<FolderArchive> Archives { get; init; } = [];

    /// <summary>The inventory's hosts, or null if the source has no inventory configured.</summary>
    public HostFile? Inventory { get; init; }

    /// <summary>The policy file's text, or null if the source has no policy configured.</summary>
    public string? Policy { get; init; }

    /// <summary>Problems that prevent the commit from being imported.</summary>
    public ImmutableArray<FileProblem> Problems { get; init; } = [];

    /// <summary>A sample of the YAML files, links and submodules that were skipped, to show to users.</summary>
    public ImmutableArray<string> SkippedFiles { get; init; } = [];

    /// <summary>All paths that could contain runbooks but from which none was read.</summary>
    public ImmutableArray<string> UnreadPaths { get; init; } = [];

    /// <summary>Whether the last imported commit is no longer in the branch's history.</summary>
    public bool IsHistoryRewritten { get; init; }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var archive in Archives) archive.Dispose();
    }
}

/// <summary>Thrown when a repository cannot be synced.</summary>
/// <param name="code">A stable, machine-readable error code.</param>
/// <param name="message">A human-readable description.</param>
/// <param name="commit">The rejected commit, or null if no commit was read.</param>
public sealed class SourceException(string code, string message, RepositoryCommit? commit = null) : Exception(message)
{
    /// <summary>A stable, machine-readable error code.</summary>
    public string Code { get; } = code;

    /// <summary>The rejected commit, or null if no commit was read.</summary>
    public RepositoryCommit? Commit { get; } = commit;
}
