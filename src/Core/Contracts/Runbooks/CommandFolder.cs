using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks;

/// <summary>A directory of the requester's that a typed command runs in.</summary>
/// <param name="Name">The directory's name.</param>
/// <param name="Sha256">The SHA-256 digest of the archive, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.command-folder"), Immutable]
public sealed record CommandFolder(string Name, string Sha256)
{
    public const int MaxListedPaths = 100;
    public const int MaxNamedPaths = 1000;

    /// <summary>The archive's size in bytes.</summary>
    [Id(0)] public long Size { get; init; }

    /// <summary>The Git commit that the requester's client reports, or null. The server cannot verify it.</summary>
    [Id(1)] public string? Commit { get; init; }

    /// <summary>The files that differ from the commit, as the client reports them.</summary>
    [Id(2)] public ImmutableArray<string> Uncommitted { get; init; } = [];

    /// <summary>The paths that the client reports as left out.</summary>
    [Id(3)] public ImmutableArray<string> Omitted { get; init; } = [];

    /// <summary>The path and text of each shell script that the command names, directly or through another script.</summary>
    [Id(4)] public ImmutableArray<NamedValue> Scripts { get; init; } = [];

    /// <summary>The files and directories whose names occur in the command or its scripts. Empty if the archive is too large to read.</summary>
    [Id(5)] public ImmutableArray<string> NamedPaths { get; init; } = [];

    /// <summary>Whether a wrapper has packed the files that the command names. They keep their times, by which a sync decides.</summary>
    [Id(1120), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsFromWrapper { get; init; }

    /// <summary>The ID of the requester's upload that has the archive. Omitted if the archive is stored like the folder of a runbook.</summary>
    [Id(1200), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? UploadId { get; init; }
}
