using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Names the generated schemas, and adds what ASP.NET cannot see: custom JSON converters, and which members are always present.</summary>
internal sealed class SchemaTransformer : IOpenApiSchemaTransformer, IOpenApiDocumentTransformer
{
    private readonly ConcurrentDictionary<string, JsonTypeInfo> _responseTypes = new(StringComparer.Ordinal);

    /// <summary>Returns the name under which objects and enums are defined. Other types have none, and are described in place.</summary>
    public string? GetSchemaName(JsonTypeInfo info)
    {
        var type = Nullable.GetUnderlyingType(info.Type) ?? info.Type;
        if (!type.IsEnum && info.Kind != JsonTypeInfoKind.Object) return null;
        var name = type.GetCustomAttribute<SchemaNameAttribute>()?.Name ?? WireSchemaGenerator.GetSchemaName(type);
        if (type.IsAssignableTo(typeof(IApiRequest))) return name;
        var first = _responseTypes.GetOrAdd(name, info.Options.GetTypeInfo(type)).Type;
        return first == type ? name : throw new InvalidOperationException($"{type} and {first} have the same schema name, {name}");
    }

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var declared = context.JsonTypeInfo.Type;
        var info = context.JsonTypeInfo.Options.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        // The API does not promise the width of a number.
        if (schema.Format is "int32" or "int64" or "double") schema.Format = null;
        DescribeConvertedType(schema, declared);
        // The generator omits the items of a list if they have a custom converter.
        if (schema.Items is null && schema.Type?.HasFlag(JsonSchemaType.Array) == true && info.ElementType is { } item)
            schema.Items = DescribeConvertedType(new(), item);
        if (info.Type.IsAssignableTo(typeof(IApiRequest))) RequestSchemaEditor.DescribeFields(schema, RequestField.ListFor(info.Type));
        return Task.CompletedTask;
    }

    public Task TransformAsync(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken cancellationToken)
    {
        foreach (var (name, component) in document.Components!.Schemas!)
        {
            if (component is not OpenApiSchema schema || !_responseTypes.TryGetValue(name, out var info)) continue;
            // Nullability is declared where the schema is referenced.
            schema.Type &= ~JsonSchemaType.Null;
            schema.Enum = schema.Enum?.Where(value => value is not null && !value.IsJsonNullSentinel()).ToList();
            // Responses contain every property, except those that are omitted when they have their default value.
            schema.Required = info.Properties.Where(p => p.ShouldSerialize is null && p.Get is not null).Select(p => p.Name).ToHashSet();
            // The generator overlooks that a computed property can be null.
            foreach (var property in info.Properties.Where(p => p.IsGetNullable))
            {
                if (schema.Properties!.TryGetValue(property.Name, out var value) && value is OpenApiSchemaReference)
                    schema.Properties[property.Name] = new OpenApiSchema { OneOf = [new OpenApiSchema { Type = JsonSchemaType.Null }, value] };
            }
        }

        return Task.CompletedTask;
    }

    private static OpenApiSchema DescribeConvertedType(OpenApiSchema schema, Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var orNull = type == declared ? default : JsonSchemaType.Null;
        var isStringId = type.GetInterfaces().Any(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IStringId<>));
        if (type == typeof(DateTimeOffset)) schema.Format = "date-time";
        if (type == typeof(DateTimeOffset) || isStringId) schema.Type = JsonSchemaType.String | orNull | GetNullFlag(schema);
        if (type == typeof(SessionId)) schema.Type = JsonSchemaType.Integer | orNull | GetNullFlag(schema);
        if (type == typeof(ScheduleInputs)) schema.Type = JsonSchemaType.Object;
        if (type != typeof(StepCommand)) return schema;
        var words = new OpenApiSchema { Type = JsonSchemaType.Array, Items = new OpenApiSchema { Type = JsonSchemaType.String } };
        schema.OneOf = [words, new OpenApiSchema { Type = JsonSchemaType.String }];
        return schema;
    }

    private static JsonSchemaType GetNullFlag(OpenApiSchema schema) => schema.Type.GetValueOrDefault() & JsonSchemaType.Null;
}
