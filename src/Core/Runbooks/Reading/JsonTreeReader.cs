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
internal ref struct JsonTreeReader
{
    private readonly JsonTreeOptions _options;
    private readonly SourceLineMap? _lines;
    private Utf8JsonReader _reader;
    private int _nodeCount;

    private JsonTreeReader(byte[] bytes, JsonTreeOptions options)
    {
        _options = options;
        _lines = options.OmitPositions ? null : new SourceLineMap(bytes);
        _reader = new Utf8JsonReader(bytes, options.Syntax);
    }

    private readonly SourcePosition Position => _lines?.GetPosition(_reader.TokenStartIndex) ?? default;

    /// <summary>Returns the root node.</summary>
    /// <exception cref="TreeReadException">The document is invalid or exceeds a limit.</exception>
    public static RawNode Parse(string text, JsonTreeOptions options)
    {
        var parser = new JsonTreeReader(Encoding.UTF8.GetBytes(text), options);
        try
        {
            parser._reader.Read();
            var root = parser.ReadValue();
            // Throws if there is content after the root value.
            parser._reader.Read();
            return root;
        }
        catch (JsonException error)
        {
            var position = new SourcePosition((int)(error.LineNumber ?? 0) + 1, (int)(error.BytePositionInLine ?? 0) + 1);
            throw new TreeReadException(TreeReadError.Syntax, position, RemovePositionSuffix(error.Message), error);
        }
        catch (InvalidOperationException error)
        {
            throw new TreeReadException(TreeReadError.UnpairedSurrogate, parser.Position, cause: error);
        }
    }

    private RawNode ReadValue()
    {
        var position = Position;
        if (++_nodeCount > _options.MaxNodes)
            throw new TreeReadException(TreeReadError.TooManyNodes, position);
        return _reader.TokenType switch
        {
            JsonTokenType.StartObject => ReadMap(position),
            JsonTokenType.StartArray => ReadList(position),
            JsonTokenType.String => new RawScalar(position, ScalarKind.Text, _reader.GetString()!),
            JsonTokenType.Number => ReadLiteral(position, _reader.TryGetInt64(out _) ? ScalarKind.Integer : ScalarKind.Number),
            JsonTokenType.True or JsonTokenType.False => ReadLiteral(position, ScalarKind.Boolean),
            _ => new RawScalar(position, ScalarKind.Null, "") { IsPlain = true },
        };
    }

    private readonly RawScalar ReadLiteral(SourcePosition position, ScalarKind kind) =>
        new(position, kind, Encoding.ASCII.GetString(_reader.ValueSpan)) { IsPlain = true };

    private RawList ReadList(SourcePosition position)
    {
        var items = new List<RawNode>();
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
            items.Add(ReadValue());
        return new RawList(position, items);
    }

    private RawMap ReadMap(SourcePosition position)
    {
        var fields = new List<RawField>();
        var seenKeys = new HashSet<string>(StringComparer.Ordinal);
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndObject)
        {
            var keyPosition = Position;
            var name = _reader.GetString()!;
            _reader.Read();
            var field = new RawField(keyPosition, name, ReadValue());
            if (_options.OnDuplicateKey is not null && !seenKeys.Add(name))
                _options.OnDuplicateKey(field);
            else
                fields.Add(field);
        }

        return new RawMap(position, fields);
    }

    private static string RemovePositionSuffix(string message)
    {
        var end = message.IndexOf(" LineNumber:", StringComparison.Ordinal);
        return end < 0 ? message : message[..end];
    }
}
