using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A file passed to a run as an input. The content is stored by digest and never appears in plans or events.</summary>
/// <param name="Input">The input's name in the runbook.</param>
/// <param name="Name">The original file name.</param>
/// <param name="Size">The size in bytes.</param>
/// <param name="Sha256">The SHA-256 digest of the content, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.input-file"), Immutable]
public sealed record InputFile(string Input, string Name, long Size, string Sha256)
{
    /// <summary>The reserved input name for the folder that accompanies a step. No declared input can have this name.</summary>
    public const string StepFolderInputName = "step-folder";

    /// <summary>The maximum size of a file input, and of each part of a folder's archive.</summary>
    public const int MaxBytes = 10 * 1024 * 1024;

    /// <summary>The maximum size of a stored folder's archive. One larger than <see cref="MaxBytes"/> is stored in parts.</summary>
    public const int MaxFolderBytes = 512 * 1024 * 1024;

    /// <summary>The maximum number of parts of a folder's archive.</summary>
    public const int MaxParts = 1024;

    public const int MaxNameLength = 200;

    /// <summary>The directory in which steps find their input files.</summary>
    public const string Folder = "/run/cavra/files";

    /// <summary>The directory in which a command finds its copy of the step's folder.</summary>
    public const string StepFolderPath = "/run/cavra/folder";

    /// <summary>For a folder that was sent for one command, the ID of the requester's upload. Omitted for stored files.</summary>
    [Id(1200), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? UploadId { get; init; }

    /// <summary>Returns whether a path is <see cref="StepFolderPath"/> or below it.</summary>
    public static bool IsInStepFolder(string path) => path == StepFolderPath || path.StartsWith(StepFolderPath + "/", StringComparison.Ordinal);

    /// <summary>
    /// The file's path as seen by the step. Characters that a program might interpret specially are replaced with underscores.
    /// </summary>
    [JsonIgnore]
    public string Path => IsPiped ? PipedInput.Path : $"{Folder}/{Input}/{string.Concat(Name.Select(ToSafeCharacter))}";

    /// <summary>Whether the file is the standard input of a typed command.</summary>
    [JsonIgnore]
    public bool IsPiped => Input.StartsWith(PipedInput.InputPrefix, StringComparison.Ordinal);

    /// <summary>Returns the ID of the upload that has the content, or null for one of the tenant's stored files.</summary>
    public string? FindUploadId() => IsPiped ? Input[PipedInput.InputPrefix.Length..] : UploadId;

    public static bool IsValidFileName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name is not ("." or "..") && !name.Any(c => char.IsControl(c) || c is '/' or '\\');

    /// <summary>Returns true if the text is a SHA-256 digest in lowercase hex.</summary>
    public static bool IsValidDigest(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);

    private static char ToSafeCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' ? c : '_';
}
