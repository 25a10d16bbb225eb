using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>
/// Encodes and decodes journal lines. A line holds a checksum, the file offset of its batch, one JSON record and a line feed (JSON escapes
/// its own line feeds). The batch offset distinguishes a torn final write, which was never acknowledged, from corruption of committed
/// lines.
/// </summary>
internal static class JournalLineCodec
{
    private const int ChecksumDigits = 8;
    private const int BatchFieldOffset = ChecksumDigits + 1;
    private const int BatchDigits = 12;
    private const int JsonOffset = BatchFieldOffset + BatchDigits + 1;

    // Uses the resolver for stored records, because the journal may have been written by another version.
    private static readonly JsonTypeInfo<JournalRecord> StoredRecordTypeInfo =
        (JsonTypeInfo<JournalRecord>)
            new JsonSerializerOptions(
                JournalJson.Default.Options)
            { TypeInfoResolver = new RecordJsonTypeInfoResolver(JournalJson.Default) }.GetTypeInfo(
                typeof(JournalRecord)
            );

    /// <summary>Encodes a record as a line. The checksum and batch offset are left blank for <see cref="WriteLineHeader"/> to fill in.</summary>
    internal static byte[] Encode(JournalRecord record)
    {
        var line = SerializeIntoLine(RemoveShellState(record));
        line[BatchFieldOffset - 1] = line[JsonOffset - 1] = (byte)' ';
        line[^1] = (byte)'\n';
        return line;
    }

    private static byte[] SerializeIntoLine(JournalRecord record)
    {
        if (record is PlanRecord plan && SessionPlan.IsLarge(plan.Steps))
            return LargeJsonSerializer.SerializeToUtf8Bytes(record, JournalJson.Default.JournalRecord, JsonOffset, bytesAfter: 1);
        var json = JsonSerializer.SerializeToUtf8Bytes(record, JournalJson.Default.JournalRecord);
        var line = new byte[JsonOffset + json.Length + 1];
        json.CopyTo(line, JsonOffset);
        return line;
    }

    // A plan can start with the shell state of an earlier run. The state stays off the disk, and each command delivers it again.
    private static JournalRecord RemoveShellState(JournalRecord record) => record switch
    {
        PlanRecord plan => plan with { Steps = RemoveShellState(plan.Steps) },
        AssignedRecord assigned => new AssignedRecord(assigned.Frame with { RunbookSteps = RemoveShellState(assigned.Frame.RunbookSteps) }),
        _ => record,
    };

    private static ImmutableArray<PlannedStep> RemoveShellState(ImmutableArray<PlannedStep> steps) => steps.IsDefault ? steps
        : [.. steps.Select(s => s.Terminal is { State.IsDefault: false } terminal ? s with { Terminal = terminal with { State = default } } : s)];

    /// <summary>Writes the batch offset and the checksum into an encoded line.</summary>
    internal static void WriteLineHeader(Span<byte> line, long batchStart)
    {
        batchStart.TryFormat(line[BatchFieldOffset..], out _, "x12", CultureInfo.InvariantCulture);
        ComputeChecksum(line[BatchFieldOffset..^1]).TryFormat(line, out _, "x8", CultureInfo.InvariantCulture);
    }

    /// <summary>Decodes a line. Returns null if the line is incomplete or its checksum does not match.</summary>
    internal static (JournalRecord Record, long BatchStart)? Decode(ReadOnlySpan<byte> line)
    {
        if (line.Length <= JsonOffset)
            return null;
        Span<byte> expected = stackalloc byte[ChecksumDigits];
        ComputeChecksum(line[BatchFieldOffset..]).TryFormat(expected, out _, "x8", CultureInfo.InvariantCulture);
        if (!line[..ChecksumDigits].SequenceEqual(expected))
            return null;
        var batchStart = long.Parse(line.Slice(BatchFieldOffset, BatchDigits), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var record = DeserializeRecord(line[JsonOffset..]);
        return record is null
            ? throw new StepJournalException($"a journal line does not contain a record: {Encoding.UTF8.GetString(line[..JsonOffset])}")
            : (record, batchStart);
    }

    private static JournalRecord? DeserializeRecord(ReadOnlySpan<byte> json)
    {
        try
        {
            var record = JsonSerializer.Deserialize(json, StoredRecordTypeInfo);
            return record is PlanRecord plan ? plan with { Steps = [.. plan.Steps.Select(new PlanInterner().InternStep)] } : record;
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            throw new StepJournalException($"a journal line has a record type that this version does not support: {error.Message}", error);
        }
    }

    private static uint ComputeChecksum(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes))
            sum = BitOperations.Crc32C(sum, word);
        foreach (var rest in bytes[(bytes.Length & ~7)..])
            sum = BitOperations.Crc32C(sum, rest);
        return ~sum;
    }
}
