namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>The result of matching arguments against a program's read-only syntax.</summary>
internal enum ReadingFit
{
    /// <summary>The arguments match the read-only syntax.</summary>
    Reads,

    /// <summary>An option is not in the allowed list.</summary>
    Option,

    /// <summary>The operands do not match, such as when one names an output file.</summary>
    Operands,

    /// <summary>Embedded code or an option value is not read-only.</summary>
    Code,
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
/// <param name="Code">An additional check for embedded code and anything else that the patterns cannot express.</param>
/// <param name="EndsAtOperand">Whether option parsing stops at the first operand.</param>
/// <param name="Whole">A check of the whole argument list, for programs whose arguments are not options and operands.</param>
internal sealed record ReadingCommand(string Options, string? Operands = null, string Requires = "", Func<ReadingArguments, bool>? Code = null,
    bool EndsAtOperand = false, Func<IReadOnlyList<ShellWord>, bool>? Whole = null)
{
    private const string Every = "*";

    private readonly string[] _words = Options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly string[][]? _operands = Operands?.Split(',').Select(o => o.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToArray();
    private readonly string[] _requires = Requires.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Parses the arguments and returns whether they are read-only or which part does not match.</summary>
    public ReadingFit Fit(IReadOnlyList<ShellWord> arguments, out ReadingArguments read)
    {
        read = new ReadingArguments { All = arguments };
        if (Options == Every)
            return Whole is null || Whole(arguments) ? ReadingFit.Reads : ReadingFit.Option;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (EndsAtOperand && read.Operands.Count > 0)
            {
                read.OptionsEnd = 1;
                read.Operands.Add(word);
                continue;
            }

            // A word that is subject to word splitting could expand to any option.
            read.Stopped = word;
            if (word.Splits || (word.Dynamic && word.Text.StartsWith('-')))
                return ReadingFit.Option;
            if (word.Text == "--")
            {
                (read.OptionsEnd, read.HasEndMarker) = (read.Operands.Count, true);
                read.Operands.AddRange(arguments.Skip(i + 1));
                break;
            }

            if (word.Text.Length < 2 || word.Text[0] != '-')
                read.Operands.Add(word);
            else if (!TakeOption(arguments, ref i, read))
                return ReadingFit.Option;
        }

        var given = read;
        if (_requires.Length > 0 && !_requires.Any(r => given.Options.Exists(g => g.Name == r)))
            return ReadingFit.Operands;
        if (_operands is not null && !Array.Exists(_operands, o => Matches(o, given.Operands)))
            return ReadingFit.Operands;
        return Code is null || Code(read) ? ReadingFit.Reads : ReadingFit.Code;
    }

    private bool TakeOption(IReadOnlyList<ShellWord> arguments, ref int index, ReadingArguments read)
    {
        var word = arguments[index];
        var equals = word.Text.IndexOf('=', StringComparison.Ordinal);
        var name = equals < 0 ? word.Text : word.Text[..equals];
        if (_words.Contains(name + "?"))
            return Take(read, name, equals < 0 ? default : word with { Text = word.Text[(equals + 1)..] });
        if (_words.Contains(name))
            return Take(read, name, default) && equals < 0;
        if (_words.Contains(name + "="))
            return TakeValue(read, name, equals < 0 ? null : word with { Text = word.Text[(equals + 1)..] }, ref index);
        if (word.Text[1] == '-')
            return false;
        for (var i = 1; i < word.Text.Length; i++)
        {
            var letter = word.Text[i];
            var rest = i + 1 < word.Text.Length ? word with { Text = word.Text[(i + 1)..] } : default(ShellWord?);
            if (IsLetter('=', letter))
                return TakeValue(read, letter.ToString(), rest, ref index);
            if (IsLetter('~', letter))
                return Take(read, letter.ToString(), rest ?? default);
            if (!Array.Exists(_words, w => w[0] is not ('=' or '-' or '~') && w.Contains(letter, StringComparison.Ordinal)))
                return false;
            Take(read, letter.ToString(), default);
        }

        return true;
    }

    private bool IsLetter(char kind, char letter) => Array.Exists(_words, w => w[0] == kind && w.AsSpan(1).Contains(letter));

    /// <summary>Reads an option's value from the same word, or else from the next one.</summary>
    private static bool TakeValue(ReadingArguments read, string name, ShellWord? attached, ref int index)
    {
        var value = attached ?? (++index < read.All.Count ? read.All[index] : new ShellWord(""));
        if (attached is null)
            read.SeparateValues.Add(value);
        else if (!name.StartsWith("--", StringComparison.Ordinal))
            read.AttachedValues.Add(value);
        return Take(read, name, value);
    }

    private static bool Take(ReadingArguments read, string name, ShellWord value)
    {
        read.Options.Add((name, value));
        return !value.Splits;
    }

    private static bool Matches(string[] pattern, List<ShellWord> operands)
    {
        for (var i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] == "...")
                return true;
            if (i >= operands.Count)
                return false;
            var fits = pattern[i] switch
            {
                "*" => true,
                "+*" => operands[i].Text.StartsWith('+'),
                _ => !operands[i].Dynamic && operands[i].Text.Equals(pattern[i], StringComparison.OrdinalIgnoreCase),
            };
            if (!fits)
                return false;
        }

        return operands.Count == pattern.Length;
    }
}

/// <summary>A command's arguments, separated into options and operands.</summary>
internal sealed class ReadingArguments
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
    public ShellWord Stopped { get; set; }

    public IEnumerable<ShellWord> Values(params string[] names) => Options.Where(o => names.Contains(o.Name)).Select(o => o.Value);
}
