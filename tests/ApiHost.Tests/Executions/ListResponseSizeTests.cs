using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// The console polls its lists every few seconds, so list responses must stay small regardless of how many hosts the sessions have.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class ListResponseSizeTests(ApiFixture fixture)
{
    private const int HostCount = 200;
    private const int RunCount = 5;
    private const int MaxBytesPerRun = 1300;

    [Fact]
    public async Task ListSessions_ManyHostsWithoutSteps_ReturnsSmallPageWithProgress()
    {
        var tenant = fixture.CreateTenant();
        await CreateHostsAndRunbookAsync(tenant, steps: 20);
        for (var n = 1; n <= RunCount; n++) await tenant.StartSessionAsync("rb-fleet", $"INC-{n}");

        var page = await tenant.Viewer.GetAsync("/api/v1/executions?limit=50&steps=false");

        page.Status.ShouldBe(200, page.Text);
        page["items"].GetArrayLength().ShouldBe(RunCount);
        page.Text.Length.ShouldBeLessThan(RunCount * MaxBytesPerRun);
        var item = page["items"][0];
        item.GetProperty("steps").GetArrayLength().ShouldBe(0);
        item.GetProperty("progress").GetRawText().ShouldBe("""{"steps":20,"done":0,"parts":[{"state":"pending","count":20}]}""");
        // For backward compatibility, the default response still includes the steps.
        var defaultPage = await tenant.Viewer.GetAsync("/api/v1/executions?limit=1");
        defaultPage["items"][0].GetProperty("steps").GetArrayLength().ShouldBe(20);
    }

    [Fact]
    public async Task ListApprovals_AllHostsFalse_TruncatesHostList()
    {
        var tenant = fixture.CreateTenant();
        await CreateHostsAndRunbookAsync(tenant, steps: 1);
        await using var worker = await tenant.ConnectWorkerAsync();
        var registration = JsonSerializer.SerializeToNode(TestWorker.CreateRegistration())!.AsObject();
        registration["capabilities"]!.AsArray().Add("ssh-client");
        (await worker.Http.PostAsync("/api/v1/agent/register", registration)).Status.ShouldBe(200);
        var id = await tenant.StartSessionAsync("rb-fleet");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");

        var fullPage = await tenant.Approver.GetAsync("/api/v1/approvals");
        var truncatedPage = await tenant.Approver.GetAsync("/api/v1/approvals?all_hosts=false");
        var withoutSteps = await tenant.Approver.GetAsync("/api/v1/approvals?steps=false");

        GetFirstStep(fullPage).GetProperty("hosts").GetArrayLength().ShouldBe(HostCount);
        GetFirstStep(fullPage).TryGetProperty("host_count", out _).ShouldBeFalse();
        (GetFirstStep(truncatedPage).GetProperty("hosts").GetArrayLength(), GetFirstStep(truncatedPage).GetProperty("host_count").GetInt32()).ShouldBe((20, HostCount));
        (GetFirstStep(truncatedPage).GetProperty("logins").GetArrayLength(), GetFirstStep(fullPage).GetProperty("logins").GetArrayLength()).ShouldBe((20, HostCount));
        GetFirstStep(truncatedPage).GetProperty("targets").EnumerateArray().Select(t => t.GetString()).ShouldBe(["service:shop"]);
        truncatedPage.Text.Length.ShouldBeLessThan(4 * 1024);
        withoutSteps["items"][0].GetProperty("steps").GetArrayLength().ShouldBe(0);
        withoutSteps["items"][0].GetProperty("eligible").GetBoolean().ShouldBeTrue();
        (await tenant.Approver.GetAsync("/api/v1/approvals?all_hosts=some")).ShouldHaveFieldError("all_hosts");
    }

    private static JsonElement GetFirstStep(TestApiResponse page) => page["items"][0].GetProperty("steps")[0];

    private static async Task CreateHostsAndRunbookAsync(TestTenant tenant, int steps)
    {
        var key = await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-fleet?scope=dev", CreateBinaryContent("no key, as nothing logs in"));
        key.Status.ShouldBeOneOf(200, 201);
        var hosts = Enumerable.Range(1, HostCount).Select(n => new
        {
            name = $"web-{n}.shop.example.org",
            address = "192.0.2.1",
            user = "deploy",
            key_credential = "cred-fleet",
            host_keys = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc",
        });
        var imported = await tenant.Admin.SendAsync(
            HttpMethod.Post, "/api/v1/hosts/import?source=cmdb&environment=dev", CreateBinaryContent(JsonSerializer.Serialize(hosts)));
        imported["added"].GetArrayLength().ShouldBe(HostCount, imported.Text);
        await tenant.SaveRunbookAsync("rb-fleet", string.Concat(Enumerable.Range(1, steps).Select(n =>
            $"  - {{name: Restart {n}, connector: ssh, hosts: all, command: [/bin/true], critical: true, targets: [\"service:shop\"]}}\n")));
    }

    private static ByteArrayContent CreateBinaryContent(string text) => new(Encoding.UTF8.GetBytes(text)) { Headers = { ContentType = new("application/octet-stream") } };
}
