using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A file passed to a run as an input. The content is stored by digest and never appears in plans or events.</summary>
/// <param name="Input">The input's name in the runbook.</param>
/// <param name="Name">The original file name.</param>
/// <param name="Size">Size in bytes.</param>
/// <param name="Sha256">The SHA-256 digest of the content, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.input-file"), Immutable]
public sealed record InputFile(string Input, string Name, long Size, string Sha256)
{
    /// <summary>In place of an input's name: the folder that goes with the step. No input has it.</summary>
    public const string OfStep = "step-folder";

    /// <summary>Largest content, bytes.</summary>
    public const int MaxBytes = 10 * 1024 * 1024;

    /// <summary>Longest name.</summary>
    public const int MaxName = 200;

    /// <summary>Capability of a worker that hands files to steps.</summary>
    public const string Capability = "input-files";

    /// <summary>Where steps find the files.</summary>
    public const string Folder = "/run/cavra/files";

    /// <summary>Where a step finds it. Characters that some program could take for more than a name are underscores there.</summary>
    [JsonIgnore]
    public string Path => $"{Folder}/{Input}/{string.Concat(Name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' ? c : '_'))}";

    /// <summary>Whether a text can be a file's name.</summary>
    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxName && name is not ("." or "..") && !name.Any(c => char.IsControl(c) || c is '/' or '\\');

    /// <summary>Whether a text is a digest as it is written here.</summary>
    public static bool IsDigest(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);
}
