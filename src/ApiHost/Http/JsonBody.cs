using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Reads and validates a request's JSON object field by field. Any field that is not read is reported as unknown, and each invalid field is
/// reported with its expected form. All errors are returned in one response. The same reading code generates the OpenAPI schema (see
/// <see cref="InferShape"/>).
/// </summary>
internal sealed class JsonBody : JsonObjectReader, IDisposable
{
    /// <summary>A body without fields.</summary>
    public static JsonBody Empty => new(JsonDocument.Parse("{}"));

    private readonly JsonDocument _document;
    private readonly HttpContext? _context;

    /// <summary>Takes ownership of a document whose root is an object.</summary>
    /// <param name="context">The request, which provides the instance's redaction rules.</param>
    public JsonBody(JsonDocument document, HttpContext? context = null)
        : base(document.RootElement) => (_document, _context) = (document, context);

    /// <summary>The cause to report with the errors.</summary>
    public RefusalCause? Cause { get; set; }

    /// <summary>
    /// Returns the fields that <paramref name="read"/> reads, with their limits. The fields are recorded by running the callback on an
    /// empty body.
    /// </summary>
    public static ObjectShape InferShape(Action<JsonBody> read)
    {
        using var body = Empty;
        body.StartRecording();
        read(body);
        return body.GetRecordedShape();
    }

    /// <summary>Reads a string. Returns null if the field is absent or null.</summary>
    public string? ReadString(string name, string description, int maxLength, bool required = false)
    {
        RecordField(name, () => new TextShape(description, maxLength, AllowEmpty: !required), required);
        return ReadStringCore(name, maxLength, required);
    }

    /// <summary>Reads free text, such as a reason, and masks any secrets in it. Returns null if the field is absent or null.</summary>
    public string? ReadMaskedString(string name, string description, int maxLength, bool required = false) =>
        MaskSecrets(ReadString(name, description, maxLength, required), maxLength);

    /// <summary>Masks the secrets in a string and truncates the result to <paramref name="maxLength"/> characters.</summary>
    public string? MaskSecrets(string? text, int maxLength)
    {
        if (string.IsNullOrEmpty(text)) return text;
        using var redactor = new Redactor(_context?.RequestServices.GetRequiredService<RedactionRules>() ?? RedactionRules.BuiltIn);
        var masked = redactor.MaskText(text);
        // A mask can be longer than the value that it replaces.
        return masked.Length <= maxLength ? masked : masked[..(char.IsHighSurrogate(masked[maxLength - 1]) ? maxLength - 1 : maxLength)];
    }

    /// <summary>Reads a name: a non-empty string with no control characters and no leading or trailing whitespace.</summary>
    public string? ReadName(string name, string description, int maxLength, bool required = false)
    {
        RecordField(name, () => new TextShape(description, maxLength), required);
        var text = ReadStringCore(name, maxLength, required);
        return text is null || (text.Length > 0 && !text.Any(char.IsControl) && text == text.Trim())
            ? text
            : Fail<string>(name, "must not be empty, contain control characters, or start or end with whitespace");
    }

    /// <summary>Reads a string that must be one of <paramref name="choices"/>. Returns null if the field is absent or null.</summary>
    public string? ReadChoice(string name, string description, params string[] choices)
    {
        const int MaxLength = 16;
        RecordField(name, () => new ChoiceShape(description, choices));
        var choice = ReadStringCore(name, MaxLength, required: false);
        return choice is null || choices.Contains(choice) ? choice : Fail<string>(name, "must be one of " + string.Join(", ", choices));
    }

    /// <summary>Reads one of the shape's choices, with the same errors as <see cref="OneOf{T}"/>.</summary>
    public string? ReadChoice(string name, ChoiceShape shape, bool required)
    {
        RecordField(name, () => shape, required);
        if (!TryRead(name, required, out var value))
            return null;
        return ToText(value) is { } choice && shape.Choices.Contains(choice)
            ? choice
            : Fail<string>(name, "must be one of " + string.Join(", ", shape.Choices));
    }

    /// <summary>Reads an RFC 3339 timestamp. Returns null if the field is absent or null.</summary>
    public DateTimeOffset? ReadTimestamp(string name, string description)
    {
        const int MaxLength = 40;
        RecordField(name, () => new TimestampShape(description));
        return ParseTime(name, ReadStringCore(name, MaxLength, required: false));
    }

    /// <summary>Reads a Boolean. Returns null if the field is absent or null.</summary>
    public bool? Flag(string name, string description, bool required = false)
    {
        RecordField(name, () => new BooleanShape(description), required);
        return ReadBoolean(name, required);
    }

    /// <summary>Reads an integer in the given range. Returns null if the field is absent or null.</summary>
    public int? ReadInt32(string name, string description, int min, int max, bool required = false) =>
        (int?)ReadInt64(name, new IntegerShape(description, min, max), errorMessage: null, required);

    /// <summary>Reads a session ID, which must be a positive integer.</summary>
    public long? ReadSessionId(string name, bool required = true) =>
        ReadInt64(name, new IntegerShape("The run ID", 1, long.MaxValue), "must be a positive integer", required);

    /// <summary>
    /// Reads the <c>version</c> field: the stored version that the request replaces, or 0 if none exists yet. Returns null if any version
    /// may be replaced.
    /// </summary>
    public long? ReadExpectedVersion() => ReadInt64(
        "version",
        new IntegerShape("The version that you expect to replace, or 0 to create the resource (default: any version)", 0, long.MaxValue),
        "must be a whole number",
        required: false);

    /// <summary>Reads an enum value by its wire name. Returns null if the field is absent or null.</summary>
    public T? OneOf<T>(string name, string description, bool required = false)
        where T : struct, Enum
    {
        RecordField(name, () => CreateEnumShape<T>(description), required);
        return ReadEnum<T>(name, required);
    }

    /// <summary>Reads a list of names. Returns null if the field is absent or null.</summary>
    public List<string>? ReadNameList(string name, string description, int maxItems, int maxLength, bool required = false)
    {
        RecordField(name, () => new ListShape(description, new TextShape("", maxLength), 0, maxItems), required);
        return ReadNameListCore(name, maxItems, maxLength, required);
    }

    /// <summary>Reads a list of enum values by their wire names. An unknown name is reported with the list of valid names.</summary>
    /// <param name="errorSubject">The subject of the error message, such as <c>each item</c>.</param>
    public IEnumerable<T> ReadEnumList<T>(string name, string description, int maxItems, int maxLength, string errorSubject, bool required = false)
        where T : struct, Enum
    {
        RecordField(name, () => new ListShape(description, CreateEnumShape<T>(""), 0, maxItems), required);
        var values = new List<T>();
        foreach (var wireName in ReadNameListCore(name, maxItems, maxLength, required) ?? [])
        {
            if (WireNames<T>.TryParse(wireName, out var value)) values.Add(value);
            else Fail(name, $"{errorSubject} must be one of " + WireNames<T>.All);
        }

        return values;
    }

    /// <summary>Reads an object or array as raw JSON for the caller to parse. Returns null if the field is absent or null.</summary>
    public JsonElement? ReadElement(string name, ValueShape shape, bool required = false)
    {
        RecordField(name, () => shape, required);
        if (!TryRead(name, required, out var value))
            return null;
        var isList = shape is ListShape;
        if (value.ValueKind == (isList ? JsonValueKind.Array : JsonValueKind.Object)) return value;
        Fail(name, isList ? "must be a list" : "must be an object");
        return null;
    }

    /// <summary>
    /// Reads a list of objects, each as a nested body. Errors are reported with the item's path, such as <c>items[0].name</c>.
    /// </summary>
    public ImmutableArray<T> ReadObjectList<T>(string name, string description, Func<JsonBody, T> read, bool required = false)
        where T : class
    {
        var itemShape = IsRecording ? InferShape(inner => read(inner)) : new ObjectShape("");
        if (ReadElement(name, new ListShape(description, itemShape, 0, int.MaxValue), required) is not { } list)
            return [];
        return [.. list.EnumerateArray().Select((value, index) => ReadNestedObject($"{name}[{index}]", value, read)).OfType<T>()];
    }

    /// <summary>Reads an object as a nested body.</summary>
    public T? ReadObject<T>(string name, string description, Func<JsonBody, T> read)
        where T : class
    {
        var shape = IsRecording ? InferShape(inner => read(inner)) : new ObjectShape("");
        return ReadElement(name, shape with { Description = description }) is { } value ? ReadNestedObject(name, value, read) : null;
    }

    /// <summary>Returns true if all fields are known and valid. Otherwise, writes a 400 response and returns false.</summary>
    public async ValueTask<bool> ValidateOrWriteProblemAsync(HttpContext context)
    {
        var unknown = RejectUnknownFields();
        if (Errors is null) return true;
        var cause = unknown.Count == 0 ? Cause : new(CauseKinds.UnknownFields) { Names = [.. Errors.Keys.Intersect(unknown)] };
        await ProblemResponseWriter.WriteValidationErrorsAsync(context, Errors, cause);
        return false;
    }

    /// <summary>
    /// Returns the hex SHA-256 hash of the body with its properties sorted and <c>idempotency_key</c> omitted. Equivalent bodies have the
    /// same digest.
    /// </summary>
    public string ComputeDigest() => RequestDigest.Compute(Root);

    /// <inheritdoc/>
    public void Dispose() => _document.Dispose();

    private static ChoiceShape CreateEnumShape<T>(string description)
        where T : struct, Enum => new(description, WireNames<T>.All.Split(", "));

    private string? ReadStringCore(string name, int maxLength, bool required)
    {
        if (!TryRead(name, required, out var value))
            return null;
        var text = ToText(value);
        if (text is null) return Fail<string>(name, "must be a string");
        if (text.Length > maxLength) return Fail<string>(name, $"must have at most {maxLength} characters");
        return required && string.IsNullOrWhiteSpace(text) ? Fail<string>(name, "must not be empty") : text;
    }

    private long? ReadInt64(string name, IntegerShape shape, string? errorMessage, bool required)
    {
        RecordField(name, () => shape, required);
        return ReadInteger(name, shape.Min, shape.Max, required, errorMessage);
    }

    private List<string>? ReadNameListCore(string name, int maxItems, int maxLength, bool required)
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

    private T? ReadNestedObject<T>(string path, JsonElement value, Func<JsonBody, T> read)
        where T : class
    {
        if (value.ValueKind != JsonValueKind.Object) return Fail<T>(path, "must be an object");
        using var inner = new JsonBody(JsonDocument.Parse(value.GetRawText()), _context);
        var result = read(inner);
        inner.RejectUnknownFields();
        foreach (var (field, message) in inner.Errors?.SelectMany(e => e.Value.Select(m => (e.Key, m))) ?? []) Fail($"{path}.{field}", message);
        return result;
    }
}
