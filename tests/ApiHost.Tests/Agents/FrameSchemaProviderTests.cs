using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Testing.Documents;
using Json.Schema;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Uses a third-party validator to check that the worker protocol's frame schemas match what the server accepts.</summary>
[Collection(ApiCollection.Name)]
public sealed class FrameSchemaProviderTests(ApiFixture fixture)
{
    private const string Secret = "hunter2-hunter2";
    private static readonly ConcurrentDictionary<string, JsonSchema> SchemasByType = new();

    [Fact]
    public async Task GetSchema_AnonymousRequest_ServesEveryFrameKind()
    {
        var anonymous = fixture.Host.CreateClient(null);
        foreach (var kind in FrameKind.All)
        {
            var response = await anonymous.GetAsync($"/schemas/agent/{kind.Name}.schema.json");
            response.Status.ShouldBe(200, kind.Name);
            response.Type.ShouldBe("application/schema+json");
            foreach (var (name, member) in JsonNode.Parse(response.Text)!["properties"]!.AsObject())
                if (name != "type") member!["description"].ShouldNotBeNull($"{kind.Name}.{name}");
        }

        (await anonymous.GetAsync("/schemas/agent/session.explode.schema.json")).ShouldBeProblem(404, "not_found");
        (await anonymous.GetAsync("/schemas/agent/ack")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public void Schemas_RecordedFrames_AreValid()
    {
        var frames = RecordedFrames.ReadAllVersions("up.jsonl").Concat(RecordedFrames.ReadAllVersions("down.jsonl")).ToList();
        frames.Select(f => f.Frame["type"]!.GetValue<string>()).Distinct().ShouldBe(FrameKind.All.Select(k => k.Name), ignoreOrder: true);
        foreach (var (version, frame) in frames) GetSchemaErrors(frame).ShouldBeNull($"{version}: {frame.ToJsonString()}");
    }

    [Fact]
    public void ParseFrame_SchemaViolation_IsRejectedWithMemberPath()
    {
        var variantCount = 0;
        foreach (var frame in CreateCompleteFrames())
        {
            GetSchemaErrors(frame).ShouldBeNull(frame.ToJsonString());
            GetParseError(frame).ShouldBeNull(frame.ToJsonString());
            foreach (var (path, invalid) in CreateInvalidVariants(frame, GetFrameSchema(frame), frame, "$"))
            {
                variantCount++;
                var text = invalid.ToJsonString();
                GetSchemaErrors(invalid).ShouldNotBeNull($"{path}: the schema takes {text[..Math.Min(500, text.Length)]}");
                var fault = GetParseError(invalid).ShouldNotBeNull($"{path}: the server takes {text[..Math.Min(500, text.Length)]}");
                fault.Path.ShouldBe(path, text[..Math.Min(500, text.Length)]);
                fault.Expected.ShouldNotBeNullOrEmpty();
                fault.Expected.ShouldNotContain(Secret);
            }
        }

        variantCount.ShouldBeGreaterThan(150);
    }

    [Theory]
    [InlineData("""{"type":"step.output","hunter2-hunter2":{""", "$", "UTF-8 JSON without duplicate keys")]
    [InlineData("""{"type":"step.output","message_id":"a","message_id":"b"}""", "$", "UTF-8 JSON without duplicate keys")]
    [InlineData("""["hunter2-hunter2"]""", "$", "an object")]
    [InlineData("""{"type":"hunter2-hunter2"}""", "$.type", "session.ack, session.preflight, step.started, step.output, session.result or ack")]
    [InlineData("""{"type":"session.ack","session_id":1,"assignment_id":"a","accepted":"hunter2-hunter2"}""", "$.accepted", "true or false")]
    [InlineData("""{"type":"session.ack","session_id":1,"assignment_id":"a"}""", "$.accepted", "true or false")]
    [InlineData(
        """{"type":"step.started","session_id":1,"assignment_id":"a","step_number":99999999999}""", "$.step_number", "an integer from 1 to 10000")]
    [InlineData(
        """{"type":"session.result","session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"status":"hunter2-hunter2"}""",
        "$.status", "succeeded, failed or unknown")]
    [InlineData(
        """{"type":"session.preflight","session_id":1,"assignment_id":"a","ok":true,"checks":[{"name":"a","ok":true},{"ok":true}]}""",
        "$.checks[1].name", "text of 1 to 255 characters")]
    public async Task Ack_MalformedFrame_NamesMemberWithoutItsValue(string frame, string path, string expected)
    {
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        await worker.SendTextAsync(frame);
        var ack = await worker.ReceiveFrameAsync("ack");
        ack["code"]!.GetValue<string>().ShouldBe("malformed_frame");
        ack["path"]!.GetValue<string>().ShouldBe(path);
        ack["expected"]!.GetValue<string>().ShouldBe(expected);
        ack.ToJsonString().ShouldNotContain(Secret);
    }

    private static JsonObject GetFrameSchema(JsonObject frame) =>
        FrameSchemaProvider.GetSchema(FrameKind.All.Single(k => k.Name == frame["type"]!.GetValue<string>()));

    private static string? GetSchemaErrors(JsonObject frame)
    {
        var schema = SchemasByType.GetOrAdd($"{frame["type"]}", _ => JsonSchema.FromText(GetFrameSchema(frame).ToJsonString()));
        var result = schema.Evaluate(JsonSerializer.SerializeToElement(frame), new EvaluationOptions { OutputFormat = OutputFormat.List });
        var errors = (result.Details ?? [])
            .Where(d => d.Errors is { Count: > 0 })
            .Select(d => $"{d.InstanceLocation} {string.Join(", ", d.Errors!.Values)}");
        return result.IsValid ? null : string.Join("; ", errors);
    }

    private static FrameValidationError? GetParseError(JsonObject frame) =>
        WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(frame.ToJsonString())).Fault;

    /// <summary>Returns a frame of each kind that workers send, with every possible member set.</summary>
    private static IEnumerable<JsonObject> CreateCompleteFrames() =>
    [
        CreateFrame("session.ack", """{"accepted":false,"reason":"full"}"""),
        CreateFrame("session.preflight", """{"ok":true,"checks":[{"name":"sandbox","ok":true,"detail":"there"}]}"""),
        CreateFrame("step.started", """{"step_number":1,"attempt":1,"is_rollback":false}"""),
        CreateFrame("step.output", """{"step_number":1,"attempt":1,"is_rollback":false,"stream_seq":1,"chunk_type":"stdout","data":"a","host":"web-1"}"""),
        CreateFrame("step.output", $$"""{"step_number":1,"attempt":1,"stream_seq":1,"chunk_type":"hosts","data":"","hosts":[{{HostResultJson}}]}"""),
        CreateFrame("session.result", $$"""
            {"step_number":1,"attempt":1,"is_rollback":false,"status":"failed","stdout":"a","stderr":"b","exit_code":1,"execution_ms":3,
             "sandbox_profile":"dev-flex","credential_ids":["c"],"blast_radius":"low","reason":"exit_code","detail":"d","truncated":false,
             "last_stream_seq":2,"redactions":[{"rule":"r","count":1}],"outputs":[{"name":"n","value":"v"}],"hosts":[{{HostResultJson}}]}
            """),
        JsonNode.Parse("""{"type":"ack","message_id":"m","idempotency_key":"k","traceparent":"t","code":"stale_assignment"}""")!.AsObject(),
    ];

    private const string HostResultJson = """
        {"host":"web-1","state":"succeeded","outcome":"succeeded","exit_code":0,"execution_ms":2,"detail":"d","outputs":[{"name":"n","value":"v"}]}
        """;

    private static JsonObject CreateFrame(string type, string members)
    {
        const string CommonFieldsJson = """{"type":"","message_id":"m","idempotency_key":"k","traceparent":"t","session_id":1,"assignment_id":"a"}""";
        var frame = JsonNode.Parse(CommonFieldsJson)!.AsObject();
        frame["type"] = type;
        foreach (var (name, value) in JsonNode.Parse(members)!.AsObject()) frame[name] = value?.DeepClone();
        return frame;
    }

    /// <summary>
    /// Returns a copy of the frame for each way to violate its schema: a value that has the wrong type, is missing, too small, too large or
    /// not in the enum.
    /// </summary>
    private static IEnumerable<(string Path, JsonObject Frame)> CreateInvalidVariants(JsonObject frame, JsonNode schema, JsonNode node, string path)
    {
        if (node is JsonArray { Count: > 0 } items)
        {
            foreach (var variant in CreateInvalidVariants(frame, schema["items"]!, items[0]!, path + "[0]")) yield return variant;
            yield break;
        }

        if (node is not JsonObject members) yield break;
        var required = schema["required"]?.AsArray().Select(r => r!.GetValue<string>()).ToList() ?? [];
        foreach (var (name, value) in members.ToList())
        {
            if (name == "type" || schema["properties"]![name] is not JsonObject member) continue;
            var memberPath = $"{path}.{name}";
            foreach (var invalidValue in GetInvalidValues(member)) yield return (memberPath, CloneWithMember(frame, members, name, invalidValue));
            if (required.Contains(name)) yield return (memberPath, CloneWithMember(frame, members, name, null, isAbsent: true));
            foreach (var variant in CreateInvalidVariants(frame, member, value!, memberPath)) yield return variant;
        }
    }

    private static IEnumerable<JsonNode?> GetInvalidValues(JsonObject schema)
    {
        var allowedValues = schema["enum"]?.AsArray();
        var isNullable = schema["type"] is JsonArray kinds ? kinds.Any(k => (string?)k == "null") : allowedValues?.Any(w => w is null) == true;
        if (!isNullable) yield return null;
        yield return new JsonObject { [Secret] = Secret };
        if (allowedValues is not null) yield return Secret;
        if (ReadOptionalInt64(schema["minLength"]) > 0) yield return "";
        if (ReadOptionalInt64(schema["maxLength"]) is { } length) yield return new string('x', (int)length + 1);
        if (ReadOptionalInt64(schema["minimum"]) is { } minimum) yield return minimum - 1;
        if (ReadOptionalInt64(schema["maximum"]) is { } maximum) yield return maximum + 1;
        if (schema["pattern"] is not null) yield return "a\0b";
    }

    private static long? ReadOptionalInt64(JsonNode? node) => node is null ? null : JsonSerializer.Deserialize<long>(node);

    private static JsonObject CloneWithMember(JsonObject frame, JsonObject parent, string name, JsonNode? value, bool isAbsent = false)
    {
        var original = parent[name];
        var index = parent.IndexOf(name);
        if (isAbsent) parent.RemoveAt(index);
        else parent[name] = value;
        var copy = JsonNode.Parse(frame.ToJsonString())!.AsObject();
        if (isAbsent) parent.Insert(index, name, original);
        else parent[name] = original;
        return copy;
    }
}
