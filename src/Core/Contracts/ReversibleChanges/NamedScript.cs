using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A file on a host that a typed command runs or sources.</summary>
/// <param name="Path">An absolute path, or one that starts with <c>./</c> or <c>~</c>. If the content is not covered, it can be any name.</param>
[GenerateSerializer, Alias("cavra.named-script"), Immutable]
public sealed record NamedScript(string Path)
{
    /// <summary>The most bytes of one script that approvers are shown.</summary>
    public const int MaxShownBytes = 64 * 1024;

    /// <summary>Whether the shell sources the file. Its values are private, so only approvers see it.</summary>
    [Id(0)] public bool IsSourced { get; init; }

    /// <summary>Whether policy allows a read of the content without approval. Otherwise, only the digest is checked.</summary>
    [Id(1)] public bool IsShown { get; init; }

    /// <summary>Whether the inspection reads the file from the host.</summary>
    [JsonIgnore] public bool IsRead => Doubt is null || IsShown;

    /// <summary>Why the approval cannot cover the content, or null if it does.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Doubt { get; init; }
}
