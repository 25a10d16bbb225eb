using Cavra.Actors.Sessions;

namespace Cavra.Actors.Kubernetes;

/// <summary>The requester's files that a typed command needs, as an uploaded tar.gz archive. The content never appears in plans or events.</summary>
/// <param name="Id">The ID of the upload.</param>
/// <param name="Size">The archive's size in bytes.</param>
/// <param name="Sha256">The archive's SHA-256 hash, in lowercase hex.</param>
[GenerateSerializer, Alias("cavra.local-files"), Immutable]
public sealed record LocalFiles(string Id, int Size, string Sha256)
{
    /// <summary>The directory in which the command finds the files.</summary>
    public const string Directory = "/tmp/local";

    /// <summary>The name of a manifest or of Helm's values that were piped to the command.</summary>
    public const string PipedManifestName = "stdin.yaml";

    public const string PipedManifestPath = Directory + "/" + PipedManifestName;

    /// <summary>The start of the names of the files whose whole content is a secret.</summary>
    public const string SecretPrefix = ".secret/";

    /// <summary>The archive is one chunk of an upload.</summary>
    public const int MaxBytes = FileCopy.ChunkBytes;

    public const int MaxUnpackedBytes = 32 * 1024 * 1024;

    public const int MaxFiles = 2000;
}
