using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// Tests that each session stores the facts that policy rules can query, as of planning time. Policy trials on past sessions need them.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class SessionPolicyFactsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    private const string ExpectedFacts = """{"requester":"person","groups":["operator","payments"],"host_count":1,"blast_radius":"medium","hosts":"""
        + """[{"names":["db-1"],"labels":{"team":"payments"}}]}""";

    [Fact]
    public async Task Facts_HostRelabeledAfterStart_KeepLabelsFromPlanning()
    {
        var tenant = fixture.CreateTenant();
        using var key = new ByteArrayContent("no key, as nothing logs in"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-db?scope=dev", key)).Status.ShouldBe(201);
        await PutHostWithTeamLabelAsync(tenant, "payments");
        await tenant.SaveRunbookAsync(
            "rb-db", "  - {name: Restart, connector: ssh, hosts: all, command: [/bin/true], blast_radius: medium, confidence_score: 0.99}\n");
        await tenant.Approver.GetAsync(BasePath);

        var started = await tenant.CreateClient("olga", "operator", "payments").PostAsync(
            BasePath, new { ticket_id = "INC-1", runbook_id = "rb-db", environment_profile = "dev-flex" });
        started.Status.ShouldBe(201, started.Text);
        await PutHostWithTeamLabelAsync(tenant, "shop");

        var id = started["session_id"].GetInt64();
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["facts"].GetRawText().ShouldBe(ExpectedFacts);
        (await tenant.Viewer.GetAsync(BasePath))["items"][0].TryGetProperty("facts", out _).ShouldBeFalse("a list stays small");
        var evidence = await tenant.Auditor.Http.GetByteArrayAsync(new Uri($"{BasePath}/{id}/evidence", UriKind.Relative));
        await using var bundle = new ZipArchive(new MemoryStream(evidence));
        using var session = await JsonDocument.ParseAsync(await bundle.GetEntry("session.json")!.OpenAsync());
        session.RootElement.GetProperty("facts").GetRawText().ShouldBe(ExpectedFacts);
        // The facts of all sessions can be queried with SQL, without activating their grains.
        (await tenant.Host.QueryScalarAsync($"""
            SELECT string_agg(payload #>> '{"{facts,hosts,0,labels,team}"}', ' ') FROM execution_events
            WHERE event_id = 1 AND tenant_id = '{tenant.Name}'
            """)).ShouldBe("payments");
    }

    private static async Task PutHostWithTeamLabelAsync(TestTenant tenant, string team) => (await tenant.Admin.PutAsync("/api/v1/hosts/db-1", new
    {
        address = "192.0.2.1",
        user = "deploy",
        environment = "dev",
        key_credential = "cred-db",
        host_keys = new[] { "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc" },
        labels = new { team },
    })).Status.ShouldBeLessThan(300);
}
