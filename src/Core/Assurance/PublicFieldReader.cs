using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>Thrown when a request field violates the assurance contract. The API returns the message in a 400 response.</summary>
public sealed class ContractViolationException(string message) : Exception(message)
{
    /// <summary>The path of the invalid field, or <c>body</c> if the error is not about one field.</summary>
    public string Field { get; init; } = "body";

    /// <summary>The description of the problem, without the field name.</summary>
    public string Problem { get; init; } = message;
}

/// <summary>
/// Reads and validates the fields of a public assurance request body. A missing field gets its default. An invalid field throws a
/// <see cref="ContractViolationException"/> that names the field and describes a valid value.
/// </summary>
/// <remarks>
/// <see cref="ThrowIfUnknownFields"/> rejects fields that were never read. <see cref="BuildShape"/> derives the OpenAPI schema from the
/// same read calls.
/// </remarks>
/// <param name="body">A JSON object.</param>
/// <param name="pathPrefix">The path of a nested object, used as the prefix of field names in error messages.</param>
public sealed class PublicFieldReader(JsonElement body, string pathPrefix = "") : JsonObjectReader(body)
{
    public const int MaxLabelLength = 200;

    private const int MaxItems = 100;
    private static readonly JsonElement EmptyObject = JsonDocument.Parse("{}").RootElement;
    private readonly List<PublicFieldReader> _nestedReaders = [];

    /// <summary>The original paths of fields that were not at the top level, for error messages.</summary>
    public IReadOnlyDictionary<string, string> FieldPaths { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// Builds a schema by running the callback against an empty body and recording the fields that it reads, with their constraints.
    /// </summary>
    public static ObjectShape BuildShape(Action<PublicFieldReader> read)
    {
        var recorder = CreateRecordingReader();
        read(recorder);
        return recorder.GetRecordedShape();
    }

    /// <summary>Returns true if the field is present and not null.</summary>
    public bool HasField(string name) => TryGetNonNull(name, out _);

    /// <summary>
    /// Throws if the body has a field that was never read; otherwise a misspelled field would silently fall back to its default. Call this
    /// after reading all fields.
    /// </summary>
    public void ThrowIfUnknownFields()
    {
        RejectUnknownFields();
        foreach (var inner in _nestedReaders) inner.ThrowIfUnknownFields();
    }

    /// <summary>Reads a short, non-empty string and trims its whitespace.</summary>
    /// <param name="defaultValue">The default value, or null if the field is required.</param>
    public string ReadLabel(string name, string description, string? defaultValue = null)
    {
        RecordField(name, () => new TextShape(description, MaxLabelLength), defaultValue is null);
        if (!TryGetProperty(name, out var value))
            return defaultValue ?? HandleMissingField(name, "");
        if (value.ValueKind != JsonValueKind.String) throw CreateViolation(name, "must be a string");
        var text = value.GetString()!.Trim();
        if (text.Length == 0)
            throw CreateViolation(name, "must not be empty");
        return text.Length <= MaxLabelLength && !text.Any(char.IsControl)
            ? text
            : throw CreateViolation(name, $"must have at most {MaxLabelLength} characters and no control characters");
    }

    /// <summary>Reads optional free text. Returns an empty string if the field is missing or null.</summary>
    public string ReadText(string name, string description, int maxLength)
    {
        RecordField(name, () => new TextShape(description, maxLength, AllowEmpty: true));
        if (!TryGetNonNull(name, out var value))
            return "";
        return value.ValueKind == JsonValueKind.String && value.GetString()!.Length <= maxLength
            ? value.GetString()!
            : throw CreateViolation(name, $"must be a string of at most {maxLength} characters");
    }

    /// <summary>Reads an optional label. Returns null if the field is missing, null or empty.</summary>
    public string? ReadOptionalLabel(string name, string description)
    {
        RecordField(name, () => new TextShape(description, MaxLabelLength, AllowEmpty: true));
        return HasNonBlankValue(name) ? ReadLabel(name, description) : null;
    }

    /// <summary>Reads one of the allowed values, ignoring case and treating hyphens as underscores.</summary>
    public string ReadChoice(string name, string description, string? defaultValue, params ReadOnlySpan<string> choices)
    {
        var choice = NormalizeChoice(ReadRawChoice(name, description, defaultValue, choices));
        return choices.Contains(choice) ? choice : throw CreateViolation(name, "must be one of: " + FormatSortedChoices(choices));
    }

    /// <summary>Like <see cref="ReadChoice"/>, but returns null if the field is missing, null or empty.</summary>
    public string? ReadOptionalChoice(string name, string description, params ReadOnlySpan<string> choices)
    {
        if (IsRecording) ReadRawChoice(name, description, "", choices);
        return ReadOptionalLabel(name, description) is null ? null : ReadChoice(name, description, null, choices);
    }

    /// <summary>Reads one of the allowed values, which must match exactly.</summary>
    public string ReadExactChoice(string name, string description, string defaultValue, params ReadOnlySpan<string> choices)
    {
        var choice = ReadRawChoice(name, description, defaultValue, choices);
        return choices.Contains(choice) ? choice : throw CreateViolation(name, "must be one of: " + FormatSortedChoices(choices));
    }

    /// <summary>Reads an integer within the given range. Returns the default if the field is missing.</summary>
    public int Integer(string name, string description, int defaultValue, int min, int max)
    {
        RecordField(name, () => new IntegerShape(description, min, max));
        return (int?)ReadInteger(name, min, max) ?? defaultValue;
    }

    /// <summary>Reads a number within the given range. Returns the default if the field is missing.</summary>
    public double ReadNumber(string name, string description, double defaultValue, double min, double max)
    {
        RecordField(name, () => new NumberShape(description, min, max));
        if (!TryGetProperty(name, out var value))
            return defaultValue;
        return value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var number) && number >= min && number <= max
            ? number
            : throw CreateViolation(name, string.Create(CultureInfo.InvariantCulture, $"must be a number from {min} to {max}"));
    }

    /// <summary>Reads a boolean. Returns null if the field is missing.</summary>
    public bool? Flag(string name, string description)
    {
        RecordField(name, () => new BooleanShape(description));
        return ReadBoolean(name);
    }

    /// <summary>Reads an RFC 3339 timestamp. Returns null if the field is missing or null.</summary>
    public DateTimeOffset? ReadTimestamp(string name, string description)
    {
        RecordField(name, () => new TimestampShape(description));
        if (!TryGetNonNull(name, out var value))
            return null;
        return ParseTime(name, ToText(value) ?? "") is { Year: >= 2000 and < 9000 } time
            ? time.AddTicks(-(time.UtcTicks % TimeSpan.TicksPerMillisecond))
            : throw CreateViolation(name, InvalidTimeMessage);
    }

    /// <summary>Reads a list of labels.</summary>
    /// <param name="defaultValue">
    /// The default value. If one is given, an empty list is invalid. Otherwise, a missing field, null and an empty list are equivalent.
    /// </param>
    public ImmutableArray<string> ReadLabels(string name, string description, ImmutableArray<string>? defaultValue = null)
    {
        RecordField(name, () => new ListShape(description, new TextShape("", MaxLabelLength), defaultValue is null ? 0 : 1, MaxItems));
        if (!TryGetProperty(name, out var value))
            return defaultValue ?? [];
        if (value.ValueKind == JsonValueKind.Null && defaultValue is null) return [];
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > MaxItems || (defaultValue is not null && value.GetArrayLength() == 0))
            throw CreateViolation(name, $"must be a {(defaultValue is null ? "" : "non-empty ")}list of at most {MaxItems} strings");
        return
        [
            .. value
                .EnumerateArray()
                .Select(item =>
                    item.ValueKind == JsonValueKind.String
                    && item.GetString()!.Trim() is { Length: > 0 and <= MaxLabelLength } text
                    && !text.Any(char.IsControl)
                        ? text
                        : throw CreateViolation(name, $"must contain strings of 1 to {MaxLabelLength} characters")
                ),
        ];
    }

    /// <summary>Returns a reader for a nested object. A missing or null field is treated as an empty object.</summary>
    public PublicFieldReader ReadObject(string name, string description)
    {
        if (IsRecording)
        {
            var inner = CreateRecordingReader();
            RecordField(name, () => inner.GetRecordedShape(description));
            return inner;
        }

        if (!TryGetNonNull(name, out var value))
            return new(EmptyObject, GetFieldPath(name));
        return value.ValueKind == JsonValueKind.Object
            ? CreateNestedReader(value, GetFieldPath(name))
            : throw CreateViolation(name, "must be an object");
    }

    /// <summary>
    /// Reads an object whose values are all objects, applying the callback to each. Returns an empty dictionary if the field is missing or
    /// null.
    /// </summary>
    public ImmutableSortedDictionary<string, T> ReadDictionary<T>(string name, string description, Func<PublicFieldReader, T> read)
    {
        if (IsRecording)
        {
            var memberShape = BuildShape(inner => ReadIgnoringViolations(inner, read));
            RecordField(name, () => new DictionaryShape(description, memberShape, MaxItems, new TextShape("", MaxLabelLength)));
        }

        var members = ImmutableSortedDictionary.CreateBuilder<string, T>(StringComparer.Ordinal);
        if (!TryGetNonNull(name, out var value))
            return members.ToImmutable();
        if (value.ValueKind != JsonValueKind.Object || value.EnumerateObject().Count() > MaxItems)
            throw CreateViolation(name, $"must be an object with at most {MaxItems} entries");
        foreach (var member in value.EnumerateObject())
        {
            if (member.Value.ValueKind != JsonValueKind.Object || member.Name.Length > MaxLabelLength)
                throw CreateViolation(name, "must contain objects");
            members[member.Name] = read(CreateNestedReader(member.Value, $"{GetFieldPath(name)}.{member.Name}"));
        }

        return members.ToImmutable();
    }

    /// <summary>Reads a list of objects, passing each object and its index to the callback.</summary>
    public ImmutableArray<T> ReadObjectList<T>(string name, string description, Func<PublicFieldReader, int, T> read, int minItems = 0)
    {
        if (IsRecording)
        {
            var itemShape = BuildShape(inner => ReadIgnoringViolations(inner, fields => read(fields, 0)));
            RecordField(name, () => new ListShape(description, itemShape, minItems, MaxItems), minItems > 0);
        }

        if (!TryGetNonNull(name, out var value))
            return minItems == 0 ? [] : HandleMissingField<ImmutableArray<T>>(name, [], $"must be a list of {minItems} to {MaxItems} objects");
        if (
            value.ValueKind != JsonValueKind.Array
            || value.GetArrayLength() < minItems
            || value.GetArrayLength() > MaxItems
            || value.EnumerateArray().Any(i => i.ValueKind != JsonValueKind.Object)
        )
            throw CreateViolation(name, $"must be a list of {minItems} to {MaxItems} objects");
        return [.. value.EnumerateArray().Select((item, index) => read(CreateNestedReader(item, $"{GetFieldPath(name)}[{index}]"), index))];
    }

    /// <summary>
    /// Reads a choice without validating it. A non-string value is returned as an empty string, so that the caller's error message can list
    /// the allowed values.
    /// </summary>
    /// <param name="defaultValue">The default value, or null if the field is required.</param>
    /// <param name="choices">The allowed values, used only for the schema; empty if values can be combined.</param>
    public string ReadRawChoice(string name, string description, string? defaultValue, params ReadOnlySpan<string> choices)
    {
        if (IsRecording)
        {
            var allChoices = choices.ToArray();
            RecordField(name, () => allChoices.Length == 0 ? new TextShape(description, MaxLabelLength) : new ChoiceShape(description, allChoices),
                defaultValue is null);
        }

        return !TryGetProperty(name, out var value) ? defaultValue ?? HandleMissingField(name, choices.IsEmpty ? "" : choices[0])
            : value.ValueKind == JsonValueKind.String ? value.GetString()!.Trim()
            : "";
    }

    /// <summary>Normalizes a provider or state name for comparison: trims it, lowercases it and replaces hyphens with underscores.</summary>
    public static string NormalizeChoice(string text) => text.Trim().ToLowerInvariant().Replace('-', '_');

    /// <summary>Creates the exception for an invalid field.</summary>
    public ContractViolationException CreateViolation(string name, string problem) =>
        new($"{GetFieldPath(name)} {problem}") { Field = GetFieldPath(name), Problem = problem };

    /// <summary>Throws <see cref="ContractViolationException"/>, because the assurance API reports only the first error.</summary>
    public override void Fail(string field, string message) => throw CreateViolation(field, message);

    /// <summary>Gets a field even if it is null, because the assurance API rejects null for numbers and Booleans.</summary>
    protected override bool TryGetValue(string name, out JsonElement value) => TryGetProperty(name, out value);

    private static string FormatSortedChoices(ReadOnlySpan<string> choices)
    {
        var sorted = choices.ToArray();
        Array.Sort(sorted, StringComparer.Ordinal);
        return string.Join(", ", sorted);
    }

    private static PublicFieldReader CreateRecordingReader()
    {
        var fields = new PublicFieldReader(EmptyObject);
        fields.StartRecording();
        return fields;
    }

    /// <summary>Throws for a missing required field. While recording a schema, returns the placeholder instead.</summary>
    private T HandleMissingField<T>(string name, T placeholder, string problem = "is required") =>
        IsRecording ? placeholder : throw CreateViolation(name, problem);

    // The empty object used for recording may violate cross-field rules.
    private static void ReadIgnoringViolations<T>(PublicFieldReader fields, Func<PublicFieldReader, T> read)
    {
        try
        {
            read(fields);
        }
        catch (ContractViolationException)
        {
            // The fields have already been recorded.
        }
    }

    private bool HasNonBlankValue(string name) =>
        TryGetNonNull(name, out var value) && !(value.ValueKind == JsonValueKind.String && string.IsNullOrWhiteSpace(value.GetString()));

    private string GetFieldPath(string name) =>
        FieldPaths.TryGetValue(name, out var path) ? path : pathPrefix.Length == 0 ? name : $"{pathPrefix}.{name}";

    private PublicFieldReader CreateNestedReader(JsonElement value, string path)
    {
        var fields = new PublicFieldReader(value, path);
        _nestedReaders.Add(fields);
        return fields;
    }
}
