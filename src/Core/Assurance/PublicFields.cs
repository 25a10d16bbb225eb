using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>A field that the assurance contract does not allow: 400 with this text.</summary>
public sealed class ContractViolationException(string message) : Exception(message)
{
    /// <summary>The field, when the text is about one.</summary>
    public string Field { get; init; } = "body";

    /// <summary>What is wrong with it.</summary>
    public string Problem { get; init; } = message;
}

/// <summary>
/// Reads the fields of a public-safe body: an absent one has its default, a wrong one throws <see cref="ContractViolationException"/> that names it
/// and says what would be right. <see cref="RequireKnown"/> refuses those that nobody asked for. What a reader asks for is also what the OpenAPI
/// document says (<see cref="Shape"/>).
/// </summary>
/// <param name="body">A JSON object.</param>
/// <param name="at">What stands before field names in messages, for objects within the body.</param>
public sealed class PublicFields(JsonElement body, string at = "") : JsonObjectReader(body)
{
    /// <summary>Most characters of a label.</summary>
    public const int MaxLabel = 200;

    private const int MaxItems = 100;
    private static readonly JsonElement Nothing = JsonDocument.Parse("{}").RootElement;
    private readonly List<PublicFields> _within = [];

    /// <summary>Where fields stand that were not found at the top, for messages.</summary>
    public IReadOnlyDictionary<string, string> Places { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The fields that a reader asks for, with their bounds; it reads an empty body for that.</summary>
    public static MapShape Shape(Action<PublicFields> read)
    {
        var fields = Recorder();
        read(fields);
        return fields.GetRecordedShape();
    }

    /// <summary>Whether a field is there, and not null.</summary>
    public bool Has(string name) => TryGetNonNull(name, out _);

    /// <summary>Throws for a field that nobody has asked for: ignored, a misspelt one would have its default. Called when all are read.</summary>
    public void RequireKnown()
    {
        RejectUnknownFields();
        foreach (var inner in _within) inner.RequireKnown();
    }

    /// <summary>Text with its blanks trimmed; the default when absent.</summary>
    /// <param name="name">The field.</param>
    /// <param name="meaning">What it means.</param>
    /// <param name="absent">The default; null when it must be given.</param>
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

    /// <summary>Free text that may be absent, null or empty.</summary>
    public string Text(string name, string meaning, int max)
    {
        RecordField(name, () => new TextShape(meaning, max, AllowEmpty: true));
        if (!TryGetNonNull(name, out var value))
            return "";
        return value.ValueKind == JsonValueKind.String && value.GetString()!.Length <= max
            ? value.GetString()!
            : throw Wrong(name, $"must be a string of at most {max} characters");
    }

    /// <summary>A label that may be absent, null or empty, which are all null here.</summary>
    public string? LabelOrNull(string name, string meaning)
    {
        RecordField(name, () => new TextShape(meaning, MaxLabel, AllowEmpty: true));
        return IsSaid(name) ? Label(name, meaning) : null;
    }

    /// <summary>One of some words, written in whatever case and with dashes or underscores.</summary>
    public string OneOf(string name, string meaning, string? absent, params ReadOnlySpan<string> words)
    {
        var word = Word(Choice(name, meaning, absent, words));
        return words.Contains(word) ? word : throw Wrong(name, "must be one of: " + Sorted(words));
    }

    /// <summary>The same for a field that may be absent, null or empty, which are all null here.</summary>
    public string? OneOfOrNull(string name, string meaning, params ReadOnlySpan<string> words)
    {
        if (IsRecording) Choice(name, meaning, "", words);
        return LabelOrNull(name, meaning) is null ? null : OneOf(name, meaning, null, words);
    }

    /// <summary>One of some words, exactly as they are written.</summary>
    public string Exactly(string name, string meaning, string absent, params ReadOnlySpan<string> words)
    {
        var word = Choice(name, meaning, absent, words);
        return words.Contains(word) ? word : throw Wrong(name, "must be one of: " + Sorted(words));
    }

    /// <summary>An integer within bounds; the default when absent.</summary>
    public int Integer(string name, string meaning, int absent, int min, int max)
    {
        RecordField(name, () => new IntegerShape(meaning, min, max));
        return (int?)ReadInteger(name, min, max) ?? absent;
    }

    /// <summary>A number within bounds; the default when absent.</summary>
    public double Number(string name, string meaning, double absent, double min, double max)
    {
        RecordField(name, () => new NumberShape(meaning, min, max));
        if (!TryGetProperty(name, out var value)) return absent;
        return value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var number) && number >= min && number <= max
            ? number
            : throw Wrong(name, string.Create(CultureInfo.InvariantCulture, $"must be a number from {min} to {max}"));
    }

    /// <summary>A boolean; null when absent.</summary>
    public bool? Flag(string name, string meaning)
    {
        RecordField(name, () => new BooleanShape(meaning));
        return ReadBoolean(name);
    }

    /// <summary>A moment in RFC 3339; null when absent or null.</summary>
    public DateTimeOffset? Moment(string name, string meaning)
    {
        RecordField(name, () => new MomentShape(meaning));
        if (!TryGetNonNull(name, out var value)) return null;
        return ParseTime(name, ToText(value) ?? "") is { Year: >= 2000 and < 9000 } moment
            ? moment.AddTicks(-(moment.UtcTicks % TimeSpan.TicksPerMillisecond))
            : throw Wrong(name, InvalidTimeMessage);
    }

    /// <summary>Labels; the default when absent.</summary>
    /// <param name="name">The field.</param>
    /// <param name="meaning">What it means.</param>
    /// <param name="absent">The default; then an empty list is wrong. Null: nothing, an empty list and null are all the same.</param>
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

    /// <summary>The fields of an object within the body; of an empty one when absent or null.</summary>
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

    /// <summary>The members of an object within the body, each read as one; none when absent or null.</summary>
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

    /// <summary>The objects of a list, each read with its place in it.</summary>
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

    /// <summary>Text that has to be one of some words: what is no text, or an empty one, is none of them, and the answer names them.</summary>
    /// <param name="name">The field.</param>
    /// <param name="meaning">What it means.</param>
    /// <param name="absent">The default; null when it must be given.</param>
    /// <param name="words">The words, for documents; none where they can be combined.</param>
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

    /// <summary>How the contract compares providers and states: trimmed, lower case, dashes as underscores.</summary>
    public static string Word(string text) => text.Trim().ToLowerInvariant().Replace('-', '_');

    /// <summary>An error that names a field.</summary>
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

    /// <summary>What is read of a required field that is absent, while fields are asked for.</summary>
    private T Missing<T>(string name, T shown, string problem = "is required") => IsRecording ? shown : throw Wrong(name, problem);

    // An empty object within a list may break the rules between its fields.
    private static void Try<T>(PublicFields fields, Func<PublicFields, T> read)
    {
        try
        {
            read(fields);
        }
        catch (ContractViolationException)
        {
            // Its fields are known by now.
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
