namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The limits and rules of a JSON dialect.</summary>
/// <param name="Syntax">The depth limit, and whether comments and trailing commas are allowed.</param>
internal sealed record JsonTreeOptions(JsonReaderOptions Syntax)
{
    public int MaxNodes { get; init; } = int.MaxValue;

    /// <summary>Whether nodes report line 0 instead of their actual position.</summary>
    public bool OmitPositions { get; init; }

    /// <summary>A callback for each field with a duplicate key. The reader drops those fields. If null, the reader keeps all fields.</summary>
    public Action<RawField>? OnDuplicateKey { get; init; }
}

/// <summary>Reads a JSON document into raw nodes.</summary>
internal ref struct JsonTree
{
    private readonly JsonTreeOptions _options;
    private readonly LineIndex? _lines;
    private Utf8JsonReader _reader;
    private int _nodes;

    private JsonTree(byte[] bytes, JsonTreeOptions options)
    {
        _options = options;
        _lines = options.OmitPositions ? null : new LineIndex(bytes);
        _reader = new Utf8JsonReader(bytes, options.Syntax);
    }

    private readonly Mark Position => _lines?.At(_reader.TokenStartIndex) ?? default;

    /// <summary>Returns the root node.</summary>
    /// <exception cref="TreeException">The document is invalid or exceeds a limit.</exception>
    public static RawNode Read(string text, JsonTreeOptions options)
    {
        var tree = new JsonTree(Encoding.UTF8.GetBytes(text), options);
        try
        {
            tree._reader.Read();
            var root = tree.ReadValue();
            // Throws if there is content after the root value.
            tree._reader.Read();
            return root;
        }
        catch (JsonException error)
        {
            var mark = new Mark((int)(error.LineNumber ?? 0) + 1, (int)(error.BytePositionInLine ?? 0) + 1);
            throw new TreeException(TreeError.Syntax, mark, WithoutPosition(error.Message), error);
        }
        catch (InvalidOperationException error)
        {
            throw new TreeException(TreeError.UnpairedSurrogate, tree.Position, cause: error);
        }
    }

    private RawNode ReadValue()
    {
        var mark = Position;
        if (++_nodes > _options.MaxNodes)
            throw new TreeException(TreeError.TooManyNodes, mark);
        return _reader.TokenType switch
        {
            JsonTokenType.StartObject => ReadMap(mark),
            JsonTokenType.StartArray => ReadList(mark),
            JsonTokenType.String => new RawScalar(mark, ScalarKind.Text, _reader.GetString()!),
            JsonTokenType.Number => ReadLiteral(mark, _reader.TryGetInt64(out _) ? ScalarKind.Integer : ScalarKind.Number),
            JsonTokenType.True or JsonTokenType.False => ReadLiteral(mark, ScalarKind.Boolean),
            _ => new RawScalar(mark, ScalarKind.Null, "") { IsPlain = true },
        };
    }

    private readonly RawScalar ReadLiteral(Mark mark, ScalarKind kind) =>
        new(mark, kind, Encoding.ASCII.GetString(_reader.ValueSpan)) { IsPlain = true };

    private RawList ReadList(Mark mark)
    {
        var items = new List<RawNode>();
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
            items.Add(ReadValue());
        return new RawList(mark, items);
    }

    private RawMap ReadMap(Mark mark)
    {
        var fields = new List<RawField>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndObject)
        {
            var at = Position;
            var name = _reader.GetString()!;
            _reader.Read();
            var field = new RawField(at, name, ReadValue());
            if (_options.OnDuplicateKey is not null && !seen.Add(name))
                _options.OnDuplicateKey(field);
            else
                fields.Add(field);
        }

        return new RawMap(mark, fields);
    }

    private static string WithoutPosition(string message)
    {
        var end = message.IndexOf(" LineNumber:", StringComparison.Ordinal);
        return end < 0 ? message : message[..end];
    }
}
