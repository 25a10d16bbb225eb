namespace Cavra.Actors.Client.Generator;

/// <summary>Writes a class for each schema that an operation uses: a view for a response, and a builder for a request.</summary>
internal sealed class ModelWriter(JsonElement schemas)
{
    // A property cannot have the name of an inherited member.
    private static readonly string[] ReservedNames = ["Json", "Exists", "Equals", "Has", "Set", "Empty", "Parse", "Create"];
    private readonly HashSet<string> _written = new(StringComparer.Ordinal);
    private readonly StringBuilder _source = new();

    public string Source => _source.ToString();

    /// <summary>Returns the C# type of a named response schema, and writes its class.</summary>
    public string GetResponseType(string name) => GetReader(schemas.Get(name), name).Type;

    /// <summary>Returns the item type of a named schema that is a page of objects, otherwise null.</summary>
    public string? FindPageItem(string name) => FindPageItem(schemas.Get(name));

    /// <summary>Returns the C# type that a caller supplies for a request body, field or parameter, and writes its class.</summary>
    /// <param name="name">The class name to use if the schema is an inline object.</param>
    public string GetRequestType(JsonElement schema, string name)
    {
        if (schema.GetReference() is { Length: > 0 } reference) return GetRequestType(schemas.Get(reference), reference);
        return schema.GetKind() switch
        {
            "string" => "string",
            "integer" => "long",
            "number" => "double",
            "boolean" => "bool",
            "array" => $"IEnumerable<{GetRequestType(schema.Get("items"), name + "Item")}>",
            "object" when schema.Has("properties") =>
                WriteRequest(name, "ApiRequest", schema.Get("properties").GetMembers().Select(p => (p.Name, p.Value, p.Value.GetText("description")))),
            "object" when schema.Get("additionalProperties").GetKind() == "string" => "IEnumerable<KeyValuePair<string, string>>",
            "object" => "IEnumerable<KeyValuePair<string, ApiValue>>",
            _ => "ApiValue",
        };
    }

    /// <summary>Writes a class whose properties are all optional, and returns its name.</summary>
    public string WriteRequest(string name, string baseType, IEnumerable<(string Name, JsonElement Schema, string Description)> fields)
    {
        if (!_written.Add(name)) return name;
        var members = string.Concat(fields.Select(field =>
        {
            var type = GetRequestType(field.Schema, name + field.Name.ToPascalCase()) + "?";
            return $"{field.Description.ToMemberComment()}    public {type} {GetPropertyName(field.Name, name)} "
                + $"{{ get => ({type})GetField(\"{field.Name}\"); set => SetField(\"{field.Name}\", value); }}\n";
        }));
        _source.Append("\npublic sealed class ").Append(name).Append(" : ").Append(baseType).Append("\n{\n").Append(members).Append("}\n");
        return name;
    }

    private static string? FindPageItem(JsonElement schema) =>
        schema.Get("properties").Has("next_cursor") && schema.Get("properties").Get("items").Get("items").GetReference() is { Length: > 0 } item
            ? item
            : null;

    private static string GetPropertyName(string field, string owner)
    {
        var name = field.ToPascalCase();
        return name == owner || ReservedNames.Contains(name, StringComparer.Ordinal) ? name + "Value" : name;
    }

    /// <summary>Returns the C# type of a response value, and a function that turns an expression for its JSON into one for the value.</summary>
    private (string Type, Func<string, string> Read) GetReader(JsonElement schema, string name, bool isRequired = true)
    {
        schema = schema.WithoutNull();
        if (schema.GetReference() is { Length: > 0 } reference)
        {
            if (schemas.Get(reference).Has("enum")) WriteConstants(reference + "Values", schemas.Get(reference));
            return GetReader(schemas.Get(reference), reference);
        }

        var isNullable = !isRequired || schema.AllowsNull();
        return schema.GetKind() switch
        {
            "string" when schema.GetText("format") == "date-time" => ("DateTimeOffset?", json => $"ReadTime({json})"),
            "string" => ("string", json => $"ReadText({json})"),
            "integer" => isNullable ? ("long?", json => $"ReadInteger({json})") : ("long", json => $"ReadInteger({json}) ?? 0"),
            "number" => isNullable ? ("double?", json => $"ReadNumber({json})") : ("double", json => $"ReadNumber({json}) ?? 0"),
            "boolean" => schema.AllowsNull() ? ("bool?", json => $"ReadBoolean({json})") : ("bool", json => $"ReadBoolean({json}) ?? false"),
            "array" => GetCollectionReader("IReadOnlyList<", "ReadList", schema.Get("items"), name),
            "object" when schema.Has("properties") => (WriteView(name, schema), json => $"new {name}({json})"),
            "object" when schema.Get("additionalProperties").ValueKind == JsonValueKind.Object =>
                GetCollectionReader("IReadOnlyDictionary<string, ", "ReadMap", schema.Get("additionalProperties"), name),
            _ => ("ApiValue", json => $"new ApiValue({json})"),
        };
    }

    private (string Type, Func<string, string> Read) GetCollectionReader(string typePrefix, string method, JsonElement itemSchema, string name)
    {
        var item = GetReader(itemSchema, name + "Item");
        return ($"{typePrefix}{item.Type}>", json => $"{method}({json}, static item => {item.Read("item")})");
    }

    private string WriteView(string name, JsonElement schema)
    {
        if (!_written.Add(name)) return name;
        var required = schema.Get("required").GetItems().ConvertAll(field => field.GetString());
        var members = string.Concat(schema.Get("properties").GetMembers().Select(field =>
        {
            var (type, read) = GetReader(field.Value, name + field.Name.ToPascalCase(), required.Contains(field.Name));
            // Lists and objects are created once, so that a loop over their indexes stays linear.
            var cache = char.IsUpper(type[0]) && !type.EndsWith('?') ? "field ??= " : "";
            return $"    public {type} {GetPropertyName(field.Name, name)} => {cache}{read($"GetMember(\"{field.Name}\"u8)")};\n";
        }));
        var item = FindPageItem(schema);
        var page = item is null ? "" : $", IApiPage<{item}>";
        if (item is not null) members += $"    public static {name} FromItems(IEnumerable<{item}> items) => new(CreatePage(items));\n"
            + $"    public {name} WithItems(IEnumerable<{item}> items) => new(ReplaceItems(items));\n";
        var text = $$"""

            public sealed class {{name}}(JsonElement json) : ApiModel<{{name}}>(json), IApiModel<{{name}}>{{page}}
            {
                public static {{name}} Create(JsonElement json) => new(json);
            {{members}}}

            """;
        _source.Append(text);
        return name;
    }

    private void WriteConstants(string name, JsonElement schema)
    {
        if (!_written.Add(name)) return;
        var members = string.Concat(schema.Get("enum").GetItems().Select(value => value.GetString()!)
            .Select(value => $"    public const string {value.ToPascalCase()} = \"{value}\";\n"));
        _source.Append("\npublic static class ").Append(name).Append("\n{\n").Append(members).Append("}\n");
    }
}
