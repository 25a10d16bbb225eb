using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>
/// Encodes and decodes journal lines. A line holds a checksum, the file offset of its batch, one JSON record and a line feed (JSON escapes
/// its own line feeds). The batch offset distinguishes a torn final write, which was never acknowledged, from corruption of committed
/// lines.
/// </summary>
internal static class JournalLine
{
    private const int ChecksumDigits = 8;
    private const int BatchAt = ChecksumDigits + 1;
    private const int BatchDigits = 12;
    private const int JsonAt = BatchAt + BatchDigits + 1;

    // Uses the resolver for stored records, because the journal may have been written by another version.
    private static readonly JsonTypeInfo<JournalRecord> Stored =
        (JsonTypeInfo<JournalRecord>)
            new JsonSerializerOptions(JournalJson.Default.Options) { TypeInfoResolver = new RecordResolver(JournalJson.Default) }.GetTypeInfo(
                typeof(JournalRecord)
            );

    /// <summary>Encodes a record as a line. The checksum and batch offset are left blank for <see cref="Seal"/> to fill in.</summary>
    internal static byte[] Encode(JournalRecord record)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(record, JournalJson.Default.JournalRecord);
        var line = new byte[JsonAt + json.Length + 1];
        json.CopyTo(line, JsonAt);
        line[BatchAt - 1] = line[JsonAt - 1] = (byte)' ';
        line[^1] = (byte)'\n';
        return line;
    }

    /// <summary>Writes the batch offset and the checksum into an encoded line.</summary>
    internal static void Seal(Span<byte> line, long batchStart)
    {
        batchStart.TryFormat(line[BatchAt..], out _, "x12", CultureInfo.InvariantCulture);
        Checksum(line[BatchAt..^1]).TryFormat(line, out _, "x8", CultureInfo.InvariantCulture);
    }

    /// <summary>Decodes a line. Returns null if the line is incomplete or its checksum does not match.</summary>
    internal static (JournalRecord Record, long BatchStart)? Decode(ReadOnlySpan<byte> line)
    {
        if (line.Length <= JsonAt)
            return null;
        Span<byte> expected = stackalloc byte[ChecksumDigits];
        Checksum(line[BatchAt..]).TryFormat(expected, out _, "x8", CultureInfo.InvariantCulture);
        if (!line[..ChecksumDigits].SequenceEqual(expected))
            return null;
        var batch = long.Parse(line.Slice(BatchAt, BatchDigits), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var record = Record(line[JsonAt..]);
        return record is null
            ? throw new JournalException($"a journal line does not contain a record: {Encoding.UTF8.GetString(line[..JsonAt])}")
            : (record, batch);
    }

    private static JournalRecord? Record(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Stored);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            throw new JournalException($"a journal line has a record type that this version does not support: {error.Message}", error);
        }
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes))
            sum = BitOperations.Crc32C(sum, word);
        foreach (var rest in bytes[(bytes.Length & ~7)..])
            sum = BitOperations.Crc32C(sum, rest);
        return ~sum;
    }
}
