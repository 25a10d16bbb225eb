namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>Replays the journal at startup, and distinguishes a torn final write from corruption.</summary>
internal static class JournalReader
{
    /// <summary>Applies every complete line to the state.</summary>
    /// <returns>The offset at which the last complete line ends. A final batch torn by a crash was never acknowledged and is ignored.</returns>
    /// <exception cref="StepJournalException">A committed line is corrupt, which means that the file was modified externally.</exception>
    internal static long ReplayLines(ReadOnlySpan<byte> content, JournalState state)
    {
        var validLength = 0;
        var lineNumber = 1;
        while (GetNextLineLength(content[validLength..]) is { } length)
        {
            if (JournalLineCodec.Decode(content.Slice(validLength, length)) is not { } line)
            {
                ThrowIfCorrupted(content[(validLength + length + 1)..], validLength, lineNumber);
                return validLength;
            }

            state.ApplyRecord(line.Record);
            validLength += length + 1;
            lineNumber++;
        }

        return validLength;
    }

    private static int? GetNextLineLength(ReadOnlySpan<byte> content) => content.IndexOf((byte)'\n') is var length and >= 0 ? length : null;

    private static void ThrowIfCorrupted(ReadOnlySpan<byte> remaining, long damagedAt, int lineNumber)
    {
        while (GetNextLineLength(remaining) is { } length)
        {
            // A batch is written only after the previous one is durable, so a later valid batch proves that the damaged line was committed.
            if (JournalLineCodec.Decode(remaining[..length]) is { } line && line.BatchStart > damagedAt)
                throw new StepJournalException(
                    $"line {lineNumber} of the journal is damaged. To start without the journal, move or rename the file. You will lose the record of "
                        + "which steps have started"
                );
            remaining = remaining[(length + 1)..];
        }
    }
}
