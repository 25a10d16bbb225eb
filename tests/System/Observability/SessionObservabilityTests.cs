using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Credentials;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.SystemTests.Observability;

/// <summary>Tests the logs and traces that real processes produce for one session.</summary>
[Collection(VaultInstallationFixture.Name)]
public sealed class SessionObservabilityTests(VaultInstallationFixture fixture)
{
    private const string Runbook = """
        runbook_id: rb-observed
        title: Is observed
        owner: sre
        environments: [dev]
        steps:
          - {name: Fetches, command: ["/bin/true"], confidence_score: 0.99, credentials: [cred-kv]}
          - {name: Asks, command: ["/bin/true"], critical: true}
          - {name: Fails, command: ["/bin/false"], confidence_score: 0.99, requires_rollback: true, rollback: {command: ["/bin/true"], conditions: [failure]}}
        """;

    [RealVaultFact]
    public async Task Tracing_OneSession_SharesTraceAcrossServerWorkerAndVault()
    {
        var (_, events) = await RunSessionToRollbackAsync("INC-TRACED");
        var trace = events[0]["meta"]!["trace_id"]!.GetValue<string>();
        events.ShouldAllBe(e => e["meta"]!["trace_id"]!.GetValue<string>() == trace);

        var spans = await WaitForSpansAsync(trace, "rollback.execute", "approval.wait", "session.create", "POST /api/v1/executions");
        var root = spans.Single(s => s.Name == "POST /api/v1/executions" && s.ParentSpanId.Length == 0);
        var session = spans.Single(s => s.Name == "session.create");
        session.ParentSpanId.ShouldBe(root.SpanId);
        spans.ShouldContain(
            s => s.ParentSpanId == root.SpanId && s.Name.Contains("IExecutionSession", StringComparison.Ordinal),
            "a call of a grain"
        );
        string[] expectedChildren = ["worker.assign", "step.execute", "step.execute", "step.execute", "approval.wait", "rollback.execute"];
        // On a busy machine a worker may miss its ACK, which adds a failed span for that attempt. Grain call spans are named
        // `INTERFACE/METHOD`.
        spans.Where(s => s.ParentSpanId == session.SpanId && !s.Name.Contains('/') && s is not { Name: "worker.assign", IsError: true })
            .Select(s => s.Name).Order(StringComparer.Ordinal).ShouldBe(expectedChildren.Order(StringComparer.Ordinal));
        spans.Where(s => s.Name is "step.execute" or "rollback.execute" or "vault.fetch").ShouldAllBe(s => s.Service == "cavra-worker");
        spans.Where(s => s.Name is "worker.assign" or "approval.wait").ShouldAllBe(s => s.Service == "cavra-api" && s.End >= s.Start);
        var failed = spans.Single(s => s is { Name: "step.execute", IsError: true }).Attributes;
        (failed["step_number"], failed["outcome"], failed["reason"]).ShouldBe(("3", "failed", "exit_code"));

        var fetch = spans.Single(s => s.Name == "vault.fetch");
        fetch.ParentSpanId.ShouldBe(spans.Single(s => s.Name == "step.execute" && s.Attributes["step_number"] == "1").SpanId);
        fixture.Vault.ReadAuditResponses().Select(e => (string?)e["request"]!["headers"]?["traceparent"]?[0] ?? "")
            .ShouldContain(t => t.StartsWith($"00-{trace}-", StringComparison.Ordinal));

        var wait = spans.Single(s => s.Name == "approval.wait");
        var decision = fixture.Traces.Spans.Single(s => s.TraceId == wait.Links.Single().TraceId && s.SpanId == wait.Links.Single().SpanId);
        decision.Name.ShouldBe("POST /api/v1/executions/{id}/approve");
        decision.Links.ShouldContain((trace, session.SpanId));
    }

    [RealVaultFact]
    public async Task Logging_EachTransition_WritesOneLineWithRequiredFields()
    {
        var (id, events) = await RunSessionToRollbackAsync("INC-LOGGED");
        var trace = events[0]["meta"]!["trace_id"]!.GetValue<string>();
        var serverLines = await WaitForLogLinesAsync("api.log", id, lines => lines.Exists(l => l["event_type"]?.ToString() == "session.failed"));

        foreach (var transition in events.Where(e => e["payload"]!["to"] is not null))
        {
            var line = serverLines.Where(l =>
                    l["event_type"]?.ToString() == transition["event"]!.ToString()
                    && l["to"]?.ToString() == transition["payload"]!["to"]!.ToString()
                    && l["from"]?.ToString() == (transition["payload"]!["from"]?.ToString() ?? "none")
                    && l["step_number"]?.ToString() == transition["step_number"]?.ToString()
                )
                .ShouldHaveSingleItem();
            line["tenant_id"]!.ToString().ShouldBe("demo");
            line["sandbox_profile"]!.ToString().ShouldBe("dev-flex");
            line["trace_id"]!.ToString().ShouldBe(trace);
        }

        serverLines.Count(l => l["event_type"]?.ToString() == "approval.requested" && l["approval_id"] is not null).ShouldBe(1);
        serverLines.Single(l => l["event_type"]?.ToString() == "session.failed")["level"]!.ToString().ShouldBe("ERROR");
        serverLines.Single(l => l["event_type"]?.ToString() == "execution.step.failed")["reason"]!.ToString().ShouldBe("exit_code");
        serverLines.Where(l => l["event_type"]?.ToString() == "execution.step.output").ShouldBeEmpty();
        var workerLines = await WaitForLogLinesAsync("local-1.log", id, lines => lines.Count(l => l["step_number"] is not null) >= 8);
        // One search by trace or tenant must find all worker lines: the assignment, each step and the end.
        workerLines.ShouldAllBe(l => l["trace_id"]!.ToString() == trace && l["tenant_id"]!.ToString() == "demo");
        workerLines.Where(l => l["level"]!.ToString() == "ERROR").ShouldHaveSingleItem()["reason"]!.ToString().ShouldBe("exit_code");
        var steps = workerLines.Where(l => l["step_number"] is not null).ToList();
        string[] fields = ["tenant_id", "worker_id", "sandbox_profile", "command_hash", "blast_radius"];
        steps.ShouldAllBe(l => fields.All(f => l[f] != null) && l["trace_id"]!.ToString() == trace);
    }

    private async Task<(long Session, List<JsonNode> Events)> RunSessionToRollbackAsync(string ticket)
    {
        await fixture.Client.PutRunbookAsync("rb-observed", Runbook);
        var session = await fixture.Client.StartSessionAsync(ticket, "rb-observed", "dev-flex");
        await fixture.Client.WaitForEventAsync(session, "approval.requested");
        await fixture.Client.ApproveStepAsync(session, 2);
        var events = await fixture.Client.WaitForEndAsync(session);
        events[^1]["payload"]!["reason"]!.GetValue<string>().ShouldBe("rolled_back", events[^1].ToJsonString());
        return (session, events);
    }

    private async Task<List<ReceivedSpan>> WaitForSpansAsync(string trace, params string[] names)
    {
        List<ReceivedSpan> spans = [];
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50))
        {
            DescribeState = () => "Received: " + string.Join(", ", spans.Select(s => s.Name)),
        };
        await poller.UntilAsync(() =>
        {
            spans = [.. fixture.Traces.Spans.Where(s => s.TraceId == trace)];
            return names.All(n => spans.Any(s => s.Name.StartsWith(n, StringComparison.Ordinal)));
        }, "the spans " + string.Join(", ", names));
        return spans;
    }

    // Log lines are written in batches, shortly after the events that they describe.
    private async Task<List<JsonObject>> WaitForLogLinesAsync(string fileName, long session, Predicate<List<JsonObject>> isComplete)
    {
        List<JsonObject> lines = [];
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(() =>
        {
            lines = [.. ReadJsonLogLines(fixture.Installation.Data.LogsDirectory, fileName).Where(l => l["session_id"]?.ToString() == $"{session}")];
            return isComplete(lines);
        }, $"the lines of run {session} in {fileName}");
        return lines;
    }

    // Throws unless every line is a separate JSON object.
    private static List<JsonObject> ReadJsonLogLines(string folder, string fileName) =>
        [.. File.ReadLines(Path.Combine(folder, fileName)).Select(l => JsonNode.Parse(l)!.AsObject())];
}
