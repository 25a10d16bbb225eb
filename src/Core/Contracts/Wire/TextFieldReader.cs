namespace Cavra.Actors.Wire;

/// <summary>Reads fields whose values are all strings and whose names ignore case, such as query parameters or configuration settings.</summary>
/// <param name="integerStyles">The accepted integer syntax.</param>
public abstract class TextFieldReader(NumberStyles integerStyles = NumberStyles.None) : FieldReader<string>(StringComparer.OrdinalIgnoreCase)
{
    /// <summary>Reads a string. Returns null if the field is absent or invalid.</summary>
    public string? ReadText(string name)
    {
        MarkAsKnown(name);
        return FindText(name);
    }

    /// <summary>Looks up and validates a field's text. Returns null if the field is absent or invalid.</summary>
    protected abstract string? FindText(string name);

    /// <inheritdoc/>
    protected sealed override bool TryGetValue(string name, out string value)
    {
        var text = ReadText(name);
        value = text ?? "";
        return text is not null;
    }

    /// <inheritdoc/>
    protected override bool? ToBoolean(string value) => bool.TryParse(value, out var flag) ? flag : null;

    /// <inheritdoc/>
    protected sealed override long? ToInteger(string value) =>
        long.TryParse(value, integerStyles, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <inheritdoc/>
    protected sealed override string ToText(string value) => value;
}
