using System.Reflection;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Runbooks.Schema;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>
/// A handler parameter with the request's query. Unlike <c>[AsParameters]</c>, it uses the names, enum values and defaults of a JSON body.
/// </summary>
internal sealed class Query<T>(T value) : IEndpointParameterMetadataProvider
    where T : class, IApiRequest
{
    public T Value => value;

    public static Query<T> From(HttpContext context) => new((T)context.Features.GetRequiredFeature<CheckedQuery>().Value);

    public static ValueTask<Query<T>?> BindAsync(HttpContext context) => new(From(context));

    static void IEndpointParameterMetadataProvider.PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        RouteDescription.From(builder).QueryType = typeof(T);
}

/// <summary>The request feature that holds the query's record.</summary>
internal sealed record CheckedQuery(object Value)
{
    private const int MaxValueLength = 256;

    /// <summary>Converts the query to JSON, and checks it like a body.</summary>
    public static CheckedQuery Create(HttpContext context, RouteDescription route, FieldErrors errors)
    {
        var fields = RequestField.ListFor(route.QueryType!);
        var json = new JsonObject();
        foreach (var field in fields)
        {
            var values = context.Request.Query[field.Name];
            if (route.UsesPlainErrors) values = Normalize(values, field);
            if (values.Count == 0) continue;
            if (FindProblem(values, field) is { } problem) errors.Fail(field.Name, problem);
            else if (field.IsList) json[field.Name] = new JsonArray([.. values.Select(text => ToJson(text ?? "", field.ItemType))]);
            else json[field.Name] = ToJson(values[0] ?? "", field.Type);
        }

        var valid = new RequestChecker(context, errors).Check(JsonElement.Parse(json.ToJsonString()), route.QueryType!);
        if (!route.IgnoresUnknownQuery) ReportUnknownParameters(context.Request, fields, errors);
        return new(JsonSerializer.Deserialize(valid, route.QueryType!, ApiJsonSerialization.Options)!);
    }

    /// <summary>
    /// Ignoring a misspelled filter would return more results than intended. Names that start with <c>_</c> are reserved for the client,
    /// for example for cache busting.
    /// </summary>
    private static void ReportUnknownParameters(HttpRequest request, IReadOnlyList<RequestField> fields, FieldErrors errors)
    {
        var known = fields.Select(field => field.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var name in request.Query.Keys.Where(name => !known.Contains(name) && !name.StartsWith('_')))
            errors.Fail(name, DescribeUnknown(name, known));
    }

    /// <summary>The assurance contract ignores a blank value, surrounding whitespace, a plus sign and the case of a Boolean.</summary>
    private static StringValues Normalize(StringValues values, RequestField field)
    {
        if (values.Count == 0 || string.IsNullOrWhiteSpace(values[0])) return StringValues.Empty;
        if (values.Count > 1) return values;
        var text = values[0]!.Trim();
        if (field.Type == typeof(bool)) return text.ToLowerInvariant();
        if (field.Type == typeof(int) && int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return number.ToString(CultureInfo.InvariantCulture);
        return text;
    }

    private static string DescribeUnknown(string name, HashSet<string> knownNames)
    {
        if (knownNames.Count == 0) return "is not supported: this endpoint takes no parameters";
        var hint = SpellingSuggester.FindClosestMatch(name, knownNames) is { } suggestion ? $" Did you mean {suggestion}?" : "";
        return $"is not a known parameter.{hint} Supported parameters: {string.Join(", ", knownNames.Order(StringComparer.Ordinal))}";
    }

    private static string? FindProblem(StringValues values, RequestField field)
    {
        if (!field.IsList && values.Count > 1) return "must be specified only once";
        if (field.IsList && values.Count > field.MaxLength) return $"must be specified at most {field.MaxLength} times";
        var isInvalid = values.Any(text => text is not null && (text.Length > MaxValueLength || text.Contains('\0', StringComparison.Ordinal)));
        return isInvalid ? $"must have at most {MaxValueLength} characters and must not contain NUL" : null;
    }

    // Text of the wrong type stays a string, and the check then reports it.
    private static JsonNode ToJson(string text, Type type)
    {
        if (type == typeof(bool) && text is ("true" or "false")) return text == "true";
        var isInteger = type == typeof(int) || type == typeof(long);
        if (isInteger && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return number;
        return text;
    }
}
