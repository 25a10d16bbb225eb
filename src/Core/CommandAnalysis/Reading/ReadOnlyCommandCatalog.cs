using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading.Rows;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Lists programs and their read-only invocations, which is what an allow list entry with <c>reads: true</c> permits. Unlisted programs and
/// options are not considered read-only. The entries evaluate a command as written. <see cref="Proof.ReadOnlyCommandVerifier"/> decides whether a
/// step may run without approval.
/// </summary>
internal static class ReadOnlyCommandCatalog
{
    private static readonly FrozenDictionary<string, ReadOnlyCommandSyntax> Table = FileCommandSyntaxTable.All
        .Concat(SystemCommandSyntaxTable.All)
        .Concat(NetworkCommandSyntaxTable.All)
        .Concat(ClientCommandSyntaxTable.All)
        .SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Command)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    public static bool ContainsProgram(string program) => Table.ContainsKey(program);

    /// <summary>Returns a program's read-only syntax. The program must be in the catalog.</summary>
    public static ReadOnlyCommandSyntax GetSyntax(string program) => Table[program];

    /// <summary>Returns whether a command is read-only according to its arguments as written.</summary>
    /// <param name="hosts">The <c>host:port</c> destinations that the command connects to.</param>
    public static bool AppearsReadOnly(string program, IReadOnlyList<ShellWord> arguments, out IReadOnlyList<string> hosts)
    {
        hosts = [];
        if (!Table.TryGetValue(program, out var command))
            return false;
        var match = command.MatchArguments(arguments, out var parsed);
        hosts = parsed.Hosts;
        return match == ReadOnlyMatchResult.ReadOnly;
    }

    /// <summary>
    /// Returns the first option that the program's read-only syntax does not allow. Returns null if there is none or the program is not
    /// listed.
    /// </summary>
    public static string? FindUnknownOption(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (Table.GetValueOrDefault(program)?.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.UnknownOption
            || parsed!.LastExaminedWord.Text?.Split('=')[0] is not { } option)
            return null;
        return option.Length is > 1 and <= 40 && option[0] == '-' && option.All(c => c is > ' ' and <= '~') ? option : null;
    }

    /// <summary>Matches arguments against a program's read-only syntax. Returns null if the program is not listed.</summary>
    public static ReadOnlyMatchResult? MatchArguments(string program, IReadOnlyList<ShellWord> arguments) =>
        Table.GetValueOrDefault(program)?.MatchArguments(arguments, out _);
}
