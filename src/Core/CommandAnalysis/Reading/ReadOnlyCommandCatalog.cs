namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Answers whether a command is read-only as written, which is what an allow list entry with <c>reads: true</c> permits.
/// <see cref="Proof.ReadOnlyCommandVerifier"/> decides whether a step may run without approval.
/// </summary>
internal static class ReadOnlyCommandCatalog
{
    /// <summary>A checking mode does not count, because it says nothing about the program's other arguments.</summary>
    public static bool ContainsProgram(string program) => ReadOnlyProgramTable.Current.GetRules(program).Any(rule => !rule.IsChecker);

    /// <summary>Returns whether the command uses its program's checking mode, as <c>apt-get -s</c> does.</summary>
    public static bool IsCheck(AnalyzedCommand command) => ReadOnlyProgramTable.Current.GetRules(command.Program)
        .Any(rule => rule.IsChecker && rule.MatchArguments(command.Arguments, out _) == ReadOnlyMatchResult.ReadOnly);

    /// <summary>Returns whether a command is read-only according to its arguments as written.</summary>
    /// <param name="hosts">The <c>host:port</c> destinations that the command connects to.</param>
    public static bool AppearsReadOnly(string program, IReadOnlyList<ShellWord> arguments, out IReadOnlyList<string> hosts)
    {
        var match = ReadOnlyProgramTable.Current.MatchArguments(program, arguments, out var parsed);
        hosts = parsed?.Hosts ?? [];
        return match == ReadOnlyMatchResult.ReadOnly;
    }

    /// <summary>
    /// Returns the first option that the program's read-only syntax does not allow. Returns null if there is none or the program is not
    /// listed.
    /// </summary>
    public static string? FindUnknownOption(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (!ContainsProgram(program)
            || ReadOnlyProgramTable.Current.MatchArguments(program, arguments, out var parsed) != ReadOnlyMatchResult.UnknownOption
            || parsed!.LastExaminedWord.Text?.Split('=')[0] is not { } option)
            return null;
        return option.Length is > 1 and <= 40 && option[0] == '-' && option.All(c => c is > ' ' and <= '~') ? option : null;
    }

    /// <summary>Matches arguments against a program's read-only syntax. Returns null if the program is not listed.</summary>
    public static ReadOnlyMatchResult? MatchArguments(string program, IReadOnlyList<ShellWord> arguments) =>
        ReadOnlyProgramTable.Current.MatchArguments(program, arguments, out _);
}
