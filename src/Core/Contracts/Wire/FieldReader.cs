namespace Cavra.Actors.Wire;

/// <summary>
/// Reads and validates named input fields. It remembers which fields were read, so that the others can be rejected as unknown.
/// A derived class supplies the values, and overrides <see cref="Fail"/> to stop at the first error instead of collecting all of them.
/// </summary>
/// <typeparam name="TValue">The unparsed value of a field.</typeparam>
/// <param name="nameComparer">Compares field names.</param>
public abstract class FieldReader<TValue>(StringComparer nameComparer)
{
    /// <summary>The error message for an invalid time.</summary>
    protected const string InvalidTimeMessage = "must be a time such as 2026-01-31T12:00:00Z";

    private readonly HashSet<string> _knownNames = new(nameComparer);

    public bool HasErrors => Errors is not null;

    /// <summary>The collected messages by field, or null if there are none.</summary>
    protected Dictionary<string, List<string>>? Errors { get; private set; }

    /// <summary>The fields that were read or passed to <see cref="MarkAsKnown"/>.</summary>
    protected IReadOnlySet<string> KnownNames => _knownNames;

    /// <summary>Accepts fields that are read elsewhere or deliberately ignored.</summary>
    public void MarkAsKnown(params ReadOnlySpan<string> names)
    {
        foreach (var name in names) _knownNames.Add(name);
    }

    /// <summary>Reports an invalid field.</summary>
    public virtual void Fail(string field, string message)
    {
        Errors ??= [];
        if (!Errors.TryGetValue(field, out var messages)) Errors[field] = messages = [];
        messages.Add(message);
    }

    /// <summary>Reports an invalid field and returns null as its value.</summary>
    public T? Fail<T>(string field, string message)
        where T : class
    {
        Fail(field, message);
        return null;
    }

    /// <summary>Gets a field's value and marks the field as known. Returns false if the field is absent.</summary>
    protected abstract bool TryGetValue(string name, out TValue value);

    /// <summary>Returns the value as a Boolean, or null if it is not one.</summary>
    protected abstract bool? ToBoolean(TValue value);

    /// <summary>Returns the value as an integer, or null if it is not one.</summary>
    protected abstract long? ToInteger(TValue value);

    /// <summary>Returns the value as a string, or null if it is not one.</summary>
    protected abstract string? ToText(TValue value);

    /// <summary>Gets a field's value, and reports a required field that is absent.</summary>
    protected bool TryRead(string name, bool required, out TValue value)
    {
        if (TryGetValue(name, out value)) return true;
        if (required) Fail(name, "is required");
        return false;
    }

    /// <summary>Reads and converts a field. Reports <paramref name="message"/> if the conversion returns null.</summary>
    /// <returns>The value, or null if the field is absent or invalid.</returns>
    protected T? ReadValue<T>(string name, Func<TValue, T?> convert, string message, bool required = false)
        where T : struct
    {
        if (!TryRead(name, required, out var value))
            return null;
        var converted = convert(value);
        if (converted is null) Fail(name, message);
        return converted;
    }

    protected bool? ReadBoolean(string name, bool required = false) => ReadValue(name, ToBoolean, "must be true or false", required);

    /// <summary>Reads an integer in an inclusive range.</summary>
    protected long? ReadInteger(string name, long min, long max, bool required = false, string? message = null) => ReadValue<long>(
        name,
        value => ToInteger(value) is { } number && number >= min && number <= max ? number : null,
        message ?? $"must be an integer from {min} to {max}",
        required);

    /// <summary>Reads an enum member by its wire name.</summary>
    protected T? ReadEnum<T>(string name, bool required = false)
        where T : struct, Enum => ReadValue<T>(
        name,
        value => ToText(value) is { } text && WireNames<T>.TryParse(text, out var member) ? member : null,
        "must be one of " + WireNames<T>.All,
        required);

    /// <summary>Converts a field's text to a UTC time. Returns null if the text is null or invalid.</summary>
    protected DateTimeOffset? ParseTime(string name, string? text)
    {
        if (text is null) return null;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            return time.ToUniversalTime();
        Fail(name, InvalidTimeMessage);
        return null;
    }
}
