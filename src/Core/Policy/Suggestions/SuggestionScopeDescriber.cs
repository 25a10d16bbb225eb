using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Suggestions;

/// <summary>Describes what suggested entries allow beyond the commands for which they were suggested.</summary>
internal static class SuggestionScopeDescriber
{
    public static IEnumerable<string> ListOtherUses(
        IReadOnlyList<AllowListEntry> entries, IEnumerable<(string Program, string Pattern)> reads, EnvironmentProfile profile) =>
    [
        .. entries.SelectMany(DescribeEntry),
        .. entries.Select(entry => entry.Programs[0]).Where(program => program.Contains('/', StringComparison.Ordinal))
            .Distinct(StringComparer.Ordinal)
            .Select(path => $"Whatever file is at {path}{(path[0] == '/' ? "" : ", in any working directory")}. Cavra does not check its content."),
        .. entries.SelectMany(ListInterpreterCalls).Select(call => $"`{call}` with any program on standard input."),
        .. reads.Where(read => read.Pattern.Split(' ').Contains(DeclaredTool.AnyOperand))
            .Select(read => $"`{read.Program} {read.Pattern}` with any operand in place of each *, as a read-only command."),
        $"The same commands in every runbook and ad hoc command in {EnvironmentProfileCatalog.GetRules(profile).Name}, on any host and with any input or environment."
            + (entries.Any(entry => entry is { Accounts.IsEmpty: true, StepShell: false }) ? " Entries without `accounts` also apply with sudo." : ""),
    ];

    /// <summary>Describes the entries in which a whole argument is open, and which may therefore allow a different operation.</summary>
    public static IEnumerable<string> ListOpenEntries(IReadOnlyList<AllowListEntry> entries) =>
        entries.Where(entry => entry is { StepShell: false, IsReadOnly: false })
            .SelectMany(entry => entry.Arguments.Where(patterns => patterns.Any(IsOpen)).Select(patterns =>
                $"Cavra cannot tell what every argument of `{Format(entry, patterns)}` contains, so the entry allows more than the runbook needs. "
                + "Write the value in the command or pass it as an input, or accept the wider entry."))
            .Concat(entries.SelectMany(ListInterpreterCalls).Select(call =>
                $"`{call}` reads its program from standard input, so the entry allows any program. Run a script file instead, or accept that."));

    /// <summary>Returns the calls in which an interpreter has no script argument. An entry cannot restrict their input.</summary>
    private static IEnumerable<string> ListInterpreterCalls(AllowListEntry entry) =>
        entry.Programs[0].Split('/')[^1].TrimEnd(".0123456789".ToCharArray()) is "python" or "perl" or "ruby" or "node" or "php" or "lua" or "tclsh" or "pwsh"
            ? entry.Arguments.Where(patterns => patterns.TakeWhile(p => p != "-").All(p => p is ['-', not ('v' or 'V')]))
                .Select(patterns => Format(entry, patterns))
            : [];

    private static bool IsOpen(string pattern) =>
        pattern == ArgumentPatternMatcher.AnyText || pattern.EndsWith(ArgumentPatternMatcher.AnyExpansion, StringComparison.Ordinal);

    private static IEnumerable<string> DescribeEntry(AllowListEntry entry) =>
        entry.StepShell ? ["Any script whose commands are all allowed."]
        : entry.Arguments.Where(patterns => patterns.Any(pattern => ArgumentPatternMatcher.GetPrefix(pattern) is not null))
            .Select(patterns => DescribeWildcards(entry, patterns));

    private static string DescribeWildcards(AllowListEntry entry, ImmutableArray<string> patterns)
    {
        var text = $"`{Format(entry, patterns)}` with any value in place of each wildcard";
        if (entry.IsReadOnly)
            return text + ", if the command is read-only.";
        if (!patterns.Any(IsOpen))
            return text + ".";
        var splits = patterns.Any(pattern => pattern.EndsWith(ArgumentPatternMatcher.AnyExpansion, StringComparison.Ordinal));
        var canReadSecrets = entry.Programs[0] is "kubectl" or "oc" or "helm";
        return text + ". A value that is computed at run time can also be "
            + (splits ? "several arguments, including any options, because it is not quoted." : "an option.")
            + (canReadSecrets ? " That may be enough to read Secrets." : "");
    }

    private static string Format(AllowListEntry entry, ImmutableArray<string> patterns) => string.Join(' ', patterns.Select(pattern =>
        ArgumentPatternMatcher.GetPrefix(pattern) is null ? ShellQuoting.Quote(pattern) : pattern).Prepend(entry.Programs[0]));
}
