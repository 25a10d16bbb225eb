namespace Cavra.Actors.Sessions;

/// <summary>A file that a step left and that is stored with its run. Events have its digest; the content is stored by it.</summary>
/// <param name="Name">Its path in the step's folder, without a leading slash.</param>
/// <param name="Size">Bytes.</param>
/// <param name="Sha256">Digest of its content, lower-case hex.</param>
[GenerateSerializer, Alias("cavra.kept-file"), Immutable]
public sealed partial record KeptFile(string Name, long Size, string Sha256)
{
    /// <summary>Capability of a worker that stores files of steps.</summary>
    public const string Capability = "kept-files";

    /// <summary>Longest name, characters.</summary>
    public const int MaxName = 200;

    /// <summary>Most names and patterns of a step.</summary>
    public const int MaxPatterns = 16;

    /// <summary>Most files that a step stores; on hosts, of each host.</summary>
    public const int MaxFiles = 20;

    /// <summary>Bytes that travel and are stored at once.</summary>
    public const int PieceBytes = 1024 * 1024;

    /// <summary>Whether a text can be a stored file's name: a relative path without <c>..</c>, control characters or backslashes.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxName
        && name.EnumerateRunes().All(c => !System.Text.Rune.IsControl(c) && c.Value != '\\' && c != System.Text.Rune.ReplacementChar)
        && name.Split('/').All(part => part is not ("" or "." or ".."));
}
