namespace Cavra.Actors.Sessions;

/// <summary>
/// An artifact: a file that a step produced and that is stored with the run. Events contain its digest, which also identifies the stored
/// content.
/// </summary>
/// <param name="Name">The file's path in the step's working directory, without a leading slash.</param>
/// <param name="Size">The file size in bytes.</param>
/// <param name="Sha256">The SHA-256 digest of the content, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.kept-file"), Immutable]
public sealed partial record KeptFile(string Name, long Size, string Sha256)
{
    /// <summary>Only admins can download the artifacts in this directory, if their step has a grace period.</summary>
    public const string RecoveryDirectory = "recovery/";

    public const int MaxNameLength = 200;

    /// <summary>The maximum number of artifact names and patterns per step.</summary>
    public const int MaxPatterns = 16;

    /// <summary>The maximum number of artifacts per step, or per host for a step that runs on hosts.</summary>
    public const int MaxFiles = 20;

    /// <summary>The size of each chunk that is uploaded and stored.</summary>
    public const int ChunkBytes = 1024 * 1024;

    /// <summary>Returns true if the name is a relative path without <c>..</c>, control characters or backslashes.</summary>
    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength
        && name.EnumerateRunes().All(c => !System.Text.Rune.IsControl(c) && c.Value != '\\' && c != System.Text.Rune.ReplacementChar)
        && name.Split('/').All(part => part is not ("" or "." or ".."));
}
