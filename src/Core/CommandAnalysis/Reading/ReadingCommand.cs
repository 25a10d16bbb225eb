namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>How arguments fit the row of a program.</summary>
internal enum ReadingFit
{
    /// <summary>The program only reads.</summary>
    Reads,

    /// <summary>An option is not named there.</summary>
    Option,

    /// <summary>The words outside options are others, such as a file to write.</summary>
    Operands,

    /// <summary>What it reads as code, or a value of an option, does more.</summary>
    Code,
}

/// <summary>How a program is called when it only reads. What is not named here counts as more.</summary>
/// <param name="Options">
/// Options by blanks: a run of letters is that many switches; behind <c>=</c> stand letters that take a value, behind <c>~</c> those whose value can
/// only stand in the same word. <c>--name</c> is a long switch, <c>--name=</c> one with a value and <c>--name?</c> one that may have a value in the
/// same word. A star alone: each option that the program has only reads.
/// </param>
/// <param name="Operands">
/// What may stand outside options, alternatives by commas: words, <c>*</c> for one of any kind, <c>+*</c> for one that begins with a plus sign,
/// <c>...</c> for any number. Null when anything may.
/// </param>
/// <param name="Requires">Letters or long names, by blanks, of which one must be given.</param>
/// <param name="Code">Judges what the program reads as code, and whatever else words and options do not say.</param>
/// <param name="EndsAtOperand">Behind the first operand there are no options.</param>
/// <param name="Whole">Judges all arguments in place of the rest, where they are no options and operands.</param>
internal sealed record ReadingCommand(string Options, string? Operands = null, string Requires = "", Func<ReadingArguments, bool>? Code = null,
    bool EndsAtOperand = false, Func<IReadOnlyList<ShellWord>, bool>? Whole = null)
{
    private const string Every = "*";

    private readonly string[] _words = Options.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly string[][]? _operands = Operands?.Split(',').Select(o => o.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToArray();
    private readonly string[] _requires = Requires.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether these arguments only read, or else where they say more.</summary>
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

            // A word that may become several could bring any option.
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

    /// <summary>Takes an option's value from the same word, or else from the next one.</summary>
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

/// <summary>Arguments of a command taken apart.</summary>
internal sealed class ReadingArguments
{
    /// <summary>All arguments in their order.</summary>
    public required IReadOnlyList<ShellWord> All { get; init; }

    /// <summary>Option values that are a word of their own.</summary>
    public List<ShellWord> SeparateValues { get; } = [];

    /// <summary>Values in the same word as a short option that could also take the next word.</summary>
    public List<ShellWord> AttachedValues { get; } = [];

    /// <summary>The index of the first operand that stands where the program takes no more options.</summary>
    public int OptionsEnd { get; set; } = int.MaxValue;

    /// <summary>Whether <c>--</c> ends the options.</summary>
    public bool HasEndMarker { get; set; }

    /// <summary>Options by name, letters without their dash.</summary>
    public List<(string Name, ShellWord Value)> Options { get; } = [];

    /// <summary>The other words.</summary>
    public List<ShellWord> Operands { get; } = [];

    /// <summary>Hosts that it talks to, as a step lists them under <c>network</c>.</summary>
    public List<string> Hosts { get; } = [];

    /// <summary>The last word that was looked at: the option that the row does not name, where there is one.</summary>
    public ShellWord Stopped { get; set; }

    public IEnumerable<ShellWord> Values(params string[] names) => Options.Where(o => names.Contains(o.Name)).Select(o => o.Value);
}
