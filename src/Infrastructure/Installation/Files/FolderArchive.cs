using System.Numerics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Cavra.Actors.Installation.Files;

/// <summary>A range of a <see cref="FolderArchive"/> that is stored and transferred as one file.</summary>
public sealed record ArchivePart(long Offset, int Length, string Sha256);

/// <summary>A packed directory in a temporary file, divided into parts that are small enough to hold in memory.</summary>
public sealed class FolderArchive : IDisposable
{
    private const int TarBlockBytes = 512;
    private const int MinPartBytes = 1 << 20;
    private const int AverageBlocksPerBoundary = 2048;

    private readonly FileStream _file;

    private FolderArchive(FileStream file, int maxPartBytes)
    {
        _file = file;
        file.Position = 0;
        Sha256 = Convert.ToHexStringLower(SHA256.HashData(file));
        Size = file.Length;
        Parts = Size <= maxPartBytes ? [new(0, (int)Size, Sha256)] : SplitIntoParts(file, maxPartBytes);
    }

    public string Sha256 { get; }

    public long Size { get; }

    /// <summary>The parts, in order. An archive that fits into one part is not split.</summary>
    public IReadOnlyList<ArchivePart> Parts { get; }

    /// <summary>Packs a directory with <see cref="DirectoryPacker"/>.</summary>
    /// <param name="tempDirectory">The directory for the temporary file.</param>
    /// <exception cref="IOException">The directory cannot be packed. The message is suitable for users.</exception>
    public static FolderArchive Create(
        string folder, string tempDirectory, long maxBytes, int maxPartBytes, string? additions = null, IReadOnlySet<string>? omitted = null) =>
        FromWriter(file => DirectoryPacker.WriteTarArchive(folder, file, maxBytes, additions, omitted), tempDirectory, maxPartBytes);

    /// <summary>Takes the tar archive that the caller writes.</summary>
    public static FolderArchive FromWriter(Action<Stream> write, string tempDirectory, int maxPartBytes)
    {
        var file = PrivateFile.CreateTemporary(tempDirectory, bufferSize: 1 << 16);
        try
        {
            write(file);
            return new(file, maxPartBytes);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Returns the archive's own stream at its start. Do not dispose it.</summary>
    public Stream Rewind()
    {
        _file.Position = 0;
        return _file;
    }

    public async Task<byte[]> ReadPartAsync(ArchivePart part, CancellationToken cancellationToken)
    {
        var content = new byte[part.Length];
        _file.Position = part.Offset;
        await _file.ReadExactlyAsync(content, cancellationToken);
        return content;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    /// <summary>Chooses the boundaries by content, so that two versions of a folder share all parts except those around a change.</summary>
    private static List<ArchivePart> SplitIntoParts(FileStream file, int maxPartBytes)
    {
        var parts = new List<ArchivePart>();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> block = stackalloc byte[TarBlockBytes];
        var (size, length) = (file.Length, 0);
        file.Position = 0;
        for (long end = TarBlockBytes; end <= size; end += TarBlockBytes)
        {
            file.ReadExactly(block);
            hash.AppendData(block);
            length += TarBlockBytes;
            if (end < size && length + TarBlockBytes <= maxPartBytes && (length < MinPartBytes || !IsBoundary(block))) continue;
            parts.Add(new(end - length, length, Convert.ToHexStringLower(hash.GetHashAndReset())));
            length = 0;
        }

        return parts;
    }

    private static bool IsBoundary(ReadOnlySpan<byte> block)
    {
        var checksum = uint.MaxValue;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(block)) checksum = BitOperations.Crc32C(checksum, word);
        return checksum % AverageBlocksPerBoundary == 0;
    }
}
