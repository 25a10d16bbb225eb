using System.Buffers;
using System.ComponentModel.DataAnnotations;
using System.Runtime.InteropServices;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>
/// Finds all unknown and invalid fields of a JSON object. The serializer stops at the first, so ASP.NET cannot list them
/// (docs/adr/0023-minimal-apis.md).
/// </summary>
internal sealed class RequestChecker(HttpContext context, FieldErrors errors)
{
    private const int MaxReportedNameLength = 100;

    /// <summary>Checks a body whose fields come from a table. Returns the values of the fields that are present and valid.</summary>
    public static Dictionary<string, object> ReadFields(HttpContext context, JsonElement body, IReadOnlyList<RequestField> fields, FieldErrors errors)
    {
        var checker = new RequestChecker(context, errors);
        var values = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var (field, json) in checker.ListPresentFields(body, fields, ""))
        {
            if (checker.ReadValue(json, field, field.Name) is { } value) values[field.Name] = value;
        }

        return values;
    }

    /// <summary>Masks the secrets in a string and truncates the result to <paramref name="maxLength"/> characters.</summary>
    public static string MaskSecrets(HttpContext context, string text, int maxLength)
    {
        if (text.Length == 0) return text;
        using var redactor = new Redactor(context.RequestServices.GetRequiredService<RedactionRules>());
        var masked = redactor.MaskText(text);
        // A mask can be longer than the value that it replaces.
        if (masked.Length <= maxLength) return masked;
        return masked[..(char.IsHighSurrogate(masked[maxLength - 1]) ? maxLength - 1 : maxLength)];
    }

    /// <summary>Checks an object against a request record. Returns its JSON without null and invalid fields, which can always be bound.</summary>
    /// <param name="prefix">The path of a nested object, with a final dot.</param>
    public byte[] Check(JsonElement json, Type type, string prefix = "")
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            foreach (var (field, value) in ListPresentFields(json, RequestField.ListFor(type), prefix))
            {
                if (field.ItemType.IsAssignableTo(typeof(IApiRequest))) CopyNestedField(writer, value, field, prefix + field.Name);
                else CopyField(writer, value, field, prefix + field.Name);
            }

            writer.WriteEndObject();
        }

        if (type.IsAssignableTo(typeof(IValidatableObject)))
            Validate((IValidatableObject)JsonSerializer.Deserialize(buffer.WrittenSpan, type, ApiJsonSerialization.Options)!, prefix);
        return buffer.WrittenSpan.ToArray();
    }

    private List<(RequestField Field, JsonElement Value)> ListPresentFields(JsonElement json, IReadOnlyList<RequestField> fields, string prefix)
    {
        List<(RequestField Field, JsonElement Value)> present = [];
        List<string> unknown = [];
        foreach (var property in json.EnumerateObject())
        {
            var field = fields.FirstOrDefault(known => property.NameEquals(known.Name));
            if (field is null) unknown.Add(ReportUnknownField(property.Name, fields, prefix));
            else if (property.Value.ValueKind != JsonValueKind.Null) present.Add((field, property.Value));
        }

        foreach (var missing in fields.Where(field => field.IsRequired && !present.Exists(entry => entry.Field == field)))
        {
            if (!errors.Contains(prefix + missing.Name)) errors.Fail(prefix + missing.Name, "is required");
        }

        if (prefix.Length == 0 && unknown.Count > 0) errors.Cause = new(CauseKinds.UnknownFields) { Names = [.. unknown.Distinct()] };
        return present;
    }

    private string ReportUnknownField(string name, IReadOnlyList<RequestField> fields, string prefix)
    {
        var path = prefix + name[..Math.Min(name.Length, MaxReportedNameLength)];
        var message = SpellingSuggester.FormatUnknownFieldError(name, fields.Select(field => field.Name));
        // An unknown field of a nested object makes the field that holds the object invalid.
        if (prefix.Length == 0) errors.FailUnknown(path, message);
        else errors.Fail(path, message);
        return path;
    }

    private object? ReadValue(JsonElement json, RequestField field, string path)
    {
        var (value, problem) = FieldValueReader.Read(json, field, context.RequestServices);
        if (problem is not null) errors.Fail(path, problem);
        return value is string text && field.FindRule<MaskedAttribute>() is { } masked ? MaskSecrets(context, text, masked.Length) : value;
    }

    private void CopyField(Utf8JsonWriter writer, JsonElement json, RequestField field, string path)
    {
        if (ReadValue(json, field, path) is not { } value) return;
        writer.WritePropertyName(field.Name);
        if (value is DateTimeOffset time) writer.WriteStringValue(time);
        else if (field.FindRule<MaskedAttribute>() is not null) writer.WriteStringValue((string)value);
        else writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(json), skipInputValidation: true);
    }

    private void CopyNestedField(Utf8JsonWriter writer, JsonElement json, RequestField field, string path)
    {
        if (!field.IsList)
        {
            if (CheckNested(json, field.Type, path) is not { } nested) return;
            writer.WritePropertyName(field.Name);
            writer.WriteRawValue(nested, skipInputValidation: true);
            return;
        }

        if (FieldValueReader.FindLengthProblem(json, field) is { } problem)
        {
            errors.Fail(path, problem);
            return;
        }

        writer.WriteStartArray(field.Name);
        foreach (var (index, item) in json.EnumerateArray().Index())
        {
            if (CheckNested(item, field.ItemType, $"{path}[{index}]") is { } nested) writer.WriteRawValue(nested, skipInputValidation: true);
        }

        writer.WriteEndArray();
    }

    private byte[]? CheckNested(JsonElement json, Type type, string path)
    {
        if (json.ValueKind == JsonValueKind.Object) return Check(json, type, path + ".");
        errors.Fail(path, "must be an object");
        return null;
    }

    private void Validate(IValidatableObject request, string prefix)
    {
        var items = new Dictionary<object, object?> { [typeof(HttpContext)] = context };
        var results = request.Validate(new(request, request.GetType().Name, context.RequestServices, items));
        foreach (var result in results) errors.Fail(prefix + result.MemberNames.First(), result.ErrorMessage!);
        errors.Cause ??= (results as FieldErrors)?.Cause;
    }
}

internal static class ValidationContextExtensions
{
    /// <summary>Returns the request whose record is being validated.</summary>
    public static HttpContext GetHttpContext(this ValidationContext context) => (HttpContext)context.Items[typeof(HttpContext)]!;
}
