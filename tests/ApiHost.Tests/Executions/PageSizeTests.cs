using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// The console polls its lists every few seconds, so list responses must stay small regardless of how many hosts the sessions have.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PageSizeTests(ApiFixture fixture)
{
    private const int Hosts = 200;

    [Fact]
    public async Task FiftyRunsOfManyHosts_FitIntoASmallPage_ThatSaysHowFarTheyAre()
    {
        var tenant = fixture.NewTenant();
        await RunbookOnHosts(tenant, steps: 20);
        for (var n = 1; n <= 50; n++) await tenant.Start("rb-fleet", $"INC-{n}");

        var page = await tenant.Viewer.Get("/api/v1/executions?limit=50&steps=false");

        page.Status.ShouldBe(200, page.Text);
        page["items"].GetArrayLength().ShouldBe(50);
        page.Text.Length.ShouldBeLessThan(64 * 1024);
        var item = page["items"][0];
        item.GetProperty("steps").GetArrayLength().ShouldBe(0);
        item.GetProperty("progress").GetRawText().ShouldBe("""{"steps":20,"done":0,"parts":[{"state":"pending","count":20}]}""");
        // For backward compatibility, the default response still includes the steps.
        var whole = await tenant.Viewer.Get("/api/v1/executions?limit=1");
        whole["items"][0].GetProperty("steps").GetArrayLength().ShouldBe(20);
    }

    [Fact]
    public async Task ApprovalOnManyHosts_NamesTheFirstOnes_OrAllWhenAsked()
    {
        var tenant = fixture.NewTenant();
        await RunbookOnHosts(tenant, steps: 1);
        await using var worker = await tenant.Worker();
        var registration = JsonSerializer.SerializeToNode(TestWorker.Registration())!.AsObject();
        registration["capabilities"]!.AsArray().Add("ssh-client");
        (await worker.Http.Post("/api/v1/agent/register", registration)).Status.ShouldBe(200);
        var id = await tenant.Start("rb-fleet");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");

        var whole = await tenant.Approver.Get("/api/v1/approvals");
        var some = await tenant.Approver.Get("/api/v1/approvals?all_hosts=false");
        var none = await tenant.Approver.Get("/api/v1/approvals?steps=false");

        Step(whole).GetProperty("hosts").GetArrayLength().ShouldBe(Hosts);
        Step(whole).TryGetProperty("host_count", out _).ShouldBeFalse();
        (Step(some).GetProperty("hosts").GetArrayLength(), Step(some).GetProperty("host_count").GetInt32()).ShouldBe((20, Hosts));
        (Step(some).GetProperty("logins").GetArrayLength(), Step(whole).GetProperty("logins").GetArrayLength()).ShouldBe((20, Hosts));
        Step(some).GetProperty("targets").EnumerateArray().Select(t => t.GetString()).ShouldBe(["service:shop"]);
        some.Text.Length.ShouldBeLessThan(4 * 1024);
        none["items"][0].GetProperty("steps").GetArrayLength().ShouldBe(0);
        none["items"][0].GetProperty("eligible").GetBoolean().ShouldBeTrue();
        (await tenant.Approver.Get("/api/v1/approvals?all_hosts=some")).ShouldName("all_hosts");
    }

    private static JsonElement Step(ApiAnswer page) => page["items"][0].GetProperty("steps")[0];

    private static async Task RunbookOnHosts(Tenant tenant, int steps)
    {
        var key = await tenant.Admin.Send(HttpMethod.Put, "/api/v1/credentials/cred-fleet?scope=dev", Bytes("no key, as nothing logs in"));
        key.Status.ShouldBeOneOf(200, 201);
        var hosts = Enumerable.Range(1, Hosts).Select(n => new
        {
            name = $"web-{n}.shop.example.org",
            address = "192.0.2.1",
            user = "deploy",
            key_credential = "cred-fleet",
            host_keys = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc",
        });
        var imported = await tenant.Admin.Send(
            HttpMethod.Post, "/api/v1/hosts/import?source=cmdb&environment=dev", Bytes(JsonSerializer.Serialize(hosts)));
        imported["added"].GetArrayLength().ShouldBe(Hosts, imported.Text);
        await tenant.Runbook("rb-fleet", string.Concat(Enumerable.Range(1, steps).Select(n =>
            $"  - {{name: Restart {n}, connector: ssh, hosts: all, command: [/bin/true], critical: true, targets: [\"service:shop\"]}}\n")));
    }

    private static ByteArrayContent Bytes(string text) => new(Encoding.UTF8.GetBytes(text)) { Headers = { ContentType = new("application/octet-stream") } };
}
