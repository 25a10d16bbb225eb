namespace Cavra.Actors.Client.Generator;

/// <summary>Writes a class for each path, with a property or indexer for each path below it and methods for its operations.</summary>
internal sealed class ResourceWriter(ModelWriter models)
{
    private readonly StringBuilder _source = new();

    public string Write(ResourceNode root)
    {
        var members = FormatChildren(root, "Resources.", "");
        return $"namespace Cavra.Actors.Client\n{{\npublic sealed partial class CavraClient\n{{\n{members}}}\n}}\n\n"
            + $"namespace Cavra.Actors.Client.Resources\n{{{_source}}}\n";
    }

    private static JsonElement GetSuccessContent(JsonElement operation) => operation.Get("responses").GetMembers()[0].Value.Get("content");

    private static string GetResponseSchemaName(JsonElement operation) =>
        GetSuccessContent(operation).Get("application/json").Get("schema").GetReference();

    /// <summary>Formats a method, and an overload without options if the operation has any.</summary>
    /// <param name="start">The method's declaration up to its options, such as <c>Task PutAsync(HostRequest body, </c>.</param>
    /// <param name="call">The method's body up to its last two arguments.</param>
    private static string FormatOverloads(string comment, string start, string? options, string call)
    {
        const string Token = "CancellationToken cancellationToken = default";
        var plain = $"{comment}    public {start}{Token}) => {call}null, cancellationToken);\n";
        // The priority lets a caller pass `new() { ... }` as the last argument.
        return options is null
            ? plain
            : $"{plain}{comment}    [System.Runtime.CompilerServices.OverloadResolutionPriority(1)]\n"
                + $"    public {start}{options}? options, {Token}) => {call}options, cancellationToken);\n";
    }

    private string FormatChildren(ResourceNode node, string qualifier, string path) => string.Concat(node.Children.Select(pair =>
    {
        var child = pair.Value;
        WriteResource(child);
        return child.Suffix is null
            ? $"    public {qualifier}{child.Name}Resource this[{child.ParameterType} id] => new(Transport, GetItemPath(id));\n"
            : $"    public {qualifier}{child.Name}Resource {pair.Key} => new(Transport, {path}\"{child.Suffix}\");\n";
    }));

    private void WriteResource(ResourceNode node)
    {
        var members = FormatChildren(node, "", "Path + ") + string.Concat(node.Operations.Select(operation => FormatOperation(node, operation)));
        var page = node.Operations.Where(o => o.Name == "get").Select(o => GetResponseSchemaName(o.Value)).FirstOrDefault("");
        var item = models.FindPageItem(page);
        var collection = item is null ? "" : $", IApiCollection<{item}>";
        var getAll = members.Contains(" GetAllAsync(", StringComparison.Ordinal) ? "GetAllAsync" : "GetAsync";
        if (item is not null)
            members += $"    async Task<IApiPage<{item}>> IApiCollection<{item}>.GetAllItemsAsync(CancellationToken cancellationToken) => "
                + $"await {getAll}(cancellationToken).ConfigureAwait(false);\n";
        var text = $"\npublic sealed partial class {node.Name}Resource(ApiTransport transport, string path) : ApiResource(transport, path){collection}\n"
            + $"{{\n{members}}}\n";
        _source.Append(text);
    }

    private string FormatOperation(ResourceNode node, JsonProperty entry)
    {
        var operation = entry.Value;
        var content = GetSuccessContent(operation);
        // Streams have handwritten methods that resume after a disconnect.
        if (content.Has("text/event-stream")) return "";
        var verb = entry.Name.ToPascalCase();
        var comment = operation.GetText("summary").ToMemberComment();
        var parameters = operation.Get("parameters").GetItems().FindAll(parameter => parameter.GetText("in") != "path");
        var options = parameters.Count == 0 ? null : models.WriteRequest(
            $"{node.Name}{verb}Options", "ApiOptions", parameters.Select(p => (p.GetText("name"), p.Get("schema"), p.GetText("description"))));
        if (verb == "Get" && !content.Has("application/json"))
            return FormatOverloads(comment, "Task<byte[]> GetAsync(", options, "GetBytesAsync(")
                + (options is null ? "" : $"    public string GetPath({options} options) => AddQuery(options);\n");

        var result = models.GetResponseType(GetResponseSchemaName(operation));
        var send = parameters.Exists(p => p.GetText("name") == "Idempotency-Key") ? "SendWithKeyAsync" : "SendAsync";
        var text = string.Concat(ListBodies(operation, node.Name + verb).Select(body => FormatOverloads(
            comment, $"Task<{result}> {verb}Async({body.Parameter}", options, $"{send}<{result}>(HttpMethod.{verb}, {body.Argument}, ")));
        if (verb != "Get" || !parameters.Exists(p => p.GetText("name") == "cursor") || models.FindPageItem(result) is not { } item) return text;
        return text
            + FormatOverloads("Get all pages as one".ToMemberComment(), $"Task<{result}> GetAllAsync(", options, $"GetAllPagesAsync<{result}>(")
            + FormatOverloads(comment, $"IAsyncEnumerable<{item}> ListAsync(", options, $"ListItemsAsync<{item}>(");
    }

    // Returns the ways to supply the operation's body.
    private List<(string Parameter, string Argument)> ListBodies(JsonElement operation, string name)
    {
        if (!operation.Has("requestBody")) return [("", "null")];
        var schema = operation.Get("requestBody").Get("content").Get("application/json").Get("schema");
        return schema.GetReference() switch
        {
            "" => [("HttpContent? body, ", "body")],
            "EmptyRequest" => [("", "new ApiRequest().ToContent()")],
            _ => [($"{models.GetRequestType(schema, name)} body, ", "body.ToContent()"), ("HttpContent body, ", "body")],
        };
    }
}
