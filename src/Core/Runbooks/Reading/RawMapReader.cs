namespace Cavra.Actors.Runbooks.Reading;

/// <summary>
/// Reads typed values from a mapping node. A value of the wrong type is treated as absent, because schema validation has already reported
/// it.
/// </summary>
internal readonly struct RawMapReader(RawMap map)
{
    public IReadOnlyList<RawField> Fields => map.Fields;

    public bool HasField(string name) => map[name] is not null;

    public string? GetString(string name) => map[name] is RawScalar { Scalar: not ScalarKind.Null } scalar ? scalar.Text : null;

    public bool GetBoolean(string name, bool defaultValue = false) =>
        map[name] is RawScalar { Scalar: ScalarKind.Boolean } scalar ? scalar.Text.Equals("true", StringComparison.OrdinalIgnoreCase) : defaultValue;

    public int? GetInt32(string name) =>
        map[name] is RawScalar { Scalar: ScalarKind.Integer } scalar && int.TryParse(scalar.Text, CultureInfo.InvariantCulture, out var value)
            ? value
            : null;

    public double? GetDouble(string name) =>
        map[name] is RawScalar { Scalar: ScalarKind.Integer or ScalarKind.Number } scalar
        && double.TryParse(scalar.Text, CultureInfo.InvariantCulture, out var value) ? value : null;

    public TimeSpan? GetDuration(string name) => GetString(name) is { } text && DurationFormat.TryParse(text, out var value) ? value : null;

    public TEnum? GetEnum<TEnum>(string name) where TEnum : struct, Enum =>
        GetString(name) is { } text && Enum.TryParse<TEnum>(text, ignoreCase: true, out var value) && Enum.IsDefined(value) ? value : null;

    public RawMapReader? GetMap(string name) => map[name] is RawMap inner ? new RawMapReader(inner) : null;

    public IReadOnlyList<RawNode> GetList(string name) => map[name] is RawList list ? list.Items : [];

    /// <summary>Returns the strings of a list field. A single string is treated as a one-item list.</summary>
    public ImmutableArray<string> GetStringOrList(string name) => GetString(name) is { } value ? [value] : GetStringList(name);

    public ImmutableArray<string> GetStringList(string name) =>
        [.. GetList(name).OfType<RawScalar>().Where(s => s.Scalar != ScalarKind.Null).Select(s => s.Text)];
}
