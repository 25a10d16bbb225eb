namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Computes every form that the words of a script can expand to. A variable may hold any value that the script assigns to it anywhere, or
/// an arbitrary value if it is read before being assigned. For a partly unknown result, <see cref="ShellWord.Text"/> is the known prefix.
/// </summary>
internal sealed class ShellWordExpander(StrictShellParseResult script, DeclaredCredentials credentials)
{
    /// <summary>The <see cref="ShellWord.Dependencies"/> value that marks the unknown part of a word as a declared credential.</summary>
    public const string CredentialMarker = "credential";

    private const string NumberMarker = "number";

    // A placeholder for a number or a name inside a value, so that the value can be joined and split like constant text. No script can contain it.
    private const string PlainName = "\0";

    // The start given to a word that begins with a number or a name. It tells rules that the word is neither an option nor a path.
    private const string PlainNameStart = "0";
    private const int MaxVariants = 256;
    private const int MaxDepth = 16;
    private const int MaxLength = 64 * 1024;
    private const int MaxWork = 2_000_000;

    private static readonly ShellWord Unknown = new("", Dynamic: true);
    private static readonly ShellWord AnyWords = new("", Dynamic: true, Splits: true);

    private readonly ILookup<string, ShellVariableAssignment> _assignments = script.Assignments.ToLookup(a => a.Name, StringComparer.Ordinal);
    private readonly Dictionary<string, List<ShellWord>> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<UnexpandedCommand, PlainOutput?> _outputs = [];
    private int _depth;
    private long _work;

    /// <summary>Returns every value that the script assigns to a variable.</summary>
    public IReadOnlyList<ShellWord> GetAssignedValues(string name) => GetVariableValues(name).ConvertAll(CompleteWord);

    /// <summary>Returns the text with which each word of a command's standard input starts, or null if the input can be anything.</summary>
    public string? FindInputWordStart(UnexpandedCommand command) =>
        command.IsPlain && ClassifyOutput(command.Producer) is { } output ? CompleteWord(new ShellWord(output.Prefix + PlainName)).Text : null;

    private List<ShellWord> GetVariableValues(string name)
    {
        if (_values.TryGetValue(name, out var cached))
            return cached;
        // Store a placeholder first so that a self-referencing variable resolves to an unknown value.
        _values[name] = [Unknown];
        if (++_depth <= MaxDepth)
        {
            var values = _assignments[name]
                .SelectMany(a => a.IsList ? ExpandFields(a.Value).SelectMany(fields => fields).Select(f => f.Word) : JoinValues(a.Value))
                .Select(value => value.Splits ? Unknown : value).Distinct().Take(MaxVariants + 1).ToList();
            _values[name] = values.Count is 0 or > MaxVariants ? [Unknown] : values;
        }

        _depth--;
        return _values[name];
    }

    /// <summary>Expands a word without field splitting, as in an assignment.</summary>
    public IEnumerable<ShellWord> ExpandValue(UnexpandedWord word) => JoinValues(word).Select(CompleteWord);

    private IEnumerable<ShellWord> JoinValues(UnexpandedWord word) =>
        CombineValues(word)?.Select(parts => parts.Aggregate(new ShellWord(""), ConcatenateWords)) ?? [Unknown];

    /// <summary>Whether the word always expands to an integer or to nothing.</summary>
    public bool IsNumber(UnexpandedWord word) =>
        ExpandValue(word)
            .All(v => v.Dynamic ? v is { Dependencies: NumberMarker, Text: "" } : v.Text[(v.Text.StartsWith('-') ? 1 : 0)..].All(char.IsAsciiDigit));

    /// <summary>Returns the possible argument lists. A file name pattern is expanded as if it matched one, two and three files.</summary>
    public IEnumerable<IReadOnlyList<ShellWord>> ExpandArguments(IEnumerable<UnexpandedWord> words)
    {
        foreach (var variant in ComputeCartesianProduct(words.Select(ExpandArgument)) ?? [[[new ExpandedField(AnyWords)]]])
        {
            var fields = variant.SelectMany(f => f).ToList();
            ConsumeWorkBudget(fields.Sum(f => f.Word.Text.Length + 1L));
            for (var files = 1; files <= (fields.Exists(f => f.IsPattern) ? 3 : 1); files++)
                yield return [.. fields.SelectMany(f => Enumerable.Repeat(CompleteWord(f.Word), f.IsPattern ? files : 1))];
        }
    }

    private List<List<ExpandedField>> ExpandArgument(UnexpandedWord word) =>
        FindOwnHostUrl(word.Pieces) is { } url ? [[new ExpandedField(url)]] : ExpandFields(word);

    /// <summary>
    /// Recognizes <c>http://$(hostname):9100/metrics</c>. The name can only be the machine's own, so <c>localhost</c> stands for it in the
    /// known start. Nothing else in the URL may be computed.
    /// </summary>
    private ShellWord? FindOwnHostUrl(IReadOnlyList<ShellWordPiece> pieces)
    {
        var before = pieces.TakeWhile(piece => piece.Kind == ShellWordPieceKind.Literal).ToList();
        var scheme = string.Concat(before.Select(piece => piece.Text));
        if (scheme is not ("http://" or "https://") || pieces.Skip(before.Count).ToList() is not [var host, .. var after]
            || host is not { Kind: ShellWordPieceKind.Output, Command.Words: [{ Literal: "hostname" }, ..] }
            || ClassifyOutput(host.Command) is not { Layout: PlainOutputLayout.Word }
            || after.Exists(piece => piece.Kind != ShellWordPieceKind.Literal))
            return null;
        var rest = string.Concat(after.Select(piece => piece.Text));
        var start = $"{scheme}localhost{rest}{(rest.Contains('/', StringComparison.Ordinal) ? "" : "/")}";
        return rest is [] or [':' or '/', ..] ? new ShellWord(scheme, Dynamic: true) { KnownStart = start } : null;
    }

    /// <summary>Returns each combination of values for the pieces of a word, or null if there are too many.</summary>
    private List<List<ShellWord>>? CombineValues(UnexpandedWord word)
    {
        var variants = ComputeCartesianProduct(word.Pieces.Select(GetPossibleValues));
        ConsumeWorkBudget(variants?.Sum(parts => parts.Sum(part => part.Text.Length + 1L)) ?? (long)MaxVariants * word.Pieces.Count);
        return variants;
    }

    private void ConsumeWorkBudget(long work)
    {
        if ((_work += work) > MaxWork)
            throw new UnsupportedShellException("too many combinations of values");
    }

    private IReadOnlyList<ShellWord> GetPossibleValues(ShellWordPiece piece) => piece.Kind switch
    {
        ShellWordPieceKind.Literal => [new ShellWord(piece.Text)],
        ShellWordPieceKind.Variable when piece.IsAssigned => GetVariableValues(piece.Text),
        ShellWordPieceKind.Variable when !_assignments.Contains(piece.Text)
            && credentials.PathVariables.FirstOrDefault(path => path.Name == piece.Text) is { } path => [new ShellWord(path.Value)],
        ShellWordPieceKind.Variable when credentials.Variables.Contains(piece.Text) && !_assignments.Contains(piece.Text) =>
            [Unknown with { Dependencies = CredentialMarker }],
        ShellWordPieceKind.Variable when !_assignments.Contains(piece.Text) => GetLoginValues(piece.Text),
        ShellWordPieceKind.Output when ClassifyOutput(piece.Command) is { } output => ListOutputs(output),
        ShellWordPieceKind.FileContent when credentials.Files.Contains(piece.Text) => [Unknown with { Dependencies = CredentialMarker }],
        ShellWordPieceKind.Number => [Unknown with { Dependencies = NumberMarker }],
        ShellWordPieceKind.Unknown => [Unknown with { Text = piece.Text }],
        _ => [Unknown],
    };

    /// <summary>Returns the values of a variable that the script never assigns. The login or the shell sets a few to known kinds of value.</summary>
    private static ShellWord[] GetLoginValues(string name) => name switch
    {
        "USER" or "LOGNAME" or "HOSTNAME" => [new(""), new(PlainName)],
        "HOME" => [new(""), new("/" + PlainName)],
        "PWD" => [Unknown with { Text = "/" }],
        _ => [Unknown],
    };

    private PlainOutput? ClassifyOutput(UnexpandedCommand? command)
    {
        if (command is not { IsPlain: true, Words: [{ Literal: { } program }, ..] })
            return null;
        // The placeholder ends the recursion if the command's arguments depend on its own output.
        if (!_outputs.TryAdd(command, null))
            return _outputs[command];
        if (++_depth <= MaxDepth)
        {
            var outputs = ExpandArguments(command.Words.Skip(1))
                .Select(arguments => PlainOutputClassifier.Classify(program, arguments, () => ClassifyOutput(command.Producer)));
            _outputs[command] = outputs.Distinct().Take(2).ToList() is [var only] ? only : null;
        }

        _depth--;
        return _outputs[command];
    }

    /// <summary>Lists the output with no word, with one and, if it can have several, with two and three.</summary>
    private static ShellWord[] ListOutputs(PlainOutput output) =>
    [
        .. Enumerable.Range(0, output.Layout == PlainOutputLayout.Word ? 2 : 4)
            .Select(count => new ShellWord(string.Join('\n', Enumerable.Repeat(output.Prefix + PlainName, count)))),
    ];

    /// <summary>Makes a word dynamic from its first number or name.</summary>
    private static ShellWord CompleteWord(ShellWord word)
    {
        if (word.Text.IndexOf(PlainName, StringComparison.Ordinal) is var index and >= 0)
            word = new ShellWord(index == 0 ? PlainNameStart : word.Text[..index], Dynamic: true);
        return word.Dynamic ? word with { KnownStart = word.KnownStart ?? word.Text } : word;
    }

    private static ShellWord ConcatenateWords(ShellWord word, ShellWord part) =>
        // Limit the length, because values that are computed from each other can grow exponentially.
        !word.Dynamic && word.Text.Length + part.Text.Length > MaxLength ? word with { Dynamic = true }
        : !word.Dynamic ? part with { Text = word.Text + part.Text }
        : part is { Dynamic: false, Text: "" } ? word
        : word with { Dependencies = null };

    private List<List<ExpandedField>> ExpandFields(UnexpandedWord word) =>
        CombineValues(word)?.ConvertAll(values => SplitFields(word.Pieces, values)) ?? [[new ExpandedField(AnyWords)]];

    private static List<ExpandedField> SplitFields(IReadOnlyList<ShellWordPiece> pieces, List<ShellWord> values)
    {
        var fields = new List<ExpandedField>();
        ExpandedField? current = null;
        foreach (var (piece, value) in pieces.Zip(values))
        {
            if (piece.IsQuoted || piece.Kind == ShellWordPieceKind.Pattern || value is { Dependencies: NumberMarker, Text: "" })
            {
                AppendToField(value, piece.Kind == ShellWordPieceKind.Pattern);
                continue;
            }

            if (value.Dynamic || value.Text.Contains('\\', StringComparison.Ordinal))
                return [new ExpandedField(AnyWords)];
            foreach (var (index, part) in value.Text.Split(' ', '\t', '\n').Index())
            {
                if (index > 0)
                    EndField();
                if (part.AsSpan().IndexOfAny("*?[") is var pattern and >= 0)
                    AppendToField(Unknown with { Text = part[..pattern] }, isPattern: true);
                else if (part.Length > 0)
                    AppendToField(new ShellWord(part), isPattern: false);
            }
        }

        EndField();
        return fields;

        void AppendToField(ShellWord part, bool isPattern) =>
            current = new ExpandedField(ConcatenateWords(current?.Word ?? new ShellWord(""), part), isPattern || current?.IsPattern == true);

        void EndField()
        {
            if (current is not null)
                fields.Add(current);
            current = null;
        }
    }

    /// <summary>Returns the Cartesian product, or null if it has too many elements.</summary>
    private static List<List<T>>? ComputeCartesianProduct<T>(IEnumerable<IReadOnlyList<T>> choices)
    {
        List<List<T>> combinations = [[]];
        foreach (var choice in choices)
        {
            if (combinations.Count * choice.Count > MaxVariants)
                return null;
            if (choice.Count == 1)
                combinations.ForEach(items => items.Add(choice[0]));
            else
                combinations = [.. combinations.SelectMany(items => choice.Select(item => (List<T>)[.. items, item]))];
        }

        return combinations;
    }

    private sealed record ExpandedField(ShellWord Word, bool IsPattern = false);
}
