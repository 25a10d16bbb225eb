using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Application.Sources;

/// <summary>Repositories, as this host reaches them.</summary>
public interface ISourceRepository
{
    /// <summary>The hash of the newest commit.</summary>
    /// <exception cref="SourceException">It cannot be had.</exception>
    Task<string> Newest(RunbookSource source, CancellationToken cancellationToken);

    /// <summary>Reads the newest commit with its runbooks.</summary>
    /// <exception cref="SourceException">It cannot be had, or must not be taken.</exception>
    Task<CommitContent> Read(RunbookSource source, CancellationToken cancellationToken);

    /// <summary>Removes what was fetched for sources that are none of these.</summary>
    void Keep(IReadOnlyCollection<RunbookSource> sources);
}

/// <summary>What a commit has for its tenant.</summary>
/// <param name="Commit">The commit.</param>
/// <param name="Files">Its runbooks.</param>
public sealed record CommitContent(RepositoryCommit Commit, ImmutableArray<RepositoryRunbook> Files)
{
    /// <summary>Archives of the folders that go with runbooks, by digest.</summary>
    public IReadOnlyDictionary<string, byte[]> Archives { get; init; } = ImmutableDictionary<string, byte[]>.Empty;

    /// <summary>The source's inventory; null when it names none.</summary>
    public byte[]? Inventory { get; init; }

    /// <summary>The source's policy; null when it names none.</summary>
    public string? Policy { get; init; }

    /// <summary>What makes it impossible to take it.</summary>
    public ImmutableArray<FileProblem> Problems { get; init; } = [];

    /// <summary>Files of YAML that are no runbooks.</summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>Whether the commit that was taken last is no longer a part of the history.</summary>
    public bool IsRewritten { get; init; }
}

/// <summary>Why a repository cannot be followed now.</summary>
/// <param name="code">Stable.</param>
/// <param name="message">For people.</param>
/// <param name="commit">The commit that must not be taken; null when none was read.</param>
public sealed class SourceException(string code, string message, RepositoryCommit? commit = null) : Exception(message)
{
    /// <summary>Stable.</summary>
    public string Code { get; } = code;

    /// <summary>The commit that must not be taken; null when none was read.</summary>
    public RepositoryCommit? Commit { get; } = commit;
}
