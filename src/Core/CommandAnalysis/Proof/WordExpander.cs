namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Computes every form that the words of a script can expand to. A variable may hold any value that the script assigns to it anywhere, or
/// an arbitrary value if it is read before being assigned. For a partly unknown result, <see cref="ShellWord.Text"/> is the known prefix.
/// </summary>
internal sealed class WordExpander(StrictScript script, DeclaredCredentials credentials)
{
    /// <summary>The <see cref="ShellWord.Uses"/> value that marks the unknown part of a word as a declared credential.</summary>
    public const string Credential = "credential";

    private const string Number = "number";
    private const int MaxVariants = 256;
    private const int MaxDepth = 16;
    private const int MaxLength = 64 * 1024;
    private const int MaxWork = 2_000_000;

    private static readonly ShellWord Unknown = new("", Dynamic: true);
    private static readonly ShellWord AnyWords = new("", Dynamic: true, Splits: true);

    private readonly ILookup<string, StrictAssignment> _assignments = script.Assignments.ToLookup(a => a.Name, StringComparer.Ordinal);
    private readonly Dictionary<string, List<ShellWord>> _values = new(StringComparer.Ordinal);
    private int _depth;
    private long _work;

    /// <summary>Returns every value that the script assigns to a variable.</summary>
    public IReadOnlyList<ShellWord> GetAssignedValues(string name)
    {
        if (_values.TryGetValue(name, out var known))
            return known;
        // Store a placeholder first so that a self-referencing variable resolves to an unknown value.
        _values[name] = [Unknown];
        if (++_depth <= MaxDepth)
        {
            var values = _assignments[name]
                .SelectMany(a => a.IsList ? ExpandFields(a.Value).SelectMany(fields => fields).Select(f => f.Word) : ExpandValue(a.Value))
                .Select(value => value.Splits ? Unknown : value).Distinct().Take(MaxVariants + 1).ToList();
            _values[name] = values.Count is 0 or > MaxVariants ? [Unknown] : values;
        }

        _depth--;
        return _values[name];
    }

    /// <summary>Expands a word without field splitting, as in an assignment.</summary>
    public IEnumerable<ShellWord> ExpandValue(StrictWord word) =>
        CombineValues(word)?.Select(parts => parts.Aggregate(new ShellWord(""), Append)) ?? [Unknown];

    /// <summary>Whether the word always expands to an integer or to nothing.</summary>
    public bool IsNumber(StrictWord word) =>
        ExpandValue(word).All(v => v.Dynamic ? v is { Uses: Number, Text: "" } : v.Text[(v.Text.StartsWith('-') ? 1 : 0)..].All(char.IsAsciiDigit));

    /// <summary>Returns the possible argument lists. A file name pattern is expanded as if it matched one, two and three files.</summary>
    public IEnumerable<IReadOnlyList<ShellWord>> ExpandArguments(IEnumerable<StrictWord> words)
    {
        foreach (var variant in Combine(words.Select(ExpandFields)) ?? [[[new Field(AnyWords)]]])
        {
            var fields = variant.SelectMany(f => f).ToList();
            Spend(fields.Sum(f => f.Word.Text.Length + 1L));
            for (var files = 1; files <= (fields.Exists(f => f.IsPattern) ? 3 : 1); files++)
                yield return [.. fields.SelectMany(f => Enumerable.Repeat(f.Word, f.IsPattern ? files : 1))];
        }
    }

    /// <summary>Returns each combination of values for the pieces of a word, or null if there are too many.</summary>
    private List<List<ShellWord>>? CombineValues(StrictWord word)
    {
        var variants = Combine(word.Pieces.Select(GetValues));
        Spend(variants?.Sum(parts => parts.Sum(part => part.Text.Length + 1L)) ?? (long)MaxVariants * word.Pieces.Count);
        return variants;
    }

    private void Spend(long work)
    {
        if ((_work += work) > MaxWork)
            throw new UnsupportedShellException("too many combinations of values");
    }

    private IReadOnlyList<ShellWord> GetValues(WordPiece piece) => piece.Kind switch
    {
        PieceKind.Literal => [new ShellWord(piece.Text)],
        PieceKind.Variable when piece.IsAssigned => GetAssignedValues(piece.Text),
        PieceKind.Variable when credentials.Variables.Contains(piece.Text) && !_assignments.Contains(piece.Text) =>
            [Unknown with { Uses = Credential }],
        PieceKind.FileContent when credentials.Files.Contains(piece.Text) => [Unknown with { Uses = Credential }],
        PieceKind.Number => [Unknown with { Uses = Number }],
        PieceKind.Unknown => [Unknown with { Text = piece.Text }],
        _ => [Unknown],
    };

    private static ShellWord Append(ShellWord word, ShellWord part) =>
        // Limit the length, because values that are computed from each other can grow exponentially.
        !word.Dynamic && word.Text.Length + part.Text.Length > MaxLength ? word with { Dynamic = true }
        : !word.Dynamic ? part with { Text = word.Text + part.Text }
        : part is { Dynamic: false, Text: "" } ? word
        : word with { Uses = null };

    private List<List<Field>> ExpandFields(StrictWord word) =>
        CombineValues(word)?.ConvertAll(values => SplitFields(word.Pieces, values)) ?? [[new Field(AnyWords)]];

    private static List<Field> SplitFields(IReadOnlyList<WordPiece> pieces, List<ShellWord> values)
    {
        var fields = new List<Field>();
        Field? current = null;
        foreach (var (piece, value) in pieces.Zip(values))
        {
            if (piece.IsQuoted || piece.Kind == PieceKind.Pattern || value is { Uses: Number, Text: "" })
            {
                Add(value, piece.Kind == PieceKind.Pattern);
                continue;
            }

            if (value.Dynamic || value.Text.Contains('\\', StringComparison.Ordinal))
                return [new Field(AnyWords)];
            foreach (var (index, part) in value.Text.Split(' ', '\t', '\n').Index())
            {
                if (index > 0)
                    EndField();
                if (part.AsSpan().IndexOfAny("*?[") is var pattern and >= 0)
                    Add(Unknown with { Text = part[..pattern] }, isPattern: true);
                else if (part.Length > 0)
                    Add(new ShellWord(part), isPattern: false);
            }
        }

        EndField();
        return fields;

        void Add(ShellWord part, bool isPattern) =>
            current = new Field(Append(current?.Word ?? new ShellWord(""), part), isPattern || current?.IsPattern == true);

        void EndField()
        {
            if (current is not null)
                fields.Add(current);
            current = null;
        }
    }

    /// <summary>Returns the Cartesian product, or null if it has too many elements.</summary>
    private static List<List<T>>? Combine<T>(IEnumerable<IReadOnlyList<T>> choices)
    {
        List<List<T>> all = [[]];
        foreach (var choice in choices)
        {
            if (all.Count * choice.Count > MaxVariants)
                return null;
            if (choice.Count == 1)
                all.ForEach(items => items.Add(choice[0]));
            else
                all = [.. all.SelectMany(items => choice.Select(item => (List<T>)[.. items, item]))];
        }

        return all;
    }

    private sealed record Field(ShellWord Word, bool IsPattern = false);
}
