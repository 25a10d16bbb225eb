using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Describes the invocations of one program or subcommand that are proven read-only.</summary>
/// <param name="Syntax">The allowed options and operands.</param>
/// <param name="UsesGetopt">
/// Whether the program parses options like getopt and <paramref name="Syntax"/> states exactly which options take a value. Only then can a
/// value be arbitrary text, and only then does <c>--</c> end the options.
/// </param>
internal sealed record ReadOnlyProgramRule(ReadOnlyCommandSyntax Syntax, bool UsesGetopt)
{
    /// <summary>
    /// The rules for the arguments after each subcommand. <see cref="Syntax"/> then lists the options allowed before the subcommand.
    /// </summary>
    public IReadOnlyDictionary<string, ReadOnlyProgramRule> Subcommands { get; init; } = ImmutableDictionary<string, ReadOnlyProgramRule>.Empty;

    /// <summary>Whether the program sends its standard input to a server.</summary>
    public bool SendsInput { get; init; }

    /// <summary>Whether the program's operands form another command.</summary>
    public bool IsWrapper { get; init; }

    /// <summary>Creates a rule for a getopt-style program. The parameters are those of <see cref="ReadOnlyCommandSyntax"/>.</summary>
    public static ReadOnlyProgramRule ForGetopt(string options, string? operands = null, Func<ParsedCommandArguments, bool>? code = null) =>
        new(new ReadOnlyCommandSyntax(options, operands, ExtraCheck: code), UsesGetopt: true);

    /// <summary>Creates a rule for a program with its own option parser.</summary>
    public static ReadOnlyProgramRule ForCustomParser(string options, string? operands = null, Func<ParsedCommandArguments, bool>? code = null) =>
        new(new ReadOnlyCommandSyntax(options, operands, ExtraCheck: code), UsesGetopt: false);

    public static bool MayBeOption(ShellWord word) => word.Dynamic ? word.Text is "" or ['-', ..] : word.Text is ['-', _, ..];

    /// <summary>Returns a copy of this rule with subcommands. Each entry lists space-separated subcommand names.</summary>
    public ReadOnlyProgramRule WithSubcommands(params (string Names, ReadOnlyProgramRule Rule)[] subcommands) => StopOptionsAtFirstOperand() with
    {
        Subcommands = subcommands.SelectMany(s => s.Names.Split(' ').Select(name => KeyValuePair.Create(name, s.Rule)))
            .ToDictionary(StringComparer.Ordinal),
    };

    /// <summary>Returns this rule for a program that takes no options after its first operand.</summary>
    public ReadOnlyProgramRule StopOptionsAtFirstOperand() => this with { Syntax = Syntax with { EndsAtOperand = true } };

    /// <summary>Returns whether the invocation is read-only. For a wrapper, <paramref name="inner"/> receives the wrapped command.</summary>
    public bool IsReadOnlyCall(IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner)
    {
        inner = [];
        if ((SendsInput && hasInput) || Syntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly
            || !HasOnlySafeValues(parsed))
            return false;
        if (IsWrapper)
            inner = parsed.Operands;
        if (Subcommands.Count == 0 || parsed.Operands.Count == 0)
            return true;
        return !parsed.HasEndMarker && !parsed.Operands[0].Dynamic && Subcommands.TryGetValue(parsed.Operands[0].Text, out var rule)
            && rule.IsReadOnlyCall(parsed.Operands[1..], hasInput, out inner);
    }

    private bool HasOnlySafeValues(ParsedCommandArguments parsed) =>
        !parsed.Operands.Take(parsed.OptionsEnd).Any(MayBeOption)
        && (Syntax.Operands is null || !parsed.Operands.Exists(o => o.Splits))
        && (!IsWrapper || parsed.Operands is [] or [{ Splits: false }, ..])
        && (UsesGetopt || (!parsed.HasEndMarker && !parsed.SeparateValues.Exists(MayBeOption)
            // A non-getopt parser may read `-Lo` as the options `-L` and `-o`.
            && parsed.AttachedValues.TrueForAll(value => value.Text.All(char.IsAsciiDigit))));
}
