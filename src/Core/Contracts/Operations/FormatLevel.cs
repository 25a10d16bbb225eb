namespace Cavra.Actors.Operations;

/// <summary>
/// The version of the stored data, the messages between servers and the host scripts. All servers of a cluster and their standard workers have
/// the same one (ADR 57).
/// </summary>
public static class FormatLevel
{
    /// <summary>This release's format.</summary>
    public const int Newest = 13;

    /// <summary>The format of the first two releases, whose servers and workers report none.</summary>
    public const int Unreported = 2;

    /// <summary>The label in which a standard worker reports its format.</summary>
    public const string Label = "format";
}
