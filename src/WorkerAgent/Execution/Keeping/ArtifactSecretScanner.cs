using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>
/// Scans one file for the values of a step's credentials, including inside ZIP, gzip and tar archives, which are detected by content.
/// Nothing is unpacked to disk. An archive that cannot be scanned completely is rejected.
/// </summary>
internal sealed class ArtifactSecretScanner(Redactor redactor, CancellationToken cancellationToken)
{
    private const int MaxDepth = 8;
    private const int MaxEntries = 200_000;
    private const int MaxCompressionRatio = 200;

    /// <summary>The memory limit for nested ZIP files, which must be buffered because the format is read from the end.</summary>
    private const int MaxBufferedBytes = 128 << 20;

    private const int HeaderBytes = 512;
    private const int TarMagicOffset = 257;
    private const int ZipEndBytes = 22;

    private long _remainingBytes;
    private long _bufferedBytes;
    private int _entryCount;
    private string? _foundCredentialId;

    /// <summary>The unpacked size in bytes that is always allowed, regardless of the compression ratio.</summary>
    internal long MinUnpackBudget { get; init; } = 1L << 30;

    /// <summary>Returns the reason why the file must not be saved, or null if it contains no credential value.</summary>
    internal string? ScanFile(Stream file)
    {
        _remainingBytes = Math.Max(MinUnpackBudget, file.Length * MaxCompressionRatio);
        try
        {
            var isZip = IsZip(file);
            file.Position = 0;
            ScanStream(file, 0, openArchives: !isZip);
            if (isZip) ScanZip(file, 0);
            return null;
        }
        catch (Exception error) when (error is InvalidDataException or EndOfStreamException or NotSupportedException or FormatException
            or OverflowException or InvalidOperationException or ArgumentException)
        {
            return _foundCredentialId is not null
                ? $"the file contains the value of {_foundCredentialId}"
                : $"the archive cannot be scanned for the step's credentials ({redactor.MaskText(error.Message).TrimEnd('.')}). Save the unpacked files "
                    + "instead, or save the archive in a step without credentials";
        }
    }

    /// <summary>
    /// Detects a ZIP file by its header or its end record, so that one with leading data, such as an executable JAR, is also recognized.
    /// </summary>
    private static bool IsZip(Stream file)
    {
        var bytes = new byte[Math.Min(file.Length, ZipEndBytes + ushort.MaxValue)];
        file.ReadExactly(bytes);
        if (bytes.AsSpan().StartsWith("PK\x03\x04"u8)) return true;
        if (IsGzip(bytes)) return false;
        file.Position = file.Length - bytes.Length;
        file.ReadExactly(bytes);
        var end = bytes.AsSpan().LastIndexOf("PK\x05\x06"u8);
        return end >= 0 && end + ZipEndBytes <= bytes.Length
            && end + ZipEndBytes + BinaryPrimitives.ReadUInt16LittleEndian(bytes.AsSpan(end + ZipEndBytes - 2)) == bytes.Length;
    }

    private static bool IsGzip(ReadOnlySpan<byte> header) => header is [0x1f, 0x8b, 8, ..];

    /// <summary>Scans a stream and any archive in it, and returns the number of bytes read.</summary>
    private long ScanStream(Stream content, int depth, bool openArchives = true, bool countBytes = true)
    {
        if (depth > MaxDepth) throw new InvalidDataException($"the archive is nested more than {MaxDepth} levels deep");
        if (++_entryCount > MaxEntries) throw new InvalidDataException($"the archive has more than {MaxEntries} entries");
        var buffer = new byte[HeaderBytes];
        var header = buffer.AsMemory(0, content.ReadAtLeast(buffer, HeaderBytes, throwOnEndOfStream: false));
        using var scanner = redactor.OpenDetectionStream();
        using var observed = new ObservedStream(header, content, bytes => ScanBytes(scanner, bytes, countBytes));
        if (openArchives) ScanArchive(header.Span, observed, depth);
        observed.CopyTo(Stream.Null);
        return observed.Position;
    }

    private void ScanArchive(ReadOnlySpan<byte> header, Stream content, int depth)
    {
        if (IsGzip(header))
        {
            using var unpacked = new GZipStream(content, CompressionMode.Decompress, leaveOpen: true);
            ScanStream(unpacked, depth + 1);
        }
        else if (header.StartsWith("PK\x03\x04"u8))
        {
            ScanNestedZip(content, depth);
        }
        else if (header.Length == HeaderBytes && header[TarMagicOffset..].StartsWith("ustar"u8))
        {
            using var tar = new TarReader(content, leaveOpen: true);
            while (tar.GetNextEntry() is { } entry)
            {
                // Tar is uncompressed, so the bytes of its entries were already counted when the tar stream was read.
                if (entry.DataStream is { } data) ScanStream(data, depth + 1, countBytes: false);
            }
        }
    }

    private void ScanNestedZip(Stream content, int depth)
    {
        using var copy = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (content.Read(buffer) is var read and > 0)
        {
            _bufferedBytes += read;
            if (_bufferedBytes > MaxBufferedBytes)
                throw new InvalidDataException($"the archive contains a ZIP file of more than {MaxBufferedBytes >> 20} MiB");
            copy.Write(buffer, 0, read);
        }

        ScanZip(copy, depth);
        _bufferedBytes -= copy.Length;
    }

    private void ScanZip(Stream content, int depth)
    {
        using var zip = new ZipArchive(content, ZipArchiveMode.Read, leaveOpen: true);
        foreach (var entry in zip.Entries)
        {
            if (entry.IsEncrypted) throw new InvalidDataException("the archive has an encrypted entry");
            using var data = entry.Open();
            if (ScanStream(data, depth + 1) != entry.Length) throw new InvalidDataException("the archive has a damaged entry");
        }
    }

    private void ScanBytes(RedactionStream scanner, ReadOnlySpan<byte> bytes, bool countBytes)
    {
        cancellationToken.ThrowIfCancellationRequested();
        scanner.Append(bytes);
        _foundCredentialId ??= scanner.FirstFoundCredentialId;
        if (_foundCredentialId is not null) throw new InvalidDataException("it contains a credential");
        if (countBytes) _remainingBytes -= bytes.Length;
        if (_remainingBytes < 0)
            throw new InvalidDataException(
                $"the archive unpacks to more than {MinUnpackBudget >> 20} MiB and its compression ratio exceeds {MaxCompressionRatio}:1");
    }
}
