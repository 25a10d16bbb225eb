namespace Cavra.Actors.Sessions;

/// <summary>What keeps credential files out of the diffs and the output of a step on hosts.</summary>
/// <param name="Patterns">The patterns that the policy adds to the shipped <c>credential_files</c>.</param>
/// <param name="Searches">What a read finds through wildcards or recursion. It does not start on a host where it would print such a file.</param>
[GenerateSerializer, Alias("cavra.credential-protection"), Immutable]
public sealed record CredentialProtection(ImmutableArray<string> Patterns, ImmutableArray<PrintedSearch> Searches);

/// <summary>A set of files, and how a read prints them.</summary>
/// <param name="Files">The files, and the lines that it prints of them.</param>
[GenerateSerializer, Alias("cavra.printed-search"), Immutable]
public sealed record PrintedSearch(FileSearch Files)
{
    /// <summary>Whether the read also enters the directories that links lead to.</summary>
    [Id(1)] public bool FollowsLinks { get; init; }

    /// <summary>Whether the output names the file of each line, so that masking hides the values of the files that it knows.</summary>
    [Id(2)] public bool NamesFiles { get; init; }

    /// <summary>The path that the files are compared with, if the read prints only differences. Otherwise null.</summary>
    [Id(3)] public string? ComparedPath { get; init; }
}
