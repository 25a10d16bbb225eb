using System.ComponentModel.DataAnnotations;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Requests;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Adds the rules of <see cref="RequestChecker"/> to the generated schema of a request.</summary>
internal static class RequestSchemaEditor
{
    public static void DescribeFields(OpenApiSchema request, IReadOnlyList<RequestField> fields)
    {
        request.AdditionalPropertiesAllowed = false;
        request.Required = fields.Where(field => field.IsRequired).Select(field => field.Name).ToHashSet();
        foreach (var field in fields)
        {
            var schema = (OpenApiSchema)request.Properties![field.Name];
            schema.Description = field.Description;
            DescribeInPlace(schema);
            DescribeLimits(schema, field);
            AllowNull(schema, !field.IsRequired);
        }
    }

    public static void AllowNull(OpenApiSchema schema, bool isAllowed)
    {
        schema.Type = isAllowed ? schema.Type | JsonSchemaType.Null : schema.Type & ~JsonSchemaType.Null;
        schema.Enum = schema.Enum?.Where(value => value is not null && !value.IsJsonNullSentinel()).ToList();
        if (isAllowed) schema.Enum?.Add(JsonNullSentinel.JsonNull);
    }

    // The generator moves a schema to the components if its metadata has a name. Clients name nested objects after their path instead.
    private static void DescribeInPlace(OpenApiSchema schema)
    {
        schema.Metadata?.Clear();
        if (schema.Enum is { Count: > 0 }) schema.Type = JsonSchemaType.String;
        if (schema.Items is OpenApiSchema item) DescribeInPlace(item);
    }

    private static void DescribeLimits(OpenApiSchema schema, RequestField field)
    {
        schema.MaxLength = field.Type == typeof(string) ? field.MaxLength : null;
        schema.MaxItems = field.IsList ? field.MaxLength : null;
        schema.MaxProperties = field.IsDictionary ? field.MaxLength : null;
        if (field.Type == typeof(string) && (field.IsRequired || field.FindRule<NameAttribute>() is not null)) schema.MinLength = 1;
        if (field.FindRule<NameListAttribute>() is { } names && schema.Items is OpenApiSchema item)
            (item.MinLength, item.MaxLength) = (1, names.MaxItemLength);
        if (field.FindRule<AllowedValuesAttribute>() is { } allowed)
            schema.Enum = [.. allowed.Values.OfType<string>().Select(value => (JsonNode)value)];
        if (field.Range is not var (min, max)) return;
        schema.Minimum = min.ToString(CultureInfo.InvariantCulture);
        schema.Maximum = max == long.MaxValue ? null : max.ToString(CultureInfo.InvariantCulture);
    }
}
