namespace Cavra.Actors.Importers;

/// <summary>
/// Reads JSON into the shape of the YAML form. It has no aliases, so values need no limit but the file's: an export has hundreds of thousands.
/// What is wrong is said by its line alone: the file may hold secrets.
/// </summary>
internal sealed class SourceJson
{
    private const int MaxDepth = 50;

    private readonly byte[] _bytes;
    private int _at;
    private int _line = 1;

    private SourceJson(string text) => _bytes = Encoding.UTF8.GetBytes(text);

    /// <summary>Whether a text begins as an object of JSON does. In YAML its first name would hardly stand in quotes.</summary>
    internal static bool IsOne(string text) =>
        text.AsSpan().TrimStart() is ['{', .. var rest] && rest.TrimStart() is ['"' or '}', ..];

    /// <exception cref="ImportException">It is broken, or nested too deep.</exception>
    internal static SourceNode Read(string text)
    {
        var json = new SourceJson(text);
        var reader = new Utf8JsonReader(json._bytes, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            reader.Read();
            var root = json.Node(ref reader);
            // Anything behind the object is refused by the reader.
            reader.Read();
            return root;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var line = e is JsonException { LineNumber: { } number } ? (int)number + 1 : json._line;
            throw new ImportException(ImportException.Malformed, line, "the JSON is invalid, truncated or nested too deeply");
        }
    }

    private SourceNode Node(ref Utf8JsonReader reader)
    {
        var line = Line(reader.TokenStartIndex);
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                return Map(ref reader, line);
            case JsonTokenType.StartArray:
                var items = new List<SourceNode>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) items.Add(Node(ref reader));
                return new SourceList(line, items);
            case JsonTokenType.String:
                return new SourceText(line, reader.GetString()!);
            case JsonTokenType.Null:
                return new SourceText(line, "") { IsPlain = true };
            default:
                return new SourceText(line, Encoding.UTF8.GetString(reader.ValueSpan)) { IsPlain = true };
        }
    }

    private SourceMap Map(ref Utf8JsonReader reader, int line)
    {
        var fields = new List<SourceField>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            var (at, name) = (Line(reader.TokenStartIndex), reader.GetString()!);
            reader.Read();
            fields.Add(new SourceField(at, name, Node(ref reader)));
        }

        return new SourceMap(line, fields);
    }

    private int Line(long index)
    {
        _line += _bytes.AsSpan(_at, (int)index - _at).Count((byte)'\n');
        _at = (int)index;
        return _line;
    }
}
