using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>The transfer of one file between the requester and a step's hosts or pod. The content never appears in plans or events.</summary>
/// <param name="Path">The file's absolute path on the hosts, or its path in the pod.</param>
/// <param name="Upload">The content to write there. Null for a download.</param>
[GenerateSerializer, Alias("cavra.file-copy"), Immutable]
public sealed record FileCopy(string Path, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] UploadedFile? Upload = null)
{
    public const int MaxBytes = 1024 * 1024 * 1024;

    /// <summary>The size of every chunk but the last. Chunks are numbered from 1.</summary>
    public const int ChunkBytes = 2 * 1024 * 1024;

    public const int MaxChunks = MaxBytes / ChunkBytes;

    /// <summary>The number of the chunk that completes a download. It holds the SHA-256 hash, a space and the size, as text.</summary>
    public const int SummaryChunk = MaxChunks + 1;

    /// <summary>The path of a download that is the output of its step's command.</summary>
    public const string OutputPath = "/dev/stdout";

    /// <summary>The path of an upload that is the input of its step's SQL.</summary>
    public const string ImportPath = "/dev/stdin";

    /// <summary>The pod that has the file. Omitted for hosts.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Pod { get; init; }

    /// <summary>The pod's container. Omitted for the default one.</summary>
    [Id(901), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Container { get; init; }

    /// <summary>Whether the download is the output of a command, instead of a file.</summary>
    [Id(902), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsOutput { get; init; }

    /// <summary>The <c>COPY ... TO STDOUT</c> statement or the dump whose output is the download. Omitted unless it comes from a database.</summary>
    [Id(903), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Export { get; init; }

    /// <summary>For an AI agent's download: the credential files that it must not lead to, as an extended regular expression.</summary>
    [Id(904), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RefusedPaths { get; init; }

    /// <summary>Whether the upload has the rows of a <c>COPY ... FROM STDIN</c> statement.</summary>
    [Id(1140), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsImport { get; init; }

    [JsonIgnore] public bool NeedsCluster => Pod is not null;

    /// <summary>Whether the output is a tar archive of what the command has changed in its folder.</summary>
    [JsonIgnore] public bool IsFolder => IsOutput && Path == InputFile.StepFolderPath;

    public static int CountChunks(long size) => (int)((size + ChunkBytes - 1) / ChunkBytes);
}

/// <summary>A file that the requester has stored on the server.</summary>
/// <param name="Id">The random ID that the requester chose.</param>
/// <param name="Name">The original file name.</param>
/// <param name="Size">The size in bytes.</param>
/// <param name="Sha256">The SHA-256 hash of the content, in lowercase hex.</param>
/// <param name="Mode">The permissions of a new file before the umask applies, as three octal digits.</param>
[GenerateSerializer, Alias("cavra.uploaded-file"), Immutable]
public sealed record UploadedFile(string Id, string Name, long Size, string Sha256, string Mode)
{
    public const int IdLength = 32;

    /// <summary>The path that stands for the file in the step's command. It exists on no machine.</summary>
    [JsonIgnore] public string SourcePath => new InputFile(Id, Name, Size, Sha256).Path;

    public static bool IsValidId(string text) => text.Length == IdLength && text.All(char.IsAsciiHexDigitLower);
}
