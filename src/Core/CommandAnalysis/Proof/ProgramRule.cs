using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Describes the invocations of one program or subcommand that are proven read-only.</summary>
/// <param name="Syntax">The allowed options and operands.</param>
/// <param name="UsesGetopt">
/// Whether the program parses options like getopt and <paramref name="Syntax"/> states exactly which options take a value. Only then can a
/// value be arbitrary text, and only then does <c>--</c> end the options.
/// </param>
internal sealed record ProgramRule(ReadingCommand Syntax, bool UsesGetopt)
{
    /// <summary>
    /// The rules for the arguments after each subcommand. <see cref="Syntax"/> then lists the options allowed before the subcommand.
    /// </summary>
    public IReadOnlyDictionary<string, ProgramRule> Subcommands { get; init; } = ImmutableDictionary<string, ProgramRule>.Empty;

    /// <summary>Whether the program sends its standard input to a server.</summary>
    public bool SendsInput { get; init; }

    /// <summary>Whether the program's operands form another command.</summary>
    public bool IsWrapper { get; init; }

    /// <summary>Creates a rule for a getopt-style program. The parameters are those of <see cref="ReadingCommand"/>.</summary>
    public static ProgramRule Getopt(string options, string? operands = null, Func<ReadingArguments, bool>? code = null) =>
        new(new ReadingCommand(options, operands, Code: code), UsesGetopt: true);

    /// <summary>Creates a rule for a program with its own option parser.</summary>
    public static ProgramRule Custom(string options, string? operands = null, Func<ReadingArguments, bool>? code = null) =>
        new(new ReadingCommand(options, operands, Code: code), UsesGetopt: false);

    public static bool MayBeOption(ShellWord word) => word.Dynamic ? word.Text is "" or ['-', ..] : word.Text is ['-', _, ..];

    /// <summary>Returns a copy of this rule with subcommands. Each entry lists space-separated subcommand names.</summary>
    public ProgramRule With(params (string Names, ProgramRule Rule)[] subcommands) => StopAtOperand() with
    {
        Subcommands = subcommands.SelectMany(s => s.Names.Split(' ').Select(name => KeyValuePair.Create(name, s.Rule)))
            .ToDictionary(StringComparer.Ordinal),
    };

    /// <summary>Returns this rule for a program that takes no options after its first operand.</summary>
    public ProgramRule StopAtOperand() => this with { Syntax = Syntax with { EndsAtOperand = true } };

    /// <summary>Returns whether the invocation is read-only. For a wrapper, <paramref name="inner"/> receives the wrapped command.</summary>
    public bool Accepts(IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner)
    {
        inner = [];
        if ((SendsInput && hasInput) || Syntax.Fit(arguments, out var read) != ReadingFit.Reads || !HasOnlySafeValues(read))
            return false;
        if (IsWrapper)
            inner = read.Operands;
        if (Subcommands.Count == 0 || read.Operands.Count == 0)
            return true;
        return !read.HasEndMarker && !read.Operands[0].Dynamic && Subcommands.TryGetValue(read.Operands[0].Text, out var rule)
            && rule.Accepts(read.Operands[1..], hasInput, out inner);
    }

    private bool HasOnlySafeValues(ReadingArguments read) =>
        !read.Operands.Take(read.OptionsEnd).Any(MayBeOption)
        && (Syntax.Operands is null || !read.Operands.Exists(o => o.Splits))
        && (!IsWrapper || read.Operands is [] or [{ Splits: false }, ..])
        && (UsesGetopt || (!read.HasEndMarker && !read.SeparateValues.Exists(MayBeOption)
            // A non-getopt parser may read `-Lo` as the options `-L` and `-o`.
            && read.AttachedValues.TrueForAll(value => value.Text.All(char.IsAsciiDigit))));
}
