using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests that a step's descriptive fields appear in the preview, the approval, the session and its evidence.</summary>
[Collection(ApiCollection.Name)]
public sealed class StepFieldTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    private const string StepsYaml = """
          - name: Look
            description: Is {{inputs.volume}} really full?
            command: [df, "{{inputs.volume}}"]
            critical: true
            expect: {stdout_matches: "%"}

        """;

    [Fact]
    public async Task StepFields_DescriptionAndExpect_AppearInEveryView()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-told", StepsYaml, "inputs: [{name: volume, default: /srv}]\n");
        // The quorum needs at least one known approver.
        await tenant.Approver.GetAsync(BasePath);
        await using var worker = await tenant.ConnectWorkerAsync();
        string[] expected = ["description: Is /srv really full?", "expect: output matching %"];

        var preview = await tenant.Operator.PostAsync(
            BasePath + "/preview",
            new { ticket_id = "INC-1", runbook_id = "rb-told", environment_profile = "dev-flex" }
        );
        FormatStepFields(preview["steps"][0]).ShouldBe(expected);

        var id = await tenant.StartSessionAsync("rb-told");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        FormatStepFields((await tenant.Approver.GetAsync("/api/v1/approvals"))["items"][0].GetProperty("steps")[0]).ShouldBe(expected);
        FormatStepFields((await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["steps"][0]).ShouldBe(expected);
        FormatStepFields((await tenant.Viewer.GetAsync(BasePath))["items"][0].GetProperty("steps")[0]).ShouldBe(expected);
        var report = await tenant.Auditor.GetAsync("/api/v1/evidence?since=2026-01-01T00:00:00Z");
        FormatStepFields(report["items"][0].GetProperty("session").GetProperty("steps")[0]).ShouldBe(expected);
        var mcpResponse = await tenant.Viewer.PostAsync(
            "/mcp",
            new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name = "get_run", arguments = new { run = id } } },
            ("Accept", "application/json, text/event-stream"));
        mcpResponse.Text.ShouldContain("Is /srv really full?");

        var bundle = await tenant.Auditor.Http.GetByteArrayAsync(new Uri($"{BasePath}/{id}/evidence", UriKind.Relative));
        await using var zip = new ZipArchive(new MemoryStream(bundle));
        using var session = await JsonDocument.ParseAsync(await zip.GetEntry("session.json")!.OpenAsync());
        FormatStepFields(session.RootElement.GetProperty("steps")[0]).ShouldBe(expected);
    }

    private static IEnumerable<string> FormatStepFields(JsonElement step) =>
        step.GetProperty("fields").EnumerateArray().Select(f => $"{f.GetProperty("name").GetString()}: {f.GetProperty("value").GetString()}");
}
