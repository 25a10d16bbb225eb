using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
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
    private const string PagePath = "docs/reference/agent-protocol.md";
    private static readonly string[] CommonFields = ["type", "message_id", "idempotency_key", "traceparent"];
    private static readonly string[] SessionFields = ["session_id", "assignment_id", "session_idempotency_key"];

    /// <summary>The opening paragraph of each section, by frame type or by the route's last literal segment (and method).</summary>
    private static readonly Dictionary<string, string> Purposes = new(StringComparer.Ordinal)
    {
        ["join"] = "`cavra worker join` sends this request. A token works for one key, and the request can be repeated with that key.",
        ["register"] =
            "A worker calls this endpoint to register with the server, or to update its registration. The server identifies the worker by the "
            + "name in its client certificate.",
        ["heartbeat"] = "A worker calls this endpoint at regular intervals to report that it is still online and which runs it is working on.",
        ["complete-step"] =
            "A worker can call this endpoint to report the result of a step over HTTP, instead of sending a `session.result` message over its "
            + "open connection to the server.",
        ["credentials"] =
            "A worker calls this endpoint to get the credentials that its current step needs. Each credential is leased, which means that it "
            + "is issued for a limited time. The server issues the credentials once for each attempt of a step, unless the worker reports that a response was lost.",
        ["notes"] =
            "The credentials for a step are leased, which means that they are issued for a limited time. A worker calls this endpoint to "
            + "report changes to those leases, such as a renewal or a revocation.",
        ["certificates"] =
            "A worker calls this endpoint to get short-lived SSH certificates so that its current step can log in to a host. The certificates "
            + "allow only the approved script to run.",
        ["kept-files"] =
            "A worker calls this endpoint to upload an artifact (a file that a step produced) in chunks of up to 1 MiB. In the path, `{id}` "
            + "is the run ID and `{sha256}` is the SHA-256 digest of the whole file. Send an empty request body to start the upload, and then "
            + "send each chunk as a request body. After all bytes are stored, send another empty body to complete the upload.",
        ["GET copy-chunks"] = "Chunks have 2 MiB, and their numbers replace the change number. Check the plan's hash before you write the file.",
        ["PUT copy-chunks"] = "After the content, store chunk 513 with the SHA-256 hash, a space and the size.",
        ["PUT sql-results"] = "A worker sends each page of a database step's result here instead of as output. The server encrypts and stores it.",
        ["PUT saved-objects"] =
            "A worker calls this endpoint before a step with `rollback: auto` changes a Kubernetes object. The request body is the worker's "
            + "record of the object, up to 2.5 MiB, which the server encrypts and stores. In the path, `{id}` is the run ID.",
        ["GET saved-objects"] =
            "During an automatic rollback, a worker calls this endpoint repeatedly to read the Kubernetes objects that a step saved. Each "
            + "call returns one object: the newest one whose sequence number is less than `position`. In the first call, set `position` to the "
            + "largest 64-bit integer. In each later call, use the `position` from the previous response. In the path, `{id}` is the run ID.",
        ["DELETE saved-objects"] =
            "A worker calls this endpoint to delete its record of a Kubernetes object, after it has restored the object or if the step did not "
            + "change the object. In the path, `{id}` is the run ID.",
        ["frames"] =
            "A worker that cannot use a WebSocket calls this endpoint to exchange JSON messages (frames) with the server by long polling. A "
            + "series of these requests forms one logical connection, called a channel. Send outgoing messages as a JSON array in the request "
            + "body.",
        ["session.assign"] =
            "The server sends this message to assign a run to a worker. It contains the run's plan, which is the list of steps to run. The "
            + "worker replies with `session.ack`.",
        ["session.ack"] = "The worker sends this message to accept or decline a run that the server assigned to it with `session.assign`.",
        ["session.preflight"] = "After it accepts a run, the worker checks whether it can run the steps, and reports the results in this message.",
        ["session.command"] = "The server sends this message to tell the worker to run one step, or to roll one back.",
        ["step.started"] = "The worker sends this message just before it starts the process for a step. The fields identify the step.",
        ["step.output"] =
            "The worker sends this message to stream a chunk of up to 32 KiB of a running step's output, or to report the step's progress on "
            + "its hosts.",
        ["output.ack"] =
            "The server sends this message to confirm that it has stored the output that the worker sent in `step.output` messages. The "
            + "worker does not need to resend that output.",
        ["session.result"] = "The worker sends this message to report the result of a step after all of the step's processes have exited.",
        ["session.cancel"] = "The server sends this message to tell the worker to stop a running step, or to stop working on a run altogether.",
        ["ack"] =
            "The server or the worker sends this message to acknowledge a message that it received. The `message_id` field identifies the "
            + "message that is being acknowledged.",
    };

    /// <summary>The explanation of each example response, by the last literal segment of the route.</summary>
    private static readonly Dictionary<string, string> Responses = new(StringComparer.Ordinal)
    {
        ["join"] = "The response contains the certificate, and whether the worker has connected with it.",
        ["register"] =
            "The response tells the worker how often to send heartbeats (`heartbeat_interval_s`), how long it can miss heartbeats before it is "
            + "marked offline (`offline_after_s`), and the path of the WebSocket to open (`channel`). `lease_ms` is how long the worker may "
            + "start new commands after it sends a heartbeat that the server answers with `may_start: true`.",
        ["heartbeat"] =
            "In the response, `revoked` lists the runs that are no longer assigned to the worker, which the worker must stop. `may_start` "
            + "indicates whether the worker may start new commands. If the request lists `shared_logins`, then `confirmed_logins` contains the "
            + "IDs of those that may stay open, and the worker must close the others.",
        ["complete-step"] = "In the response, `duplicate` is true if the server had already received this result.",
        ["credentials"] =
            "The response contains one lease for each credential. `ttl_s` is the lease's lifetime in seconds, and `value` is the "
            + "Base64-encoded secret. For a command in an investigation, a lease can also have a `sharing_token`, which allows the worker to "
            + "[reuse SSH logins](../adr/0039-shared-ssh-logins.md). A worker that logs in for every run can ignore it.",
        ["notes"] = "The response is the same even if a lease has already ended, so you can safely retry the request.",
        ["certificates"] = "The response contains the certificates in OpenSSH format.",
        ["kept-files"] = "In the response, `stored` is the number of bytes stored so far, and `whole` is true when the upload is complete.",
        ["GET copy-chunks"] = "The response is the chunk's raw bytes.",
        ["PUT copy-chunks"] = "You can safely retry the request.",
        ["PUT sql-results"] = "You can safely retry the request.",
        ["PUT saved-objects"] = "The server responds after the object is stored durably. You can safely retry the request.",
        ["GET saved-objects"] = "The response contains the record's `position` and Base64-encoded `content`, or is `{}` if no record is left.",
        ["DELETE saved-objects"] = "The response is the same even if the record was already deleted, so you can safely retry the request.",
        ["frames"] = "The response contains the server's messages in `frames`, and the `channel` and `next` values to use in your next request.",
    };

    [Fact]
    public async Task ProtocolPage_GeneratedTables_MatchCode()
    {
        var document = JsonNode.Parse((await fixture.Host.CreateClient(null).GetAsync("/openapi/v1.json")).Text)!;
        var page = File.ReadAllText(Path.Combine(GeneratedDocument.Root, PagePath));
        page = ReplaceSection(page, "requests", FormatRequests(document));
        page = ReplaceSection(page, "common", FormatFieldTable(GetFieldRows(FrameSchemaProvider.GetDocumentedSchema(FrameKind.All[0]), "", n => CommonFields.Concat(SessionFields).Contains(n), true)));
        page = ReplaceSection(page, "frames", string.Join('\n', FrameKind.All.Select(FormatFrameSection)));
        page = ReplaceSection(page, "codes", FormatThreeColumnTable(
            "Code | Retry | Description", AckCodes.All.Select(c => $"`{c.Code}` | {(c.IsRetryable ? "yes" : "no")} | {c.Description}")));
        page = ReplaceSection(page, "ends", FormatThreeColumnTable(
            "Close code | Reason | Description", ChannelCloseReasons.All.Select(e => $"{e.Code} | {e.Reason} | {e.Description}")));
        GeneratedDocument.CompareOrWrite(PagePath, page).ShouldBeNull();
    }

    private static string ReplaceSection(string page, string section, string content)
    {
        var markerIndex = page.IndexOf($"<!-- {section}:", StringComparison.Ordinal);
        markerIndex.ShouldBeGreaterThan(0, section);
        var contentStart = page.IndexOf('\n', markerIndex) + 1;
        return page[..contentStart] + "\n" + content + "\n" + page[page.IndexOf("<!-- end -->", contentStart, StringComparison.Ordinal)..];
    }

    private string FormatRequests(JsonNode document)
    {
        var text = new StringBuilder("| Request | Description |\n|---|---|\n");
        var details = new StringBuilder();
        foreach (var endpoint in fixture.Host.Api.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>())
        {
            if (!EndpointAuthorizationSummary.FromEndpoint(endpoint)!.IsWorker) continue;
            var doc = RouteDescription.From(endpoint);
            var request = $"{endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods[0]} /{endpoint.RoutePattern.RawText!.Trim('/')}";
            var operation = document["paths"]![request.Split(' ')[1]]![request.Split(' ')[0].ToLowerInvariant()]!;
            var bodyName = ((string?)operation["requestBody"]?["content"]?["application/json"]?["schema"]?["$ref"])?.Split('/')[^1];
            var query = operation["parameters"]?.AsArray().OfType<JsonNode>().Where(parameter => (string?)parameter["in"] == "query").ToList() ?? [];
            text.Append($"| `{request}` | {operation["summary"]} |\n");
            if (bodyName is null && query.Count == 0) continue;
            var key = request.Split('/').Last(segment => !segment.StartsWith('{'));
            if (!Purposes.ContainsKey(key)) key = $"{request.Split(' ')[0]} {key}";
            details.Append($"\n### `{request}`\n\n{Purposes[key]}\n\n");
            details.Append(bodyName == "StepResult"
                ? "The request body has the same fields as the [`session.result` message](#sessionresult-from-the-worker).\n"
                : RequestFields(bodyName is null ? null : document["components"]!["schemas"]![bodyName], query));
            details.Append($"\n{Responses[key]}").Append(doc.ResponseExample is null ? "\n" : $" For example:\n\n`{doc.ResponseExample}`\n");
        }

        return text.Append(details).ToString();
    }

    private static string FormatFrameSection(FrameKind kind)
    {
        var schema = FrameSchemaProvider.GetDocumentedSchema(kind);
        var way = kind is { IsSentByWorker: true, IsSentToWorker: true } ? "in both directions" : kind.IsSentByWorker ? "from the worker" : "to the worker";
        string[] shared = kind.Type.IsAssignableTo(typeof(SessionFrame)) ? [.. CommonFields, .. SessionFields] : CommonFields;
        var table = FormatFieldTable(GetFieldRows(schema, "", n => !shared.Contains(n), true));
        return $"### `{kind.Name}`, {way}\n\n{Purposes[kind.Name]}\n\n"
            + $"The message has the following fields in addition to the [common fields](#frames). {Legend(table)}\n\n{table}";
    }

    private static string FormatFieldName(string name, bool isRequired) => isRequired ? $"**`{name}`**" : $"`{name}`";

    private static string RequestFields(JsonNode? body, List<JsonNode> query)
    {
        var table = FormatFieldTable(body is not null
            ? GetFieldRows(body, "", _ => true, false)
            : query.Select(parameter => (
                FormatFieldName((string)parameter["name"]!, (bool?)parameter["required"] == true),
                SchemaDescriptionFormatter.DescribeSchema(parameter["schema"]!),
                (string)parameter["description"]!)));
        var introduction = body is null ? "The request takes the following query parameters." : "The request body has the following fields.";
        return $"{introduction} {Legend(table)}\n\n{table}";
    }

    /// <summary>Explains the notation that a table uses, so that each section can be read on its own.</summary>
    private static string Legend(string table) =>
        (table.Contains("**`", StringComparison.Ordinal) ? "Names in **bold** are required." : "All of them are optional.")
        + (table.Contains("[].", StringComparison.Ordinal) ? " A name such as `list[].field` refers to a field of each item in a list." : "");

    /// <summary>A table with a description of every member. Types and limits are left to the schema.</summary>
    private static string FormatFieldTable(IEnumerable<(string Name, string Value, string Meaning)> members) =>
        "| Field | Description |\n|---|---|\n"
        + string.Concat(members.Select(m => $"| {m.Name} | {m.Meaning.TrimEnd('.')}.{AllowedValues(m.Value)} |\n"));

    private static string AllowedValues(string value) =>
        AllowedValuesRegex().Match(value) is { Success: true } choice
            ? $" Allowed values: {string.Join(", ", choice.Value.Split([", ", " or "], StringSplitOptions.None).Select(word => $"`{word}`"))}."
            : "";

    private static string FormatThreeColumnTable(string head, IEnumerable<string> rows) =>
        $"| {head} |\n|---|---|---|\n" + string.Concat(rows.Select(r => $"| {r} |\n"));

    /// <summary>A row for each member. The plan's steps are described by their schema instead.</summary>
    /// <param name="includesNested">Whether to add rows for the members of nested objects.</param>
    private static IEnumerable<(string Name, string Value, string Meaning)> GetFieldRows(
        JsonNode schema, string path, Func<string, bool> shouldInclude, bool includesNested)
    {
        var required = schema["required"]?.AsArray().Select(r => (string)r!).ToList() ?? [];
        foreach (var (name, member) in schema["properties"]!.AsObject())
        {
            if (!shouldInclude(name) || name == "type") continue;
            var meaning = (string?)member!["description"];
            meaning.ShouldNotBeNullOrEmpty($"{schema["title"]} {path}{name}");
            yield return (FormatFieldName(path + name, required.Contains(name)), SchemaDescriptionFormatter.DescribeSchema(member), meaning!);
            if (!includesNested || name == "runbook_steps") continue;
            var inner = member["items"] is { } item ? (item, $"{path}{name}[].") : (member, $"{path}{name}.");
            if (inner.Item1["properties"] is null) continue;
            foreach (var row in GetFieldRows(inner.Item1, inner.Item2, _ => true, true)) yield return row;
        }
    }

    // One of several words, as opposed to "an integer of at least 1".
    [GeneratedRegex("^(?!true or false)[a-z_-]+(, [a-z_-]+)* or [a-z_-]+(?=$|, or null$)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex AllowedValuesRegex();
}
