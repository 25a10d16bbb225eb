using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading.Rows;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Programs that read, and how they are called when they do nothing else. An entry of the allow-list with <c>reads: true</c> lets them do just that.
/// A program without a row does not count as one that reads, and neither does an option that its row does not name.
/// The rows judge a command as it is written. Whether a step may run without approval is up to <see cref="Proof.ReadOnlyProof"/>.
/// </summary>
internal static class ReadingCommands
{
    private static readonly FrozenDictionary<string, ReadingCommand> Table = FileRows.All
        .Concat(MachineRows.All)
        .Concat(NetworkRows.All)
        .Concat(ServiceRows.All)
        .SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Command)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Whether a program has a row.</summary>
    public static bool Knows(string program) => Table.ContainsKey(program);

    /// <summary>Returns the row of a program that has one.</summary>
    public static ReadingCommand GetRow(string program) => Table[program];

    /// <summary>Whether a command only reads, as far as its arguments say.</summary>
    /// <param name="hosts">Hosts that it asks, <c>host:port</c>.</param>
    public static bool OnlyReads(string program, IReadOnlyList<ShellWord> arguments, out IReadOnlyList<string> hosts)
    {
        hosts = [];
        if (!Table.TryGetValue(program, out var command))
            return false;
        var fit = command.Fit(arguments, out var read);
        hosts = read.Hosts;
        return fit == ReadingFit.Reads;
    }

    /// <summary>The option that a program's row does not name; null when all are, and without a row.</summary>
    public static string? Unknown(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (Table.GetValueOrDefault(program)?.Fit(arguments, out var read) != ReadingFit.Option
            || read!.Stopped.Text?.Split('=')[0] is not { } option)
            return null;
        return option.Length is > 1 and <= 40 && option[0] == '-' && option.All(c => c is > ' ' and <= '~') ? option : null;
    }

    /// <summary>How arguments fit a program's row; null without one.</summary>
    public static ReadingFit? Fit(string program, IReadOnlyList<ShellWord> arguments) => Table.GetValueOrDefault(program)?.Fit(arguments, out _);
}
