namespace Cavra.Actors.Redaction.Secrets;

/// <summary>Reads the fields of a JSON credential without copying a value to the managed heap.</summary>
internal static class JsonCredentialReader
{
    /// <summary>Returns false if the text is not one JSON object.</summary>
    internal static bool TryReadFields(ReadOnlySpan<byte> json, CredentialFieldSelector fields)
    {
        var buffer = PinnedArrayAllocator.Allocate<byte>(json.Length);
        try
        {
            ReadFields(json, fields, buffer);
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

    private static void ReadFields(ReadOnlySpan<byte> json, CredentialFieldSelector fields, Span<byte> buffer)
    {
        var reader = new Utf8JsonReader(json);
        var (name, nameStart, secretDepth) = ("", -1, int.MaxValue);
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.PropertyName:
                    nameStart = (int)reader.TokenStartIndex;
                    name = CredentialFieldSelector.DecodeNameIfSafe(reader.ValueSpan);
                    if (name is null) fields.AddSecretText(reader.ValueSpan);
                    name ??= "";
                    continue;
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    if (CredentialFieldClassifier.IsSecretGroup(name)) secretDepth = Math.Min(secretDepth, reader.CurrentDepth);
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    if (reader.CurrentDepth == secretDepth) secretDepth = int.MaxValue;
                    break;
                case JsonTokenType.String or JsonTokenType.Number:
                    var kind = reader.CurrentDepth > secretDepth ? CredentialFieldKind.Secret : CredentialFieldClassifier.ClassifyByName(name);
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
