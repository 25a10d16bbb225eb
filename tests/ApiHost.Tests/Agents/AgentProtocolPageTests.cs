using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers.Channel;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>
/// The tables of docs/reference/agent-protocol.md are made from the frames' records, the routes and the codes. The text between them is not.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed partial class AgentProtocolPageTests(ApiFixture fixture)
{
    private const string Page = "docs/reference/agent-protocol.md";
    private static readonly string[] Common = ["type", "message_id", "idempotency_key", "traceparent"];
    private static readonly string[] OfSession = ["session_id", "assignment_id", "session_idempotency_key"];

    [Fact]
    public void ProtocolPage_SaysWhatTheCodeSays()
    {
        var page = File.ReadAllText(Path.Combine(GeneratedDocument.Root, Page));
        page = Put(page, "requests", Requests());
        page = Put(page, "common", Table(Rows(FrameSchemaProvider.GetDocumentedSchema(FrameKind.All[0]), "", n => Common.Concat(OfSession).Contains(n), [])));
        var described = new HashSet<string>(StringComparer.Ordinal);
        page = Put(page, "frames", string.Join('\n', FrameKind.All.Select(kind => Frame(kind, described))));
        page = Put(page, "codes", Lines(
            "Code | Retry | Description", AckCodes.All.Select(c => $"`{c.Code}` | {(c.IsRetryable ? "yes" : "no")} | {c.Description}")));
        page = Put(page, "ends", Lines(
            "Close code | Reason | Description", ChannelCloseReasons.All.Select(e => $"{e.Code} | {e.Reason} | {e.Description}")));
        GeneratedDocument.Difference(Page, page).ShouldBeNull();
    }

    private static string Put(string page, string part, string made)
    {
        var begin = page.IndexOf($"<!-- {part}:", StringComparison.Ordinal);
        begin.ShouldBeGreaterThan(0, part);
        var from = page.IndexOf('\n', begin) + 1;
        return page[..from] + "\n" + made + "\n" + page[page.IndexOf("<!-- end -->", from, StringComparison.Ordinal)..];
    }

    private string Requests()
    {
        var text = new StringBuilder("| Request | Description |\n|---|---|\n");
        var details = new StringBuilder();
        foreach (var endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>())
        {
            if (!EndpointAuthorizationSummary.FromEndpoint(endpoint)!.IsWorker) continue;
            var doc = endpoint.Metadata.GetMetadata<RouteDoc>()!;
            var request = $"{endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods[0]} /{endpoint.RoutePattern.RawText!.Trim('/')}";
            text.Append($"| `{request}` | {doc.Summary} |\n");
            if (doc.Body is null && doc.QueryParameters.IsEmpty) continue;
            details.Append($"\n### `{request}`\n\nExample response: `{doc.ResponseExample}`\n\n");
            details.Append(doc.Body is null ? "Query parameters:\n\n" : "Request fields:\n\n");
            if (doc.Body?.Name == "StepResult") details.Append("This request has the same fields as the `session.result` frame.\n");
            else details.Append(Table(doc.Body?.Schema is { } schema
                ? Rows(schema(), "", _ => true, null)
                : doc.QueryParameters.Select(
                    f => (Name(f.Name, f.Required), SchemaDescriptionFormatter.DescribeSchema(JsonNode.Parse(f.Schema)!), f.Description))));
        }

        return text.Append(details).ToString();
    }

    private static string Frame(FrameKind kind, HashSet<string> described)
    {
        var schema = FrameSchemaProvider.GetDocumentedSchema(kind);
        var way = kind is { IsSentByWorker: true, IsSentToWorker: true } ? "in both directions" : kind.IsSentByWorker ? "from the worker" : "to the worker";
        string[] shared = kind.Type.IsAssignableTo(typeof(SessionFrame)) ? [.. Common, .. OfSession] : Common;
        return $"### `{kind.Name}`, {way}\n\n{Table(Rows(schema, "", n => !shared.Contains(n), described))}";
    }

    private static string Name(string name, bool isRequired) => isRequired ? $"**`{name}`**" : $"`{name}`";

    /// <summary>A table of the members that need words, and the names of those that do not. Types and limits are for the schema to say.</summary>
    private static string Table(IEnumerable<(string Name, string Value, string Meaning)> members)
    {
        var rows = members.Select(m => (m.Name, Words: Choice().Match(m.Value), m.Meaning)).ToList();
        var plain = rows.Where(r => !r.Words.Success && r.Meaning.Split(' ').Length < 4 || r.Meaning == "As in the command.").ToList();
        var table = rows.Except(plain).Select(r => $"{r.Name} | {(r.Words.Success ? $"{r.Words.Value}. " : "")}{r.Meaning}").ToList();
        var text = table.Count == 0 ? "" : $"| Field | Description |\n|---|---|\n{string.Concat(table.Select(r => $"| {r} |\n"))}";
        return text
            + (plain.Count == 0
                ? ""
                : $"{(table.Count == 0 ? "This message contains the fields " : "\nOther fields: ")}"
                    + $"{string.Join(", ", plain.Select(r => r.Name))}.\n");
    }

    private static string Lines(string head, IEnumerable<string> rows) =>
        $"| {head} |\n|---|---|---|\n" + string.Concat(rows.Select(r => $"| {r} |\n"));

    /// <summary>A row for each member; objects inside are described once, and the plan's steps by their schema.</summary>
    /// <param name="described">What is described already; null to leave all objects out.</param>
    private static IEnumerable<(string Name, string Value, string Meaning)> Rows(
        JsonNode schema, string path, Func<string, bool> isWanted, HashSet<string>? described)
    {
        var required = schema["required"]?.AsArray().Select(r => (string)r!).ToList() ?? [];
        foreach (var (name, member) in schema["properties"]!.AsObject())
        {
            if (!isWanted(name) || name == "type") continue;
            var meaning = (string?)member!["description"];
            meaning.ShouldNotBeNullOrEmpty($"{schema["title"]} {path}{name}");
            yield return (Name(path + name, required.Contains(name)), SchemaDescriptionFormatter.DescribeSchema(member), meaning!);
            if (described is null || name == "runbook_steps") continue;
            var inner = member["items"] is { } item ? (item, $"{path}{name}[].") : (member, $"{path}{name}.");
            if (inner.Item1["properties"] is null || !described.Add(inner.Item1.ToJsonString())) continue;
            foreach (var row in Rows(inner.Item1, inner.Item2, _ => true, described)) yield return row;
        }
    }

    // One of several words, as opposed to "an integer of at least 1".
    [GeneratedRegex("^(?!true or false)[a-z_-]+(, [a-z_-]+)* or [a-z_-]+(?=$|, or null$)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Choice();
}
