namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>Replays the journal at startup, and distinguishes a torn final write from corruption.</summary>
internal static class JournalReader
{
    /// <summary>Applies every complete line to the state.</summary>
    /// <returns>The offset at which the last complete line ends. A final batch torn by a crash was never acknowledged and is ignored.</returns>
    /// <exception cref="JournalException">A committed line is corrupt, which means that the file was modified externally.</exception>
    internal static long Read(ReadOnlySpan<byte> content, JournalState state)
    {
        var whole = 0;
        var number = 1;
        while (NextLine(content[whole..]) is { } length)
        {
            if (JournalLine.Decode(content.Slice(whole, length)) is not { } line)
            {
                RefuseDamage(content[(whole + length + 1)..], whole, number);
                return whole;
            }

            state.Apply(line.Record);
            whole += length + 1;
            number++;
        }

        return whole;
    }

    private static int? NextLine(ReadOnlySpan<byte> content) => content.IndexOf((byte)'\n') is var length and >= 0 ? length : null;

    private static void RefuseDamage(ReadOnlySpan<byte> rest, long damagedAt, int number)
    {
        while (NextLine(rest) is { } length)
        {
            // A batch is written only after the previous one is durable, so a later valid batch proves that the damaged line was committed.
            if (JournalLine.Decode(rest[..length]) is { } line && line.BatchStart > damagedAt)
                throw new JournalException(
                    $"line {number} of the journal is damaged. To start without the journal, move the file away (its record of started steps will be "
                        + "lost)"
                );
            rest = rest[(length + 1)..];
        }
    }
}
