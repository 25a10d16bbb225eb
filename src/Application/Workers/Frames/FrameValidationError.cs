using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Application.Schemas;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>
/// A validation error in a frame: the location and the expected value. It never includes the received value or unknown field names, because
/// either may be secret.
/// </summary>
/// <param name="Path">A JSON path such as <c>$.checks[0].name</c>.</param>
/// <param name="Expected">A description of the valid values, such as <c>an integer from 1 to 10000</c>.</param>
public sealed record FrameValidationError(string Path, string Expected)
{
    private static readonly JsonDocumentOptions StrictOptions = new() { AllowDuplicateProperties = false, MaxDepth = 32 };

    /// <inheritdoc/>
    public override string ToString() => $"{Path} must be {Expected}";

    /// <summary>Creates the error for a member that violates the frame's constraints.</summary>
    public static FrameValidationError ForInvalidMember(FrameKind kind, string member)
    {
        var (path, schema, _) = ResolvePath(FrameSchemaProvider.GetSchema(kind), default, "." + member);
        return new(path, SchemaDescriptionFormatter.DescribeSchema(schema));
    }

    /// <summary>Creates the error for a frame type that workers may not send.</summary>
    public static FrameValidationError ForInvalidFrameType() =>
        new("$.type", SchemaDescriptionFormatter.JoinAlternatives([.. FrameKind.All.Where(k => k.IsSentByWorker).Select(k => k.Name)]));

    /// <summary>Creates the error for bytes that could not be deserialized.</summary>
    public static FrameValidationError ForUnreadableJson(ReadOnlyMemory<byte> utf8, JsonException? error)
    {
        try
        {
            using var document = JsonDocument.Parse(utf8, StrictOptions);
            var root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object) return new("$", "an object");
            var name = root.TryGetProperty("type", out var type) && type.ValueKind == JsonValueKind.String ? type.GetString() : null;
            return FrameKind.All.FirstOrDefault(k => k.IsSentByWorker && k.Name == name) is { } kind
                ? ForDeserializationFailure(kind, root, error)
                : ForInvalidFrameType();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return new("$", "UTF-8 JSON without duplicate keys");
        }
    }

    /// <summary>
    /// Creates the error for an object that could not be deserialized as the given kind of frame. The exception's path does not name a
    /// missing member, so that member is looked up in the schema.
    /// </summary>
    public static FrameValidationError ForDeserializationFailure(FrameKind kind, JsonElement root, JsonException? error)
    {
        var (path, schema, value) = ResolvePath(FrameSchemaProvider.GetSchema(kind), root, (error?.Path ?? "$")[1..]);
        if (value.ValueKind == JsonValueKind.Object && schema["required"] is JsonArray required
            && required.Select(r => (string)r!).FirstOrDefault(r => r != "type" && !value.TryGetProperty(r, out _)) is { } missing)
            return new($"{path}.{missing}", SchemaDescriptionFormatter.DescribeSchema(schema["properties"]![missing]!));
        return new(path, SchemaDescriptionFormatter.DescribeSchema(schema));
    }

    private static (string Path, JsonNode Schema, JsonElement Value) ResolvePath(JsonNode schema, JsonElement value, string path)
    {
        var resolvedPath = "$";
        foreach (Match part in PathSegmentRegex.Matches(path))
        {
            var isItem = part.Groups["at"].Success;
            if ((isItem ? schema["items"] : schema["properties"]?[part.Groups["name"].Value]) is not { } inner)
                break;
            var index = isItem ? int.Parse(part.Groups["at"].ValueSpan, System.Globalization.CultureInfo.InvariantCulture) : 0;
            value = value.ValueKind switch
            {
                JsonValueKind.Array when isItem && index < value.GetArrayLength() => value[index],
                JsonValueKind.Object when !isItem && value.TryGetProperty(part.Groups["name"].Value, out var member) => member,
                _ => default,
            };
            (schema, resolvedPath) = (inner, resolvedPath + part.Value);
        }

        return (resolvedPath, schema, value);
    }

    private static BoundedRegex PathSegmentRegex => field ??= new(@"\G(?:\.(?<name>[a-z_]+)|\[(?<at>[0-9]{1,6})\])", RegexOptions.ExplicitCapture);
}
