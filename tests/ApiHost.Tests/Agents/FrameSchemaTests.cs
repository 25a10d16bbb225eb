using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Testing.Documents;
using Json.Schema;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Uses a third-party validator to check that the worker protocol's frame schemas match what the server accepts.</summary>
[Collection(ApiCollection.Name)]
public sealed class FrameSchemaTests(ApiFixture fixture)
{
    private const string Secret = "hunter2-hunter2";

    [Fact]
    public async Task Schemas_AreServedToAnybody_ForEveryFrame()
    {
        var anybody = fixture.Host.Client(null);
        foreach (var kind in FrameKind.All)
        {
            var answer = await anybody.Get($"/schemas/agent/{kind.Name}.schema.json");
            answer.Status.ShouldBe(200, kind.Name);
            answer.Type.ShouldBe("application/schema+json");
            foreach (var (name, member) in JsonNode.Parse(answer.Text)!["properties"]!.AsObject())
                if (name != "type") member!["description"].ShouldNotBeNull($"{kind.Name}.{name}");
        }

        (await anybody.Get("/schemas/agent/session.explode.schema.json")).ShouldBeProblem(404, "not_found");
        (await anybody.Get("/schemas/agent/ack")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public void RecordedFrames_FitTheirSchemas()
    {
        var frames = RecordedFrames.All("up.jsonl").Concat(RecordedFrames.All("down.jsonl")).ToList();
        frames.Select(f => f.Frame["type"]!.GetValue<string>()).Distinct().ShouldBe(FrameKind.All.Select(k => k.Name), ignoreOrder: true);
        foreach (var (version, frame) in frames) Fits(frame).ShouldBeNull($"{version}: {frame.ToJsonString()}");
    }

    [Fact]
    public void WrongFrame_IsRefusedBySchemaAndServer_WhichNamesTheMember()
    {
        var tried = 0;
        foreach (var frame in Whole())
        {
            Fits(frame).ShouldBeNull(frame.ToJsonString());
            Read(frame).ShouldBeNull(frame.ToJsonString());
            foreach (var (path, wrong) in Wrong(frame, SchemaOf(frame), frame, "$"))
            {
                tried++;
                var text = wrong.ToJsonString();
                Fits(wrong).ShouldNotBeNull($"{path}: the schema takes {text[..Math.Min(500, text.Length)]}");
                var fault = Read(wrong).ShouldNotBeNull($"{path}: the server takes {text[..Math.Min(500, text.Length)]}");
                fault.Path.ShouldBe(path, text[..Math.Min(500, text.Length)]);
                fault.Expected.ShouldNotBeNullOrEmpty();
                fault.Expected.ShouldNotContain(Secret);
            }
        }

        tried.ShouldBeGreaterThan(150);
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
    public async Task MalformedFrame_NamesTheMember_AndNeverItsValue(string frame, string path, string expected)
    {
        await using var worker = await fixture.NewTenant().Worker();
        await worker.SendText(frame);
        var ack = await worker.Next("ack");
        ack["code"]!.GetValue<string>().ShouldBe("malformed_frame");
        ack["path"]!.GetValue<string>().ShouldBe(path);
        ack["expected"]!.GetValue<string>().ShouldBe(expected);
        ack.ToJsonString().ShouldNotContain(Secret);
    }

    private static JsonObject SchemaOf(JsonObject frame) =>
        FrameSchemaProvider.GetSchema(FrameKind.All.Single(k => k.Name == frame["type"]!.GetValue<string>()));

    private static string? Fits(JsonObject frame)
    {
        var schema = JsonSchema.FromText(SchemaOf(frame).ToJsonString());
        var result = schema.Evaluate(JsonSerializer.SerializeToElement(frame), new EvaluationOptions { OutputFormat = OutputFormat.List });
        var errors = (result.Details ?? [])
            .Where(d => d.Errors is { Count: > 0 })
            .Select(d => $"{d.InstanceLocation} {string.Join(", ", d.Errors!.Values)}");
        return result.IsValid ? null : string.Join("; ", errors);
    }

    private static FrameValidationError? Read(JsonObject frame) => WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(frame.ToJsonString())).Fault;

    /// <summary>Returns a frame of each kind that workers send, with every possible member set.</summary>
    private static IEnumerable<JsonObject> Whole() =>
    [
        Frame("session.ack", """{"accepted":false,"reason":"full"}"""),
        Frame("session.preflight", """{"ok":true,"checks":[{"name":"sandbox","ok":true,"detail":"there"}]}"""),
        Frame("step.started", """{"step_number":1,"attempt":1,"is_rollback":false}"""),
        Frame("step.output", """{"step_number":1,"attempt":1,"is_rollback":false,"stream_seq":1,"chunk_type":"stdout","data":"a","host":"web-1"}"""),
        Frame("step.output", $$"""{"step_number":1,"attempt":1,"stream_seq":1,"chunk_type":"hosts","data":"","hosts":[{{Host}}]}"""),
        Frame("session.result", $$"""
            {"step_number":1,"attempt":1,"is_rollback":false,"status":"failed","stdout":"a","stderr":"b","exit_code":1,"execution_ms":3,
             "sandbox_profile":"dev-flex","credential_ids":["c"],"blast_radius":"low","reason":"exit_code","detail":"d","truncated":false,
             "last_stream_seq":2,"redactions":[{"rule":"r","count":1}],"outputs":[{"name":"n","value":"v"}],"hosts":[{{Host}}]}
            """),
        JsonNode.Parse("""{"type":"ack","message_id":"m","idempotency_key":"k","traceparent":"t","code":"stale_assignment"}""")!.AsObject(),
    ];

    private const string Host = """
        {"host":"web-1","state":"succeeded","outcome":"succeeded","exit_code":0,"execution_ms":2,"detail":"d","outputs":[{"name":"n","value":"v"}]}
        """;

    private static JsonObject Frame(string type, string members)
    {
        const string Shared = """{"type":"","message_id":"m","idempotency_key":"k","traceparent":"t","session_id":1,"assignment_id":"a"}""";
        var frame = JsonNode.Parse(Shared)!.AsObject();
        frame["type"] = type;
        foreach (var (name, value) in JsonNode.Parse(members)!.AsObject()) frame[name] = value?.DeepClone();
        return frame;
    }

    /// <summary>
    /// Returns a copy of the frame for each way to violate its schema: a value that has the wrong type, is missing, too small, too large or
    /// not in the enum.
    /// </summary>
    private static IEnumerable<(string Path, JsonObject Frame)> Wrong(JsonObject frame, JsonNode schema, JsonNode at, string path)
    {
        if (at is JsonArray { Count: > 0 } items)
        {
            foreach (var wrong in Wrong(frame, schema["items"]!, items[0]!, path + "[0]")) yield return wrong;
            yield break;
        }

        if (at is not JsonObject members) yield break;
        var required = schema["required"]?.AsArray().Select(r => r!.GetValue<string>()).ToList() ?? [];
        foreach (var (name, value) in members.ToList())
        {
            if (name == "type" || schema["properties"]![name] is not JsonObject member) continue;
            var here = $"{path}.{name}";
            foreach (var wrong in Values(member)) yield return (here, With(frame, members, name, wrong));
            if (required.Contains(name)) yield return (here, With(frame, members, name, null, isAbsent: true));
            foreach (var wrong in Wrong(frame, member, value!, here)) yield return wrong;
        }
    }

    private static IEnumerable<JsonNode?> Values(JsonObject schema)
    {
        var words = schema["enum"]?.AsArray();
        var isNullable = schema["type"] is JsonArray kinds ? kinds.Any(k => (string?)k == "null") : words?.Any(w => w is null) == true;
        if (!isNullable) yield return null;
        yield return new JsonObject { [Secret] = Secret };
        if (words is not null) yield return Secret;
        if (Number(schema["minLength"]) > 0) yield return "";
        if (Number(schema["maxLength"]) is { } length) yield return new string('x', (int)length + 1);
        if (Number(schema["minimum"]) is { } least) yield return least - 1;
        if (Number(schema["maximum"]) is { } most) yield return most + 1;
        if (schema["pattern"] is not null) yield return "a\0b";
    }

    private static long? Number(JsonNode? node) => node is null ? null : JsonSerializer.Deserialize<long>(node);

    private static JsonObject With(JsonObject frame, JsonObject place, string name, JsonNode? value, bool isAbsent = false)
    {
        var before = place[name];
        var at = place.IndexOf(name);
        if (isAbsent) place.RemoveAt(at);
        else place[name] = value;
        var copy = JsonNode.Parse(frame.ToJsonString())!.AsObject();
        if (isAbsent) place.Insert(at, name, before);
        else place[name] = before;
        return copy;
    }
}
