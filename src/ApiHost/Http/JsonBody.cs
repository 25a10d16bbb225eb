using System.Security.Cryptography;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// A request's JSON object, read field by field: every field that was not asked for is an error that names it, every wrong one is said with what
/// would be right, and all of them are said at once. What a reader asks for is also what the OpenAPI document says (<see cref="Shape"/>).
/// </summary>
internal sealed class JsonBody : JsonObjectReader, IDisposable
{
    /// <summary>A body without fields.</summary>
    public static JsonBody Empty => new(JsonDocument.Parse("{}"));

    private readonly JsonDocument _document;
    private readonly HttpContext? _context;

    /// <summary>Takes over a document whose root is an object.</summary>
    /// <param name="context">The request, whose installation has the redaction rules.</param>
    public JsonBody(JsonDocument document, HttpContext? context = null)
        : base(document.RootElement) => (_document, _context) = (document, context);

    /// <summary>The fields that a reader asks for, with their bounds; it reads an empty body for that.</summary>
    public static MapShape Shape(Action<JsonBody> read)
    {
        using var body = Empty;
        body.StartRecording();
        read(body);
        return body.GetRecordedShape();
    }

    /// <summary>Text; null when absent or null.</summary>
    public string? Text(string name, string meaning, int max, bool required = false)
    {
        RecordField(name, () => new TextShape(meaning, max, AllowEmpty: !required), required);
        return Text(name, max, required);
    }

    /// <summary>Text that people write for each other, such as a reason, with its secrets masked; null when absent or null.</summary>
    public string? MaskedText(string name, string meaning, int max, bool required = false) => Mask(Text(name, meaning, max, required), max);

    /// <summary>Masks the secrets in a text of at most <paramref name="max"/> characters.</summary>
    public string? Mask(string? text, int max)
    {
        if (string.IsNullOrEmpty(text)) return text;
        using var redactor = new Redactor(_context?.RequestServices.GetRequiredService<RedactionRules>() ?? RedactionRules.BuiltIn);
        var masked = redactor.Text(text);
        // A mask can be longer than the value that it replaces.
        return masked.Length <= max ? masked : masked[..(char.IsHighSurrogate(masked[max - 1]) ? max - 1 : max)];
    }

    /// <summary>Text that names something: no control characters, no blanks around it.</summary>
    public string? Name(string name, string meaning, int max, bool required = false)
    {
        RecordField(name, () => new TextShape(meaning, max), required);
        var text = Text(name, max, required);
        return text is null || (text.Length > 0 && !text.Any(char.IsControl) && text == text.Trim())
            ? text
            : Fail<string>(name, "must not be empty, contain control characters, or start or end with whitespace");
    }

    /// <summary>One of a few words; null when absent or null.</summary>
    public string? Word(string name, string meaning, params string[] words)
    {
        const int Longest = 16;
        RecordField(name, () => new ChoiceShape(meaning, words));
        var word = Text(name, Longest, required: false);
        return word is null || words.Contains(word) ? word : Fail<string>(name, "must be one of " + string.Join(", ", words));
    }

    /// <summary>A moment in RFC 3339; null when absent or null.</summary>
    public DateTimeOffset? Moment(string name, string meaning)
    {
        const int Longest = 40;
        RecordField(name, () => new MomentShape(meaning));
        return ParseTime(name, Text(name, Longest, required: false));
    }

    /// <summary>A boolean; null when absent or null.</summary>
    public bool? Flag(string name, string meaning, bool required = false)
    {
        RecordField(name, () => new BooleanShape(meaning), required);
        return ReadBoolean(name, required);
    }

    /// <summary>An integer within bounds; null when absent or null.</summary>
    public int? Integer(string name, string meaning, int min, int max, bool required = false) =>
        (int?)Integer(name, new IntegerShape(meaning, min, max), rule: null, required);

    /// <summary>The number of a session.</summary>
    public long? Session(string name) =>
        Integer(name, new IntegerShape("The run ID", 1, long.MaxValue), "must be a positive integer", required: true);

    /// <summary>The field <c>version</c>: the stored version that a change replaces, 0 for none; null when any may be replaced.</summary>
    public long? Version() => Integer(
        "version",
        new IntegerShape("The version to replace, or 0 if none exists yet (default: any version)", 0, long.MaxValue),
        "must be a whole number",
        required: false);

    /// <summary>One of an enum's wire names; null when absent or null.</summary>
    public T? OneOf<T>(string name, string meaning, bool required = false)
        where T : struct, Enum
    {
        RecordField(name, () => Choice<T>(meaning), required);
        return ReadEnum<T>(name, required);
    }

    /// <summary>A list of names; null when absent or null.</summary>
    public List<string>? Names(string name, string meaning, int maxItems, int maxLength, bool required = false)
    {
        RecordField(name, () => new ListShape(meaning, new TextShape("", maxLength), 0, maxItems), required);
        return Names(name, maxItems, maxLength, required);
    }

    /// <summary>A list of an enum's wire names; those that are none are noted with <paramref name="rule"/> and the names that there are.</summary>
    public IEnumerable<T> Several<T>(string name, string meaning, int maxItems, int maxLength, string rule, bool required = false)
        where T : struct, Enum
    {
        RecordField(name, () => new ListShape(meaning, Choice<T>(""), 0, maxItems), required);
        var several = new List<T>();
        foreach (var word in Names(name, maxItems, maxLength, required) ?? [])
        {
            if (WireNames<T>.TryParse(word, out var one)) several.Add(one);
            else Fail(name, $"{rule} must be one of " + WireNames<T>.All);
        }

        return several;
    }

    /// <summary>An object or a list, whose members the caller reads; null when absent or null.</summary>
    public JsonElement? Element(string name, Shape shape, bool required = false)
    {
        RecordField(name, () => shape, required);
        if (!TryRead(name, required, out var value)) return null;
        var isList = shape is ListShape;
        if (value.ValueKind == (isList ? JsonValueKind.Array : JsonValueKind.Object)) return value;
        Fail(name, isList ? "must be a list" : "must be an object");
        return null;
    }

    /// <summary>A list of objects, each read as a body of its own; what is wrong in one is noted under its place.</summary>
    public ImmutableArray<T> Objects<T>(string name, string meaning, Func<JsonBody, T> read, bool required = false)
        where T : class
    {
        var item = IsRecording ? Shape(inner => read(inner)) : new MapShape("");
        if (Element(name, new ListShape(meaning, item, 0, int.MaxValue), required) is not { } list) return [];
        return [.. list.EnumerateArray().Select((value, at) => Within($"{name}[{at}]", value, read)).OfType<T>()];
    }

    /// <summary>Whether all that stands in the body was asked for and right; else answers 400.</summary>
    public async ValueTask<bool> IsGood(HttpContext context)
    {
        RejectUnknownFields();
        if (Errors is null) return true;
        await ProblemAnswer.Invalid(context, Errors);
        return false;
    }

    /// <summary>SHA-256 (hex) of the body with sorted names, less <c>idempotency_key</c>: equal for bodies that mean the same.</summary>
    public string Digest()
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer)) Canonical(Root, json, top: true);
        return Convert.ToHexStringLower(SHA256.HashData(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    /// <inheritdoc/>
    public void Dispose() => _document.Dispose();

    private static void Canonical(JsonElement element, Utf8JsonWriter json, bool top = false)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                json.WriteStartObject();
                foreach (var property in element.EnumerateObject().OrderBy(p => p.Name, StringComparer.Ordinal))
                {
                    if (top && property.Name == "idempotency_key") continue;
                    json.WritePropertyName(property.Name);
                    Canonical(property.Value, json);
                }

                json.WriteEndObject();
                break;
            case JsonValueKind.Array:
                json.WriteStartArray();
                foreach (var item in element.EnumerateArray()) Canonical(item, json);
                json.WriteEndArray();
                break;
            default:
                element.WriteTo(json);
                break;
        }
    }

    private static ChoiceShape Choice<T>(string meaning)
        where T : struct, Enum => new(meaning, WireNames<T>.All.Split(", "));

    private string? Text(string name, int max, bool required)
    {
        if (!TryRead(name, required, out var value)) return null;
        if (ToText(value) is not { } text) return Fail<string>(name, "must be a string");
        if (text.Length > max) return Fail<string>(name, $"must have at most {max} characters");
        return required && string.IsNullOrWhiteSpace(text) ? Fail<string>(name, "must not be empty") : text;
    }

    private long? Integer(string name, IntegerShape shape, string? rule, bool required)
    {
        RecordField(name, () => shape, required);
        return ReadInteger(name, shape.Min, shape.Max, required, rule);
    }

    private List<string>? Names(string name, int maxItems, int maxLength, bool required)
    {
        if (!TryRead(name, required, out var value))
            return null;
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > maxItems)
            return Fail<List<string>>(name, $"must be a list of at most {maxItems} strings");
        var names = new List<string>(value.GetArrayLength());
        foreach (var item in value.EnumerateArray())
        {
            if (
                item.ValueKind != JsonValueKind.String
                || item.GetString() is not { Length: > 0 } text
                || text.Length > maxLength
                || text.Any(char.IsControl)
            )
                return Fail<List<string>>(name, $"each item must be a string of 1 to {maxLength} characters");
            names.Add(text);
        }

        return names;
    }

    private T? Within<T>(string place, JsonElement value, Func<JsonBody, T> read)
        where T : class
    {
        if (value.ValueKind != JsonValueKind.Object) return Fail<T>(place, "must be an object");
        using var inner = new JsonBody(JsonDocument.Parse(value.GetRawText()), _context);
        var made = read(inner);
        inner.RejectUnknownFields();
        foreach (var (field, message) in inner.Errors?.SelectMany(e => e.Value.Select(m => (e.Key, m))) ?? []) Fail($"{place}.{field}", message);
        return made;
    }
}
