using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A file that a run was given as an input. Its content is stored by its digest, and stands in no plan and no event.</summary>
/// <param name="Input">The input's name in the runbook.</param>
/// <param name="Name">Its name where it came from.</param>
/// <param name="Size">Bytes.</param>
/// <param name="Sha256">Digest of its content, lower-case hex.</param>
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
