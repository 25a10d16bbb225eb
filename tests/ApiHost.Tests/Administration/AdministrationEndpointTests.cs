using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.ApiHost.Tests.Administration;

/// <summary>Tests the routes behind the console's administration pages. <c>RouteAccessTests</c> covers their roles.</summary>
[Collection(ApiCollection.Name)]
public sealed class AdministrationEndpointTests(ApiFixture fixture)
{
    private const string Step = "  - {name: Say, command: [/bin/true], confidence_score: 0.99}\n";

    [Fact]
    public async Task ScanHost_LoopbackAddress_IsRefusedWithoutConnectingAndAudited()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var tenant = fixture.CreateTenant();
        var host = new { address = "127.0.0.1", port = ((IPEndPoint)listener.LocalEndpoint).Port, user = "u", environment = "dev" };
        (await tenant.Admin.PutAsync("/api/v1/hosts/local", host)).Status.ShouldBe(201);

        var response = await tenant.Admin.PostAsync("/api/v1/hosts/local/scan", null);

        response.ShouldBeProblem(409, "host_scan_failed").Text.ShouldContain("CAVRA_CONNECTORS__ALLOW_PRIVATE");
        listener.Pending().ShouldBeFalse();
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=host.scan"))["items"].GetArrayLength().ShouldBe(1);
        (await fixture.CreateTenant().Admin.PostAsync("/api/v1/hosts/local/scan", null)).ShouldBeProblem(404, "not_found");
        (await fixture.CreateTenant().Admin.PostAsync("/api/v1/hosts/local/test", new { })).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task CredentialUsage_ListsHostsAndRunbooks_OfOwnTenantOnly()
    {
        var tenant = fixture.CreateTenant();
        using var value = new ByteArrayContent("a value"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/key?scope=dev", value)).Status.ShouldBe(201);
        await tenant.Admin.PutAsync("/api/v1/hosts/web-1", new { address = "web-1", user = "u", environment = "dev", key_credential = "key" });
        await tenant.SaveRunbookAsync("rb-uses", Step, "credentials: [{id: key, env: KEY}]\n");
        await tenant.SaveRunbookAsync("rb-other", Step);

        var uses = (await tenant.Operator.GetAsync("/api/v1/credentials/key/usage"))["items"];

        uses.EnumerateArray().Select(u => $"{u.GetProperty("kind")} {u.GetProperty("name")}").ShouldBe(["host web-1", "runbook rb-uses"]);
        (await fixture.CreateTenant().Admin.GetAsync("/api/v1/credentials/key/usage")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task EnrollWorker_PublicKey_IsSignedForCallersTenantAndAudited()
    {
        var tenant = fixture.CreateTenant();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        var response = await tenant.Admin.PostAsync(
            "/api/v1/worker-enrollments", new { worker_id = "db-1", public_key = key.ExportSubjectPublicKeyInfoPem() });

        response.Status.ShouldBe(201, response.Text);
        using var certificate = X509Certificate2.CreateFromPem(response["certificate"].GetString());
        certificate.Subject.Split(", ").ShouldBe(["CN=db-1", $"O={tenant.Name}"], ignoreOrder: true);
        certificate.PublicKey.ExportSubjectPublicKeyInfo().ShouldBe(key.ExportSubjectPublicKeyInfo());
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=worker.enroll"))["items"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task EnrollWorker_InvalidRequest_IsRefused()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var otherCurve = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        var (admin, publicKey) = (fixture.CreateTenant().Admin, key.ExportSubjectPublicKeyInfoPem());
        var wildcardAdmin = fixture.Host.CreateClient(fixture.Host.CreateToken("ada", WorkerCertificateAuthority.AllTenants, "admin"));
        static Task<TestApiResponse> EnrollAsync(TestApiClient client, string id, string pem) =>
            client.PostAsync("/api/v1/worker-enrollments", new { worker_id = id, public_key = pem });

        (await EnrollAsync(admin, "w,O=other", publicKey)).ShouldHaveFieldError("worker_id");
        (await EnrollAsync(admin, "w", key.ExportPkcs8PrivateKeyPem())).ShouldHaveFieldError("public_key");
        (await EnrollAsync(admin, "w", otherCurve.ExportSubjectPublicKeyInfoPem())).ShouldHaveFieldError("public_key");
        (await EnrollAsync(wildcardAdmin, "w", publicKey)).Status.ShouldBeOneOf(401, 409);
    }

    [Fact]
    public async Task Catalog_FiltersPagesAndCounts_AndReportsLastRun()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-a", Step, "tags: [tls, web]\nowner: sre\n");
        await tenant.SaveRunbookAsync("rb-b", Step, "tags: [tls]\n");
        await tenant.SaveRunbookAsync("rb-c", Step);
        var run = await tenant.StartSessionAsync("rb-b");

        var first = await tenant.Viewer.GetAsync("/api/v1/runbook-catalog?tag=tls&limit=1");
        var second = await tenant.Viewer.GetAsync($"/api/v1/runbook-catalog?tag=tls&limit=1&cursor={first["next_cursor"]}");

        first["total"].GetInt32().ShouldBe(2);
        first["tags"].GetRawText().ShouldBe("""[{"value":"tls","count":2},{"value":"web","count":1}]""");
        first["items"][0].GetProperty("activity").ValueKind.ShouldBe(JsonValueKind.Null);
        second["items"][0].GetProperty("activity").GetProperty("last_session_id").GetInt64().ShouldBe(run);
        second["next_cursor"].ValueKind.ShouldBe(JsonValueKind.Null);
        (await tenant.Viewer.GetAsync("/api/v1/runbook-catalog?cursor=-1")).ShouldHaveFieldError("cursor");
        (await fixture.CreateTenant().Viewer.GetAsync("/api/v1/runbook-catalog"))["total"].GetInt32().ShouldBe(0);
    }

    [Fact]
    public async Task Controls_ChangeWithoutSecondPerson_IsReportedAsException()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-change", "  - {name: Change, command: [/bin/touch, x], confidence_score: 0.99}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var run = await tenant.StartSessionAsync("rb-change");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendStepResultAsync(command);
        await tenant.Viewer.WaitForStateAsync(run, "completed");

        var report = await tenant.Auditor.GetAsync("/api/v1/evidence/controls?since=2020-01-01T00:00:00Z");

        var controls = report["controls"].EnumerateArray().ToDictionary(c => c.GetProperty("name").GetString()!);
        controls["two-people"].GetProperty("passed").GetBoolean().ShouldBeFalse();
        controls["two-people"].GetProperty("exceptions")[0].GetProperty("session_id").GetInt64().ShouldBe(run);
        controls["no-self-approval"].GetProperty("passed").GetBoolean().ShouldBeTrue();
        controls["two-people"].GetProperty("runs").GetInt32().ShouldBe(1, "runs of other tenants are excluded");
    }

    [Theory]
    [InlineData("/bin/true", 0)]
    [InlineData("/bin/touch", 1)]
    public async Task TwoPeopleControl_ApprovedStep_CountsOnlyAChange(string program, int changes)
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-gated", $"  - {{name: Gated, command: [{program}, x], critical: true}}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var run = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(run, "waiting_for_approval");
        await tenant.Approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true });
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendStepResultAsync(command);
        await tenant.Viewer.WaitForStateAsync(run, "completed");

        var report = await tenant.Auditor.GetAsync("/api/v1/evidence/controls?since=2020-01-01T00:00:00Z");

        var control = report["controls"].EnumerateArray().Single(c => c.GetProperty("name").GetString() == "two-people");
        (control.GetProperty("passed").GetBoolean(), control.GetProperty("checked").GetInt32()).ShouldBe((true, changes));
    }
}
