using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests that a step's descriptive fields appear in the preview, the approval, the session and its evidence.</summary>
[Collection(ApiCollection.Name)]
public sealed class StepFieldTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions";

    private const string Steps = """
          - name: Look
            description: Is {{inputs.volume}} really full?
            command: [df, "{{inputs.volume}}"]
            critical: true
            expect: {stdout_matches: "%"}

        """;

    [Fact]
    public async Task FieldsOfAStep_AreSeenByEverybodyWhoDecidesOrReads()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-told", Steps, "inputs: [{name: volume, default: /srv}]\n");
        // The quorum needs at least one known approver.
        await tenant.Approver.Get(Path);
        await using var worker = await tenant.Worker();
        string[] told = ["description: Is /srv really full?", "expect: output matching %"];

        var preview = await tenant.Operator.Post(
            Path + "/preview",
            new { ticket_id = "INC-1", runbook_id = "rb-told", environment_profile = "dev-flex" }
        );
        Fields(preview["steps"][0]).ShouldBe(told);

        var id = await tenant.Start("rb-told");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        Fields((await tenant.Approver.Get("/api/v1/approvals"))["items"][0].GetProperty("steps")[0]).ShouldBe(told);
        Fields((await tenant.Viewer.Get($"{Path}/{id}"))["steps"][0]).ShouldBe(told);
        Fields((await tenant.Viewer.Get(Path))["items"][0].GetProperty("steps")[0]).ShouldBe(told);
        var report = await tenant.Auditor.Get("/api/v1/evidence?since=2026-01-01T00:00:00Z");
        Fields(report["items"][0].GetProperty("session").GetProperty("steps")[0]).ShouldBe(told);
        var agent = await tenant.Viewer.Post(
            "/mcp",
            new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name = "get_run", arguments = new { run = id } } },
            ("Accept", "application/json, text/event-stream"));
        agent.Text.ShouldContain("Is /srv really full?");

        var bundle = await tenant.Auditor.Http.GetByteArrayAsync(new Uri($"{Path}/{id}/evidence", UriKind.Relative));
        await using var zip = new ZipArchive(new MemoryStream(bundle));
        using var session = await JsonDocument.ParseAsync(await zip.GetEntry("session.json")!.OpenAsync());
        Fields(session.RootElement.GetProperty("steps")[0]).ShouldBe(told);
    }

    private static IEnumerable<string> Fields(JsonElement step) =>
        step.GetProperty("fields").EnumerateArray().Select(f => $"{f.GetProperty("name").GetString()}: {f.GetProperty("value").GetString()}");
}
