using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A change to one path on a host.</summary>
/// <param name="Path">The absolute path, with symbolic links in its directories resolved.</param>
/// <param name="Before">The state before the change.</param>
/// <param name="After">The state after the change.</param>
[GenerateSerializer, Alias("cavra.file-change-record"), Immutable]
public sealed record FileChangeRecord(string Path, FileVersion Before, FileVersion After)
{
    /// <summary>The type of the output chunk that carries a record.</summary>
    public const string ChunkType = "file";

    /// <summary>The maximum length of each text field.</summary>
    public const int MaxTextLength = 4096;
}

/// <summary>The state of a path on a host.</summary>
/// <param name="Type"><c>file</c>, <c>directory</c>, <c>link</c>, <c>special</c>, <c>absent</c>, or <c>blocked</c> if it is inaccessible.</param>
[GenerateSerializer, Alias("cavra.file-version"), Immutable]
public sealed record FileVersion(string Type)
{
    /// <summary>SHA-256 (hex) of a file's content.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Sha256 { get; init; }

    /// <summary>The target of a symbolic link.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Target { get; init; }

    /// <summary>The permissions in octal, such as <c>0644</c>.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Mode { get; init; }

    /// <summary>The owner as <c>user:group</c>.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Owner { get; init; }
}
