using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The traits that an entry of <c>read-only-programs.txt</c> sets with <c>is</c>. That file describes them.</summary>
[Flags]
internal enum ProgramTraits
{
    None = 0,
    Getopt = 1,
    Custom = 2,
    Ordered = 4,
    Unproven = 8,
    Sender = 16,
    Wrapper = 32,
    Joiner = 64,
    Container = 128,
    Exact = 256,
    Launcher = 512,
    Checker = 1024,
}

/// <summary>Describes the read-only invocations of one program or subcommand.</summary>
internal sealed class ReadOnlyProgramRule
{
    public const ProgramTraits StartsCommand = ProgramTraits.Wrapper | ProgramTraits.Joiner | ProgramTraits.Container;

    /// <summary>The options and operands that can be proven, followed by those that also include the unproven options, if there are any.</summary>
    public required ReadOnlyCommandSyntax[] Syntaxes { get; init; }

    /// <summary>For each of <see cref="Syntaxes"/>, the syntax of the arguments before a subcommand.</summary>
    public required ReadOnlyCommandSyntax[] Prefixes { get; init; }

    public required IReadOnlyDictionary<string, ReadOnlyProgramRule> Subcommands { get; init; }

    public required ProgramTraits Traits { get; init; }

    public required Predicate<ParsedCommandArguments>[] Checks { get; init; }

    public required Predicate<ParsedCommandArguments>[] ProofChecks { get; init; }

    public bool IsChecker => HasTrait(ProgramTraits.Checker);

    public bool IsWrapper => HasTrait(ProgramTraits.Wrapper | ProgramTraits.Joiner);

    /// <summary>Whether no option or operand writes, sends data or starts a program.</summary>
    public bool IsAlwaysReadOnly => Syntaxes[0].AllowsAnyOption && Traits == ProgramTraits.None && Checks.Length + ProofChecks.Length == 0;

    public static bool MayBeOption(ShellWord word) => word.Dynamic ? word.Text is "" or ['-', ..] : word.Text is ['-', _, ..];

    /// <summary>Matches the arguments as written. A computed word is assumed to be an ordinary value or operand.</summary>
    public ReadOnlyMatchResult MatchArguments(IReadOnlyList<ShellWord> arguments, out ParsedCommandArguments parsed)
    {
        var result = MatchSyntax(0, arguments, out parsed);
        return result == ReadOnlyMatchResult.ReadOnly || Syntaxes.Length == 1 ? result : MatchSyntax(1, arguments, out parsed);
    }

    /// <summary>Returns whether the invocation is read-only for any computed value. <paramref name="inner"/> receives a wrapped command.</summary>
    public bool IsReadOnlyCall(IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner)
    {
        inner = [];
        if (HasTrait(ProgramTraits.Unproven) || (hasInput && HasTrait(ProgramTraits.Sender)))
            return false;
        if (FindSubcommand(0, arguments, out var prefix) is { } subcommand)
            return HasOnlySafeValues(prefix) && subcommand.IsReadOnlyCall(prefix.Operands[1..], hasInput, out inner);
        if (MatchSyntax(0, arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly || !HasOnlySafeValues(parsed)
            || !Array.TrueForAll(ProofChecks, check => check(parsed)))
            return false;
        inner = HasTrait(ProgramTraits.Wrapper) ? parsed.Operands
            : HasTrait(ProgramTraits.Container) ? parsed.Operands[1..]
            : HasTrait(ProgramTraits.Joiner)
                ? [.. parsed.Operands.SelectMany(o => o.Text.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Select(text => new ShellWord(text))]
            : [];
        return true;
    }

    private bool HasTrait(ProgramTraits traits) => (Traits & traits) != ProgramTraits.None;

    private ReadOnlyMatchResult MatchSyntax(int index, IReadOnlyList<ShellWord> arguments, out ParsedCommandArguments parsed)
    {
        if (FindSubcommand(index, arguments, out parsed) is { } subcommand)
            return subcommand.MatchArguments(parsed.Operands[1..], out parsed);
        // The options of an unknown subcommand are not the reason why it does not match.
        if (parsed.Operands.Count > 0)
            return ReadOnlyMatchResult.OperandMismatch;
        var syntax = Syntaxes[index];
        var result = syntax.MatchArguments(arguments, out parsed);
        if (result != ReadOnlyMatchResult.ReadOnly)
            return result;
        if (syntax.Operands is null ? Subcommands.Count > 0 : parsed.Operands.Exists(operand => operand.Splits))
            return ReadOnlyMatchResult.OperandMismatch;
        foreach (var check in Checks)
        {
            if (!check(parsed))
                return syntax.AllowsAnyOption ? ReadOnlyMatchResult.UnknownOption : ReadOnlyMatchResult.UnsafeCode;
        }

        return ReadOnlyMatchResult.ReadOnly;
    }

    private ReadOnlyProgramRule? FindSubcommand(int index, IReadOnlyList<ShellWord> arguments, out ParsedCommandArguments prefix)
    {
        prefix = new ParsedCommandArguments { All = arguments };
        return Subcommands.Count > 0 && Prefixes[index].MatchArguments(arguments, out prefix) == ReadOnlyMatchResult.ReadOnly
            // After `--`, a subcommand's name can be something else: `git stash -- list` stashes a path.
            && prefix is { HasEndMarker: false, Operands: [{ Dynamic: false } verb, ..] }
            ? Subcommands.GetValueOrDefault(verb.Text)
            : null;
    }

    private bool HasOnlySafeValues(ParsedCommandArguments parsed) =>
        !parsed.Operands.Take(parsed.OptionsEnd).Any(MayBeOption)
        && (!HasTrait(StartsCommand) || parsed.Operands is [] or [{ Splits: false }, ..])
        && (HasTrait(ProgramTraits.Getopt) || (!parsed.HasEndMarker && !parsed.SeparateValues.Exists(MayBeOption)
            // A non-getopt parser may read `-Lo` as the options `-L` and `-o`.
            && parsed.AttachedValues.TrueForAll(value => value.Text.All(char.IsAsciiDigit))));
}
