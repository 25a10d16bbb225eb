namespace Cavra.Actors.Redaction.Secrets;

/// <summary>Reads the fields of a JSON credential without copying a value to the managed heap.</summary>
internal static class JsonFieldReader
{
    /// <summary>Returns false if the text is not one JSON object.</summary>
    internal static bool TryRead(ReadOnlySpan<byte> json, CredentialFields fields)
    {
        var buffer = Pinned.Make<byte>(json.Length);
        try
        {
            Read(json, fields, buffer);
            return true;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
        finally
        {
            Array.Clear(buffer);
        }
    }

    private static void Read(ReadOnlySpan<byte> json, CredentialFields fields, Span<byte> buffer)
    {
        var reader = new Utf8JsonReader(json);
        var (name, nameStart, secretDepth) = ("", -1, int.MaxValue);
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.PropertyName:
                    nameStart = (int)reader.TokenStartIndex;
                    name = CredentialFields.ReadName(reader.ValueSpan);
                    if (name is null) fields.Add(reader.ValueSpan);
                    name ??= "";
                    continue;
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    if (FieldNames.IsSecretGroup(name)) secretDepth = Math.Min(secretDepth, reader.CurrentDepth);
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    if (reader.CurrentDepth == secretDepth) secretDepth = int.MaxValue;
                    break;
                case JsonTokenType.String or JsonTokenType.Number:
                    var kind = reader.CurrentDepth > secretDepth ? FieldKind.Secret : FieldNames.Classify(name);
                    var source = json[(nameStart >= 0 ? nameStart : (int)reader.TokenStartIndex)..(int)reader.BytesConsumed];
                    fields.AddField(kind, reader.ValueSpan, source);
                    if (reader.ValueIsEscaped) fields.AddField(kind, buffer[..reader.CopyString(buffer)], source);
                    break;
                default:
                    break;
            }

            (name, nameStart) = ("", -1);
        }
    }
}
