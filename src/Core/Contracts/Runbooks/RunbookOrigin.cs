using System.Text.Json.Serialization;

namespace Cavra.Actors.Runbooks;

/// <summary>Where a version of a runbook came from.</summary>
/// <param name="Source">The tenant's name for the repository.</param>
/// <param name="Commit">The full hash of the commit that brought it.</param>
/// <param name="Path">Its file in the repository.</param>
[GenerateSerializer, Alias("cavra.runbook-origin"), Immutable]
public sealed record RunbookOrigin(string Source, string Commit, string Path)
{
    /// <summary>Whether one of those whom the source names signed the commit.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Signed { get; init; }

    /// <summary>Digest of the signers that the commit was verified against; absent if unsigned or stored by an earlier release.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SignersDigest { get; init; }

    /// <summary>Characters of a hash that people read.</summary>
    public const int ShortHash = 8;

    /// <inheritdoc/>
    public override string ToString() => $"{Source}@{Commit[..Math.Min(ShortHash, Commit.Length)]}:{Path}";
}

/// <summary>The runbooks of a commit: all of them are stored, or none.</summary>
[GenerateSerializer, Alias("cavra.take-runbooks"), Immutable]
public sealed record TakeRunbooks(string Source, string Commit, ImmutableArray<RepositoryRunbook> Files)
{
    /// <summary>Whether one of those whom the source names signed the commit.</summary>
    [Id(3)] public bool Signed { get; init; }

    /// <summary>Digest of the signers that the commit was verified against; null for an unsigned commit.</summary>
    [Id(4)] public string? SignersDigest { get; init; }
}

/// <summary>A runbook as it lies in a repository.</summary>
/// <param name="Path">Its file.</param>
/// <param name="Text">What stands in it.</param>
/// <param name="ContentType">How it is written.</param>
/// <param name="Folders">Digests of stored archives, by the paths of folders that its steps name.</param>
[GenerateSerializer, Alias("cavra.repository-runbook"), Immutable]
public sealed record RepositoryRunbook(string Path, string Text, string ContentType, ImmutableSortedDictionary<string, string> Folders);

/// <summary>What became of a commit.</summary>
/// <param name="Problems">What is wrong in its files; nothing was changed then.</param>
/// <param name="Refusal">Why nothing was changed for another reason; null when there is none.</param>
[GenerateSerializer, Alias("cavra.taken-runbooks"), Immutable]
public sealed record TakenRunbooks(ImmutableArray<Sources.FileProblem> Problems, Wire.Refusal? Refusal)
{
    /// <summary>Runbooks that have a new version.</summary>
    [Id(2)] public ImmutableArray<string> Stored { get; init; } = [];

    /// <summary>Runbooks whose files are gone.</summary>
    [Id(3)] public ImmutableArray<string> Retired { get; init; } = [];
}
