using System.Text.Json.Serialization;

namespace Cavra.Actors.Runbooks;

/// <summary>The repository commit that a runbook version was synced from.</summary>
/// <param name="Source">The tenant's name for the repository.</param>
/// <param name="Commit">The full commit hash.</param>
/// <param name="Path">The runbook's file path in the repository.</param>
[GenerateSerializer, Alias("cavra.runbook-origin"), Immutable]
public sealed record RunbookOrigin(string Source, string Commit, string Path)
{
    /// <summary>Whether the commit was signed by one of the repository's trusted signers.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Signed { get; init; }

    /// <summary>Digest of the signers that the commit was verified against; absent if unsigned or stored by an earlier release.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SignersDigest { get; init; }

    /// <summary>The length of an abbreviated commit hash.</summary>
    public const int ShortHashLength = 8;

    /// <inheritdoc/>
    public override string ToString() => $"{Source}@{Commit[..Math.Min(ShortHashLength, Commit.Length)]}:{Path}";
}

/// <summary>A request to save all runbooks of a commit atomically.</summary>
[GenerateSerializer, Alias("cavra.take-runbooks"), Immutable]
public sealed record TakeRunbooks(string Source, string Commit, ImmutableArray<RepositoryRunbook> Files)
{
    /// <summary>Whether the commit was signed by one of the repository's trusted signers.</summary>
    [Id(3)] public bool Signed { get; init; }

    /// <summary>Digest of the signers that the commit was verified against; null for an unsigned commit.</summary>
    [Id(4)] public string? SignersDigest { get; init; }

    /// <summary>
    /// The files, links and submodules that exist in the commit but from which no runbook was read. A runbook that was synced from one of
    /// them must not be archived.
    /// </summary>
    [Id(5)] public string[]? UnreadPaths { get; init; }

    /// <summary>The directory from which the runbooks were read; null or empty for the whole repository.</summary>
    [Id(6)] public string? Folder { get; init; }

    /// <summary>The digests that the tenant's standing approvals bind, by grant ID.</summary>
    [Id(7)] public ImmutableArray<Sessions.NamedValue> GrantedDigests { get; init; } = [];
}

/// <summary>A runbook file in a repository.</summary>
/// <param name="Path">The file path.</param>
/// <param name="Text">The file content.</param>
/// <param name="ContentType">The file's media type.</param>
/// <param name="Folders">The digests of stored archives, keyed by the folder paths that the steps refer to.</param>
[GenerateSerializer, Alias("cavra.repository-runbook"), Immutable]
public sealed record RepositoryRunbook(string Path, string Text, string ContentType, ImmutableSortedDictionary<string, string> Folders);

/// <summary>The result of importing a commit's runbooks.</summary>
/// <param name="Problems">The validation errors in the commit's files. If there are any, nothing was changed.</param>
/// <param name="Refusal">Any other reason that nothing was changed, or null.</param>
[GenerateSerializer, Alias("cavra.taken-runbooks"), Immutable]
public sealed record TakenRunbooks(ImmutableArray<Sources.FileProblem> Problems, Wire.Refusal? Refusal)
{
    /// <summary>The runbooks that received a new version.</summary>
    [Id(2)] public ImmutableArray<string> Stored { get; init; } = [];

    /// <summary>The runbooks that were archived because their files were deleted.</summary>
    [Id(3)] public ImmutableArray<string> Retired { get; init; } = [];

    /// <summary>The number of archived runbooks that the commit restored.</summary>
    [Id(4)] public int RestoredCount { get; init; }

    /// <summary>The warnings about unedited scripts that get the default shell, each with its file's path.</summary>
    [Id(5)] public ImmutableArray<string> ShellWarnings { get; init; } = [];
}
