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
/// <see cref="RequireKnown"/> rejects fields that were never read. <see cref="Shape"/> derives the OpenAPI schema from the same read calls.
/// </remarks>
/// <param name="body">A JSON object.</param>
/// <param name="at">The path of a nested object, used as the prefix of field names in error messages.</param>
public sealed class PublicFields(JsonElement body, string at = "") : JsonObjectReader(body)
{
    public const int MaxLabel = 200;

    private const int MaxItems = 100;
    private static readonly JsonElement Nothing = JsonDocument.Parse("{}").RootElement;
    private readonly List<PublicFields> _within = [];

    /// <summary>The original paths of fields that were not at the top level, for error messages.</summary>
    public IReadOnlyDictionary<string, string> Places { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// Builds a schema by running the callback against an empty body and recording the fields that it reads, with their constraints.
    /// </summary>
    public static MapShape Shape(Action<PublicFields> read)
    {
        var fields = Recorder();
        read(fields);
        return fields.GetRecordedShape();
    }

    /// <summary>Returns true if the field is present and not null.</summary>
    public bool Has(string name) => TryGetNonNull(name, out _);

    /// <summary>
    /// Throws if the body has a field that was never read; otherwise a misspelled field would silently fall back to its default. Call this
    /// after reading all fields.
    /// </summary>
    public void RequireKnown()
    {
        RejectUnknownFields();
        foreach (var inner in _within) inner.RequireKnown();
    }

    /// <summary>Reads a short, non-empty string and trims its whitespace.</summary>
    /// <param name="absent">The default value, or null if the field is required.</param>
    public string Label(string name, string meaning, string? absent = null)
    {
        RecordField(name, () => new TextShape(meaning, MaxLabel), absent is null);
        if (!TryGetProperty(name, out var value)) return absent ?? Missing(name, "");
        if (value.ValueKind != JsonValueKind.String) throw Wrong(name, "must be a string");
        var text = value.GetString()!.Trim();
        if (text.Length == 0)
            throw Wrong(name, "must not be empty");
        return text.Length <= MaxLabel && !text.Any(char.IsControl)
            ? text
            : throw Wrong(name, $"must have at most {MaxLabel} characters and no control characters");
    }

    /// <summary>Reads optional free text. Returns an empty string if the field is missing or null.</summary>
    public string Text(string name, string meaning, int max)
    {
        RecordField(name, () => new TextShape(meaning, max, AllowEmpty: true));
        if (!TryGetNonNull(name, out var value))
            return "";
        return value.ValueKind == JsonValueKind.String && value.GetString()!.Length <= max
            ? value.GetString()!
            : throw Wrong(name, $"must be a string of at most {max} characters");
    }

    /// <summary>Reads an optional label. Returns null if the field is missing, null or empty.</summary>
    public string? LabelOrNull(string name, string meaning)
    {
        RecordField(name, () => new TextShape(meaning, MaxLabel, AllowEmpty: true));
        return IsSaid(name) ? Label(name, meaning) : null;
    }

    /// <summary>Reads one of the allowed values, ignoring case and treating hyphens as underscores.</summary>
    public string OneOf(string name, string meaning, string? absent, params ReadOnlySpan<string> words)
    {
        var word = Word(Choice(name, meaning, absent, words));
        return words.Contains(word) ? word : throw Wrong(name, "must be one of: " + Sorted(words));
    }

    /// <summary>Like <see cref="OneOf"/>, but returns null if the field is missing, null or empty.</summary>
    public string? OneOfOrNull(string name, string meaning, params ReadOnlySpan<string> words)
    {
        if (IsRecording) Choice(name, meaning, "", words);
        return LabelOrNull(name, meaning) is null ? null : OneOf(name, meaning, null, words);
    }

    /// <summary>Reads one of the allowed values, which must match exactly.</summary>
    public string Exactly(string name, string meaning, string absent, params ReadOnlySpan<string> words)
    {
        var word = Choice(name, meaning, absent, words);
        return words.Contains(word) ? word : throw Wrong(name, "must be one of: " + Sorted(words));
    }

    /// <summary>Reads an integer within the given range. Returns the default if the field is missing.</summary>
    public int Integer(string name, string meaning, int absent, int min, int max)
    {
        RecordField(name, () => new IntegerShape(meaning, min, max));
        return (int?)ReadInteger(name, min, max) ?? absent;
    }

    /// <summary>Reads a number within the given range. Returns the default if the field is missing.</summary>
    public double Number(string name, string meaning, double absent, double min, double max)
    {
        RecordField(name, () => new NumberShape(meaning, min, max));
        if (!TryGetProperty(name, out var value)) return absent;
        return value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var number) && number >= min && number <= max
            ? number
            : throw Wrong(name, string.Create(CultureInfo.InvariantCulture, $"must be a number from {min} to {max}"));
    }

    /// <summary>Reads a boolean. Returns null if the field is missing.</summary>
    public bool? Flag(string name, string meaning)
    {
        RecordField(name, () => new BooleanShape(meaning));
        return ReadBoolean(name);
    }

    /// <summary>Reads an RFC 3339 timestamp. Returns null if the field is missing or null.</summary>
    public DateTimeOffset? Moment(string name, string meaning)
    {
        RecordField(name, () => new MomentShape(meaning));
        if (!TryGetNonNull(name, out var value)) return null;
        return ParseTime(name, ToText(value) ?? "") is { Year: >= 2000 and < 9000 } moment
            ? moment.AddTicks(-(moment.UtcTicks % TimeSpan.TicksPerMillisecond))
            : throw Wrong(name, InvalidTimeMessage);
    }

    /// <summary>Reads a list of labels.</summary>
    /// <param name="absent">
    /// The default value. If one is given, an empty list is invalid. Otherwise, a missing field, null and an empty list are equivalent.
    /// </param>
    public ImmutableArray<string> Labels(string name, string meaning, ImmutableArray<string>? absent = null)
    {
        RecordField(name, () => new ListShape(meaning, new TextShape("", MaxLabel), absent is null ? 0 : 1, MaxItems));
        if (!TryGetProperty(name, out var value)) return absent ?? [];
        if (value.ValueKind == JsonValueKind.Null && absent is null) return [];
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > MaxItems || (absent is not null && value.GetArrayLength() == 0))
            throw Wrong(name, $"must be a {(absent is null ? "" : "non-empty ")}list of at most {MaxItems} strings");
        return
        [
            .. value
                .EnumerateArray()
                .Select(item =>
                    item.ValueKind == JsonValueKind.String
                    && item.GetString()!.Trim() is { Length: > 0 and <= MaxLabel } text
                    && !text.Any(char.IsControl)
                        ? text
                        : throw Wrong(name, $"must contain strings of 1 to {MaxLabel} characters")
                ),
        ];
    }

    /// <summary>Returns a reader for a nested object. A missing or null field is treated as an empty object.</summary>
    public PublicFields Object(string name, string meaning)
    {
        if (IsRecording)
        {
            var inner = Recorder();
            RecordField(name, () => inner.GetRecordedShape(meaning));
            return inner;
        }

        if (!TryGetNonNull(name, out var value)) return new(Nothing, At(name));
        return value.ValueKind == JsonValueKind.Object ? Within(value, At(name)) : throw Wrong(name, "must be an object");
    }

    /// <summary>
    /// Reads an object whose values are all objects, applying the callback to each. Returns an empty dictionary if the field is missing or
    /// null.
    /// </summary>
    public ImmutableSortedDictionary<string, T> Members<T>(string name, string meaning, Func<PublicFields, T> read)
    {
        if (IsRecording)
        {
            var member = Shape(inner => Try(inner, read));
            RecordField(name, () => new TableShape(meaning, member, MaxItems, new TextShape("", MaxLabel)));
        }

        var members = ImmutableSortedDictionary.CreateBuilder<string, T>(StringComparer.Ordinal);
        if (!TryGetNonNull(name, out var value)) return members.ToImmutable();
        if (value.ValueKind != JsonValueKind.Object || value.EnumerateObject().Count() > MaxItems)
            throw Wrong(name, $"must be an object with at most {MaxItems} entries");
        foreach (var member in value.EnumerateObject())
        {
            if (member.Value.ValueKind != JsonValueKind.Object || member.Name.Length > MaxLabel) throw Wrong(name, "must contain objects");
            members[member.Name] = read(Within(member.Value, $"{At(name)}.{member.Name}"));
        }

        return members.ToImmutable();
    }

    /// <summary>Reads a list of objects, passing each object and its index to the callback.</summary>
    public ImmutableArray<T> Objects<T>(string name, string meaning, Func<PublicFields, int, T> read, int min = 0)
    {
        if (IsRecording)
        {
            var item = Shape(inner => Try(inner, fields => read(fields, 0)));
            RecordField(name, () => new ListShape(meaning, item, min, MaxItems), min > 0);
        }

        if (!TryGetNonNull(name, out var value))
            return min == 0 ? [] : Missing<ImmutableArray<T>>(name, [], $"must be a list of {min} to {MaxItems} objects");
        if (
            value.ValueKind != JsonValueKind.Array
            || value.GetArrayLength() < min
            || value.GetArrayLength() > MaxItems
            || value.EnumerateArray().Any(i => i.ValueKind != JsonValueKind.Object)
        )
            throw Wrong(name, $"must be a list of {min} to {MaxItems} objects");
        return [.. value.EnumerateArray().Select((item, index) => read(Within(item, $"{At(name)}[{index}]"), index))];
    }

    /// <summary>
    /// Reads a choice without validating it. A non-string value is returned as an empty string, so that the caller's error message can list
    /// the allowed values.
    /// </summary>
    /// <param name="absent">The default value, or null if the field is required.</param>
    /// <param name="words">The allowed values, used only for the schema; empty if values can be combined.</param>
    public string Choice(string name, string meaning, string? absent, params ReadOnlySpan<string> words)
    {
        if (IsRecording)
        {
            var all = words.ToArray();
            RecordField(name, () => all.Length == 0 ? new TextShape(meaning, MaxLabel) : new ChoiceShape(meaning, all), absent is null);
        }

        return !TryGetProperty(name, out var value) ? absent ?? Missing(name, words.IsEmpty ? "" : words[0])
            : value.ValueKind == JsonValueKind.String ? value.GetString()!.Trim()
            : "";
    }

    /// <summary>Normalizes a provider or state name for comparison: trims it, lowercases it and replaces hyphens with underscores.</summary>
    public static string Word(string text) => text.Trim().ToLowerInvariant().Replace('-', '_');

    /// <summary>Creates the exception for an invalid field.</summary>
    public ContractViolationException Wrong(string name, string problem) => new($"{At(name)} {problem}") { Field = At(name), Problem = problem };

    /// <summary>Throws <see cref="ContractViolationException"/>, because the assurance API reports only the first error.</summary>
    public override void Fail(string field, string message) => throw Wrong(field, message);

    /// <summary>Gets a field even if it is null, because the assurance API rejects null for numbers and Booleans.</summary>
    protected override bool TryGetValue(string name, out JsonElement value) => TryGetProperty(name, out value);

    private static string Sorted(ReadOnlySpan<string> words)
    {
        var sorted = words.ToArray();
        Array.Sort(sorted, StringComparer.Ordinal);
        return string.Join(", ", sorted);
    }

    private static PublicFields Recorder()
    {
        var fields = new PublicFields(Nothing);
        fields.StartRecording();
        return fields;
    }

    /// <summary>Throws for a missing required field. While recording a schema, returns the placeholder instead.</summary>
    private T Missing<T>(string name, T shown, string problem = "is required") => IsRecording ? shown : throw Wrong(name, problem);

    // The empty object used for recording may violate cross-field rules.
    private static void Try<T>(PublicFields fields, Func<PublicFields, T> read)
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

    private bool IsSaid(string name) =>
        TryGetNonNull(name, out var value) && !(value.ValueKind == JsonValueKind.String && string.IsNullOrWhiteSpace(value.GetString()));

    private string At(string name) => Places.TryGetValue(name, out var place) ? place : at.Length == 0 ? name : $"{at}.{name}";

    private PublicFields Within(JsonElement value, string place)
    {
        var fields = new PublicFields(value, place);
        _within.Add(fields);
        return fields;
    }
}
