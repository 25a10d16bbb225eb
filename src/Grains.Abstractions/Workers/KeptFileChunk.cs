namespace Cavra.Actors.Workers;

/// <summary>A chunk of a step's artifact.</summary>
/// <param name="Sha256">The digest of the whole file.</param>
/// <param name="Size">The size of the whole file in bytes.</param>
/// <param name="Offset">The position of this chunk in the file.</param>
/// <param name="Content">The bytes. An empty chunk announces the file, or completes it after the last byte.</param>
[GenerateSerializer, Alias("cavra.kept-file-chunk"), Immutable]
public sealed record KeptFileChunk(string Sha256, long Size, long Offset, ReadOnlyMemory<byte> Content);
