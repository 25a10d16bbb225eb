using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.ApiHost.Tests.Agents;

[Collection(ApiCollection.Name)]
public sealed class WorkerPortEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/agent";

    [Fact]
    public async Task Register_NewThenRepeated_ReturnsChannelSettingsAndUpdatesWorker()
    {
        var tenant = fixture.CreateTenant();
        using var http = TestWorker.CreateHttpClient(fixture.Host, "reg-1", tenant.Name);
        var client = new TestApiClient(http);
        var response = await client.PostAsync($"{BasePath}/register", TestWorker.CreateRegistration());
        response.Status.ShouldBe(200, response.Text);
        response["worker_id"].GetString().ShouldBe("reg-1");
        response["heartbeat_interval_s"].GetInt32().ShouldBe(15);
        response["offline_after_s"].GetInt32().ShouldBe(45);
        response["lease_ms"].GetInt32().ShouldBe(5000);
        response["channel"].GetString().ShouldBe("/ws/agents/reg-1");
        (
            await client.PostAsync(
                $"{BasePath}/register",
                new
                {
                    capabilities = Enumerable.Range(1, 100).Select(number => $"feature-{number}"),
                    network_segment = "dmz",
                    environments = new[] { "dev" },
                    worker_id = "reg-1",
                }
            )
        ).Status.ShouldBe(200);
        (await tenant.Viewer.GetAsync("/api/v1/workers/reg-1"))["network_segment"].GetString().ShouldBe("dmz");
    }

    [Theory]
    [InlineData("""{"network_segment":"x","environments":["dev"]}""", "capabilities")]
    [InlineData("""{"capabilities":"shell","network_segment":"x","environments":["dev"]}""", "capabilities")]
    [InlineData("""{"capabilities":[1],"network_segment":"x","environments":["dev"]}""", "capabilities")]
    [InlineData("""{"capabilities":[],"network_segment":"x","environments":["moon"]}""", "environments")]
    [InlineData("""{"capabilities":[],"environments":["dev"]}""", "network_segment")]
    [InlineData("""{"capabilities":[],"network_segment":"x","environments":["dev"],"max_concurrency":0}""", "max_concurrency")]
    [InlineData("""{"capabilities":[],"network_segment":"x","environments":["dev"],"labels":{"a":1}}""", "labels")]
    [InlineData("""{"capabilities":[],"network_segment":"x","environments":["dev"],"in_process":true}""", "in_process")]
    public async Task Register_InvalidField_Returns400(string body, string field)
    {
        using var http = TestWorker.CreateHttpClient(fixture.Host, "reg-2", "demo");
        (await new TestApiClient(http).PostRawAsync($"{BasePath}/register", body)).ShouldHaveFieldError(field);
    }

    [Fact]
    public async Task D03_WorkerEndpoints_OtherWorkersId_Return403()
    {
        var tenant = fixture.CreateTenant();
        await using var victim = await tenant.ConnectWorkerAsync("victim-1");
        await using var worker = await tenant.ConnectWorkerAsync("rogue-1");
        var rogue = worker.Http;
        (
            await rogue.PostAsync(
                $"{BasePath}/register",
                new
                {
                    capabilities = Array.Empty<string>(),
                    network_segment = "x",
                    environments = new[] { "dev" },
                    worker_id = "victim-1",
                }
            )
        ).ShouldBeProblem(403, "worker_mismatch");
        (await rogue.PostAsync($"{BasePath}/heartbeat", new { current_load = 0, worker_id = "victim-1" })).ShouldBeProblem(403, "worker_mismatch");
        (await rogue.PostAsync($"{BasePath}/victim-1/complete-step", new { })).ShouldBeProblem(403, "worker_mismatch");
        (await rogue.PostAsync($"{BasePath}/victim-1/drain", null)).ShouldBeProblem(403, "worker_mismatch");
        (await rogue.DeleteAsync($"{BasePath}/victim-1")).ShouldBeProblem(403, "worker_mismatch");
        (await rogue.GetAsync("/ws/agents/victim-1")).ShouldBeProblem(403, "worker_mismatch");
        (await tenant.Viewer.GetAsync("/api/v1/workers/victim-1"))["state"].GetString().ShouldBe("idle");
    }

    [Fact]
    public async Task B07_Register_SameNameWithDifferentKey_Returns403()
    {
        var tenant = fixture.CreateTenant();
        await using var first = await tenant.ConnectWorkerAsync("twice-1");
        using var http = TestWorker.CreateHttpClient(fixture.Host, "twice-1", tenant.Name);
        (await new TestApiClient(http).PostAsync($"{BasePath}/register", TestWorker.CreateRegistration())).ShouldBeProblem(403, "worker_mismatch");
    }

    [Fact]
    public async Task Heartbeat_ByRegistrationState_Returns404OrRevokedAssignments()
    {
        using var http = TestWorker.CreateHttpClient(fixture.Host, "beat-none", "demo");
        (await new TestApiClient(http).PostAsync($"{BasePath}/heartbeat", new { current_load = 0 })).ShouldBeProblem(404, "worker_not_registered");
        (await new TestApiClient(http).PostAsync($"{BasePath}/beat-none/drain", null)).ShouldBeProblem(404, "worker_not_registered");
        (await new TestApiClient(http).GetAsync("/ws/agents/beat-none")).Status.ShouldBe(400);
        await using var worker = await fixture.CreateTenant().ConnectWorkerAsync();
        var response = await worker.Http.PostAsync(
            $"{BasePath}/heartbeat",
            new
            {
                current_load = 1,
                state = "executing",
                sessions = new[] { new { session_id = 424242, assignment_id = "asg-424242-1" } },
            }
        );
        response.Status.ShouldBe(200, response.Text);
        response["state"].GetString().ShouldNotBeNullOrEmpty();
        response["revoked"].EnumerateArray().Select(r => r.GetString()).ShouldBe(["asg-424242-1"]);
        (await worker.Http.PostAsync($"{BasePath}/heartbeat", new { })).ShouldHaveFieldError("current_load");
        (await worker.Http.PostAsync($"{BasePath}/heartbeat", new { current_load = 0, sessions = new[] { 1 } })).ShouldHaveFieldError("sessions");
    }

    [Fact]
    public async Task A06_CompleteStep_DuplicateOrStaleResult_IsAppliedOnlyOnce()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(2);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        var address = $"{BasePath}/{worker.Id}/complete-step";
        var result = TestWorker.CreateResultFrame(command);
        var first = await worker.Http.PostRawAsync(address, result.ToJsonString());
        first.Status.ShouldBe(200, first.Text);
        first["accepted"].GetBoolean().ShouldBeTrue();
        first["duplicate"].GetBoolean().ShouldBeFalse();
        var duplicate = await worker.Http.PostRawAsync(address, result.ToJsonString());
        duplicate["duplicate"].GetBoolean().ShouldBeTrue(duplicate.Text);
        var stale = TestWorker.CreateResultFrame(command);
        stale["assignment_id"] = "asg-1-999";
        (await worker.Http.PostRawAsync(address, stale.ToJsonString())).ShouldBeProblem(409, "stale_assignment");
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Viewer.WaitForStateAsync(id, "completed");
        (await worker.Http.PostRawAsync(address, result.ToJsonString()))["duplicate"].GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task D03_CompleteStep_OtherWorkersSession_Returns409()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync("owner-1");
        await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await using var rogue = await tenant.ConnectWorkerAsync("rogue-2");
        (await rogue.Http.PostRawAsync($"{BasePath}/rogue-2/complete-step", TestWorker.CreateResultFrame(command).ToJsonString())).ShouldBeProblem(
            409,
            "stale_assignment"
        );
    }

    [Theory]
    [InlineData("""{}""")]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":1,"attempt":1}""")]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"status":"fine"}""")]
    [InlineData("""{"session_id":-1,"assignment_id":"a","step_number":1,"attempt":1,"status":"failed"}""")]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":0,"attempt":1,"status":"failed"}""")]
    [InlineData("""{"session_id":"1","assignment_id":"a","step_number":1,"attempt":1,"status":"failed"}""")]
    public async Task CompleteStep_InvalidBody_Returns400(string body)
    {
        using var http = TestWorker.CreateHttpClient(fixture.Host, "wrong-1", "demo");
        (await new TestApiClient(http).PostRawAsync($"{BasePath}/wrong-1/complete-step", body)).ShouldBeProblem(400, "validation_failed");
    }

    [Fact]
    public async Task B09_Unregister_DrainingWorkerWithSessions_Returns409()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        (await worker.Http.PostAsync($"{BasePath}/{worker.Id}/drain", null))["state"].GetString().ShouldBe("draining");
        (await worker.Http.DeleteAsync($"{BasePath}/{worker.Id}")).ShouldBeProblem(409, "worker_has_sessions");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        await worker.ReceiveFrameAsync("session.cancel");
    }

    [Fact]
    public async Task D02_WorkerPort_UserRoutes_Return404()
    {
        using var http = TestWorker.CreateHttpClient(fixture.Host, "routes-1", "demo");
        http.DefaultRequestHeaders.Authorization = new("Bearer", fixture.Host.CreateToken("otto", "demo", "operator", "admin"));
        foreach (
            var path in new[]
            {
                "/api/v1/executions",
                "/api/v1/workers",
                "/healthz",
                "/readyz",
                "/metrics",
                "/openapi/v1.json",
                "/ws/executions/1",
                "/",
            }
        )
            (await new TestApiClient(http).GetAsync(path)).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task D02_WorkerPort_MissingOrInvalidCertificate_FailsHandshake()
    {
        using var anonymousClient = new HttpClient(new SocketsHttpHandler { SslOptions = TestWorker.CreateTlsOptions(fixture.Host, null) })
        {
            BaseAddress = fixture.Host.WorkerAddress,
        };
        await Should.ThrowAsync<HttpRequestException>(() => anonymousClient.GetAsync(new Uri($"{BasePath}/heartbeat", UriKind.Relative)));
        foreach (var issued in new[] { CreateUntrustedCertificate(), CreateExpiredCertificate(), fixture.Host.Authority.IssueServerCertificate(
            ["local-1"], DateTimeOffset.UtcNow) })
        {
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = TestWorker.CreateTlsOptions(fixture.Host, issued) })
            {
                BaseAddress = fixture.Host.WorkerAddress,
            };
            await Should.ThrowAsync<HttpRequestException>(() => http.GetAsync(new Uri($"{BasePath}/heartbeat", UriKind.Relative)));
        }
    }

    // Creates a certificate with a valid worker's subject that is not signed by the worker CA.
    private static IssuedCertificate CreateUntrustedCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=*, CN=local-1", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], false));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return new IssuedCertificate(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    // The certificate expired five minutes ago. That is within the CA's validity, which starts ten minutes before the server does.
    private IssuedCertificate CreateExpiredCertificate() =>
        fixture.Host.Authority.IssueWorkerCertificate("local-1", WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow.AddDays(-365).AddMinutes(-5));
}
