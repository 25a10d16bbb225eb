namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>The result of matching arguments against a program's read-only syntax.</summary>
internal enum ReadOnlyMatchResult
{
    /// <summary>The arguments match the read-only syntax.</summary>
    ReadOnly,

    /// <summary>An option is not in the allowed list.</summary>
    UnknownOption,

    /// <summary>The operands do not match, such as when one names an output file.</summary>
    OperandMismatch,

    /// <summary>Embedded code or an option value is not read-only.</summary>
    UnsafeCode,
}

/// <summary>Describes the read-only ways to invoke a program. Any invocation that is not described here is treated as mutating.</summary>
/// <param name="Options">
/// The allowed options, separated by spaces. A run of letters lists short switches. Letters after <c>=</c> take a value, and letters after
/// <c>~</c> take a value only in the same word. <c>--name</c> is a long switch, <c>--name=</c> takes a value, and <c>--name?</c> takes an
/// optional value in the same word. A lone <c>*</c> means that all of the program's options are read-only.
/// </param>
/// <param name="Operands">
/// Comma-separated operand patterns, or null to allow any operands. A pattern consists of literal words, <c>*</c> for any one operand,
/// <c>+*</c> for one that starts with a plus sign, and <c>...</c> for any number.
/// </param>
/// <param name="Requires">Space-separated option names, of which at least one must be present.</param>
/// <param name="ExtraCheck">An additional check for embedded code and anything else that the patterns cannot express.</param>
/// <param name="EndsAtOperand">Whether option parsing stops at the first operand.</param>
internal sealed record ReadOnlyCommandSyntax(string Options, string? Operands = null, string Requires = "",
    Func<ParsedCommandArguments, bool>? ExtraCheck = null, bool EndsAtOperand = false)
{
    private readonly string[] _optionSpecs = Options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly string[][]? _operandPatterns = Operands?.Split(',').Select(o => o.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToArray();
    private readonly string[] _requiredOptions = Requires.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public bool AllowsAnyOption => Options == "*";

    /// <summary>Parses the arguments and returns whether they are read-only or which part does not match.</summary>
    public ReadOnlyMatchResult MatchArguments(IReadOnlyList<ShellWord> arguments, out ParsedCommandArguments parsed)
    {
        parsed = new ParsedCommandArguments { All = arguments };
        if (AllowsAnyOption)
            return ReadOnlyMatchResult.ReadOnly;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (EndsAtOperand && parsed.Operands.Count > 0)
            {
                parsed.OptionsEnd = 1;
                parsed.Operands.Add(word);
                continue;
            }

            // A word that is subject to word splitting could expand to any option.
            parsed.LastExaminedWord = word;
            if (word.Splits || (word.Dynamic && word.Text.StartsWith('-')))
                return ReadOnlyMatchResult.UnknownOption;
            if (word.Text == "--")
            {
                (parsed.OptionsEnd, parsed.HasEndMarker) = (parsed.Operands.Count, true);
                parsed.Operands.AddRange(arguments.Skip(i + 1));
                break;
            }

            if (word.Text.Length < 2 || word.Text[0] != '-')
                parsed.Operands.Add(word);
            else if (!TryReadOption(arguments, ref i, parsed))
                return ReadOnlyMatchResult.UnknownOption;
        }

        var result = parsed;
        if (_requiredOptions.Length > 0 && !_requiredOptions.Any(r => result.Options.Exists(g => g.Name == r)))
            return ReadOnlyMatchResult.OperandMismatch;
        if (_operandPatterns is not null && !Array.Exists(_operandPatterns, o => MatchesOperandPattern(o, result.Operands)))
            return ReadOnlyMatchResult.OperandMismatch;
        return ExtraCheck is null || ExtraCheck(parsed) ? ReadOnlyMatchResult.ReadOnly : ReadOnlyMatchResult.UnsafeCode;
    }

    private bool TryReadOption(IReadOnlyList<ShellWord> arguments, ref int index, ParsedCommandArguments parsed)
    {
        var word = arguments[index];
        var equalsIndex = word.Text.IndexOf('=', StringComparison.Ordinal);
        var name = equalsIndex < 0 ? word.Text : word.Text[..equalsIndex];
        if (_optionSpecs.Contains(name + "?"))
            return TryAddOption(parsed, name, equalsIndex < 0 ? default : word with { Text = word.Text[(equalsIndex + 1)..] });
        if (_optionSpecs.Contains(name))
            return TryAddOption(parsed, name, default) && equalsIndex < 0;
        if (_optionSpecs.Contains(name + "="))
            return TryReadOptionValue(parsed, name, equalsIndex < 0 ? null : word with { Text = word.Text[(equalsIndex + 1)..] }, ref index);
        if (word.Text[1] == '-')
            return false;
        for (var i = 1; i < word.Text.Length; i++)
        {
            var letter = word.Text[i];
            var rest = i + 1 < word.Text.Length ? word with { Text = word.Text[(i + 1)..] } : default(ShellWord?);
            if (HasShortOption('=', letter))
                return TryReadOptionValue(parsed, letter.ToString(), rest, ref index);
            if (HasShortOption('~', letter))
                return TryAddOption(parsed, letter.ToString(), rest ?? default);
            if (!Array.Exists(_optionSpecs, w => w[0] is not ('=' or '-' or '~') && w.Contains(letter, StringComparison.Ordinal)))
                return false;
            TryAddOption(parsed, letter.ToString(), default);
        }

        return true;
    }

    private bool HasShortOption(char marker, char letter) => Array.Exists(_optionSpecs, w => w[0] == marker && w.AsSpan(1).Contains(letter));

    /// <summary>Reads an option's value from the same word, or else from the next one.</summary>
    private static bool TryReadOptionValue(ParsedCommandArguments parsed, string name, ShellWord? attached, ref int index)
    {
        var value = attached ?? (++index < parsed.All.Count ? parsed.All[index] : new ShellWord(""));
        if (attached is null)
            parsed.SeparateValues.Add(value);
        else if (!name.StartsWith("--", StringComparison.Ordinal))
            parsed.AttachedValues.Add(value);
        return TryAddOption(parsed, name, value);
    }

    private static bool TryAddOption(ParsedCommandArguments parsed, string name, ShellWord value)
    {
        parsed.Options.Add((name, value));
        return !value.Splits;
    }

    private static bool MatchesOperandPattern(string[] pattern, List<ShellWord> operands)
    {
        for (var i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] == "...")
                return true;
            if (i >= operands.Count)
                return false;
            var isMatch = pattern[i] switch
            {
                "*" => true,
                "+*" => operands[i].Text.StartsWith('+'),
                _ => !operands[i].Dynamic && operands[i].Text.Equals(pattern[i], StringComparison.OrdinalIgnoreCase),
            };
            if (!isMatch)
                return false;
        }

        return operands.Count == pattern.Length;
    }
}

/// <summary>A command's arguments, separated into options and operands.</summary>
internal sealed class ParsedCommandArguments
{
    /// <summary>All arguments, in their original order.</summary>
    public required IReadOnlyList<ShellWord> All { get; init; }

    /// <summary>Option values that were passed as a separate word.</summary>
    public List<ShellWord> SeparateValues { get; } = [];

    /// <summary>Values attached to a short option that could also take its value from the next word.</summary>
    public List<ShellWord> AttachedValues { get; } = [];

    /// <summary>The index of the first operand after the program stops parsing options.</summary>
    public int OptionsEnd { get; set; } = int.MaxValue;

    /// <summary>Whether <c>--</c> ends the options.</summary>
    public bool HasEndMarker { get; set; }

    /// <summary>The options with their values. Short options are stored without the dash.</summary>
    public List<(string Name, ShellWord Value)> Options { get; } = [];

    public List<ShellWord> Operands { get; } = [];

    /// <summary>The hosts that the command connects to, in the format of a step's <c>network</c> field.</summary>
    public List<string> Hosts { get; } = [];

    /// <summary>The last word examined. If matching failed on an option, this is that option.</summary>
    public ShellWord LastExaminedWord { get; set; }

    public IEnumerable<ShellWord> GetOptionValues(params string[] names) => Options.Where(o => names.Contains(o.Name)).Select(o => o.Value);
}
