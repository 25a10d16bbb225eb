using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests join tokens, certificate renewals and identities that are bound to a data directory.</summary>
[Collection(ApiCollection.Name)]
public sealed class WorkerJoinTests(ApiFixture fixture)
{
    private readonly TestTenant _tenant = fixture.CreateTenant();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string WorkerId => "joined-" + _tenant.Name;

    [Fact]
    public async Task Join_ConcurrentKeys_AcceptsOneAndLetsItRepeat()
    {
        var token = await IssueTokenAsync();
        var keys = Enumerable.Range(0, 6).Select(_ => CreateKey()).ToArray();

        var errors = await Task.WhenAll(
            keys.Select(key => Record.ExceptionAsync(() => WorkerCertificateClient.JoinAsync(token, key, false, Stop)).AsTask()));

        errors.OfType<WorkerCertificateException>().Select(e => e.Code).ShouldBe(Enumerable.Repeat("join_token_invalid", 5));
        await WorkerCertificateClient.JoinAsync(token, keys[Array.IndexOf(errors, null)], false, Stop);
        (await ReadAuditAsync()).ShouldBe($"worker.token ada,worker.join worker:{WorkerId}");
    }

    [Fact]
    public async Task Join_TokenFromDataDirectory_IsAuditedWhenAnnounced()
    {
        var token = CreateLocalToken(fixture.Host.Authority, DateTimeOffset.UtcNow);

        await WorkerCertificateClient.AnnounceTokenAsync(token, token.WorkerUrl, Stop);

        (await ReadAuditAsync()).ShouldBe("worker.token system");
        await JoinAsync(token);
    }

    [Fact]
    public async Task Join_ExpiredTokenOrOtherInstallation_IsRefused()
    {
        using var other = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);
        var expired = CreateLocalToken(fixture.Host.Authority, DateTimeOffset.UtcNow - WorkerJoinToken.Lifetime - TimeSpan.FromMinutes(1));

        await Should.ThrowAsync<WorkerCertificateException>(() => JoinAsync(expired));
        (await Should.ThrowAsync<WorkerCertificateException>(() => JoinAsync(CreateLocalToken(other, DateTimeOffset.UtcNow))))
            .Message.ShouldContain("expected CA");
        (await ReadAuditAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Join_NameOfRunningWorker_IsRefusedWithoutSpendingTheToken()
    {
        await using var running = await _tenant.ConnectWorkerAsync(WorkerId);
        var token = await IssueTokenAsync();

        (await Should.ThrowAsync<WorkerCertificateException>(() => JoinAsync(token))).Code.ShouldBe("worker_mismatch");

        using var key = CreateKey();
        (await WorkerCertificateClient.JoinAsync(token, key, replace: true, Stop)).IsConnected.ShouldBeFalse();
    }

    [Fact]
    public async Task Token_OtherWorkerEndpoint_Returns404() =>
        (await RegisterAsync((await IssueTokenAsync()).Credential, "staging")).ShouldBeProblem(404, "not_found");

    [Fact]
    public async Task Token_OtherTenant_IsRefused() =>
        (await _tenant.Admin.PostAsync("/api/v1/worker-tokens", new { worker_id = "w", environments = new[] { "dev" }, tenant = "other" }))
            .ShouldBeProblem(400, "validation_failed");

    [Fact]
    public async Task Register_MoreThanTheTokenAllowed_IsRefusedEvenAfterRenewal()
    {
        var joined = await JoinAsync(await IssueTokenAsync());
        (await RegisterAsync(joined, "staging")).Status.ShouldBe(200);
        var renewedPem = await WorkerCertificateClient.RenewAsync(fixture.Host.WorkerAddress, joined, Stop);
        using var key = joined.Certificate.GetECDsaPrivateKey()!;

        foreach (var certificate in new[] { joined, Load(renewedPem, key) })
        {
            (await RegisterAsync(certificate, "staging")).Status.ShouldBe(200);
            (await RegisterAsync(certificate, "prod")).ShouldBeProblem(403, "worker_mismatch");
            (await RegisterAsync(certificate, "staging", [new("policy", "accepted")])).ShouldBeProblem(403, "worker_mismatch");
        }
    }

    [Fact]
    public async Task RegisterAndRenew_AfterAdminUnregistered_AreRefused()
    {
        var enrolled = Enroll();
        await RegisterAsync(enrolled, "dev");
        await WorkerCertificateClient.RenewAsync(fixture.Host.WorkerAddress, enrolled, Stop);

        (await _tenant.Admin.PostAsync($"/api/v1/workers/{WorkerId}/unregister", new { reason = "retired" })).Status.ShouldBe(200);
        (await RegisterAsync(enrolled, "dev")).ShouldBeProblem(403, "worker_mismatch");

        (await Should.ThrowAsync<WorkerCertificateException>(() => WorkerCertificateClient.RenewAsync(fixture.Host.WorkerAddress, enrolled, Stop)))
            .Code.ShouldBe("worker_mismatch");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Register_AfterRemoval_NeedsANewTokenWhateverTheVolume(bool hadVolume)
    {
        using var volume = CreateKey();
        using var otherVolume = CreateKey();
        var removed = Enroll();
        (await RegisterAsync(removed, "dev", hadVolume ? Prove(volume, removed) : [])).Status.ShouldBe(200);

        (await _tenant.Admin.PostAsync($"/api/v1/workers/{WorkerId}/unregister", new { })).Status.ShouldBe(200);

        foreach (var labels in new[] { [], Prove(volume, removed), Prove(otherVolume, removed) })
            (await RegisterAsync(removed, "dev", labels)).ShouldBeProblem(403, "worker_mismatch");
        (await RegisterAsync(await JoinAsync(await IssueTokenAsync()), "staging")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Register_AfterOwnShutdown_WorksUntilAnAdminRemovesTheWorker()
    {
        var enrolled = Enroll();
        using var http = CreateHttpClient(enrolled);
        for (var start = 0; start < 2; start++)
        {
            (await RegisterAsync(enrolled, "dev")).Status.ShouldBe(200);
            (await new TestApiClient(http).DeleteAsync($"/api/v1/agent/{WorkerId}")).Status.ShouldBeLessThan(300);
        }

        await _tenant.Admin.PostAsync($"/api/v1/workers/{WorkerId}/unregister", new { });

        (await RegisterAsync(enrolled, "dev")).ShouldBeProblem(403, "worker_mismatch");
        (await ReadAuditAsync()).ShouldContain("worker.unregister ada");
    }

    [Fact]
    public async Task RemovedKey_NameHasJoinedAgain_CannotActAsTheNewWorker()
    {
        var removed = Enroll();
        await RegisterAsync(removed, "dev");
        await _tenant.Admin.PostAsync($"/api/v1/workers/{WorkerId}/unregister", new { });
        (await RegisterAsync(Enroll(), "dev")).Status.ShouldBe(200);
        using var http = CreateHttpClient(removed);
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        var address = new UriBuilder(fixture.Host.WorkerAddress) { Scheme = "wss", Path = $"/ws/agents/{WorkerId}" }.Uri;

        await Should.ThrowAsync<WebSocketException>(() => socket.ConnectAsync(address, http, Stop));

        ((int)socket.HttpStatusCode).ShouldBe(403);
        (await new TestApiClient(http).PostAsync($"/api/v1/agent/{WorkerId}/drain", new { })).ShouldBeProblem(403, "worker_mismatch");
    }

    [Fact]
    public async Task Register_NewCertificateKey_IsAcceptedOnlyWithTheSameVolume()
    {
        using var volume = CreateKey();
        using var otherVolume = CreateKey();
        var (first, second) = (Enroll(), Enroll());
        (await RegisterAsync(first, "dev", Prove(volume, first))).Status.ShouldBe(200);

        (await RegisterAsync(second, "dev", Prove(otherVolume, second))).ShouldBeProblem(403, "worker_mismatch");
        (await RegisterAsync(second, "dev", Prove(volume, first))).ShouldBeProblem(403, "worker_mismatch");
        (await RegisterAsync(second, "dev", Prove(volume, second))).Status.ShouldBe(200);
    }

    [Fact]
    public void WorkerPort_HalfOfLifetimePassed_GetsNewCertificate()
    {
        var store = fixture.Host.Api.Services.GetRequiredService<WorkerCertificateAuthorityStore>();
        var before = store.PortCertificate.Certificate;

        store.RenewPortCertificateIfDue(DateTimeOffset.UtcNow.AddDays(170));
        store.PortCertificate.Certificate.SerialNumber.ShouldBe(before.SerialNumber);
        store.RenewPortCertificateIfDue(DateTimeOffset.UtcNow.AddDays(190));
        store.PortCertificate.Certificate.SerialNumber.ShouldNotBe(before.SerialNumber);
    }

    [Fact]
    public void Monitor_RenewedFile_IsUsedOnlyForTheSameKey()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-join-").FullName;
        string GetPath(string name) => Path.Combine(folder, name);
        var (authority, now) = (fixture.Host.Authority, DateTimeOffset.UtcNow);
        authority.EnrollWorker(folder, WorkerId, "demo", now.AddDays(-300));
        using var monitor = new CertificateFileMonitor(
            "worker", GetPath("worker.crt"), GetPath("worker.key"), GetPath("ca.crt"), TimeProvider.System, _ => null, GetPath("renewed.crt"));

        File.WriteAllText(GetPath("renewed.crt"), authority.IssueWorkerCertificate(WorkerId, "demo", now, File.ReadAllText(GetPath("worker.key"))).CertificatePem);
        monitor.CheckForRenewal();
        monitor.Current.ExpiresAt.ShouldBeGreaterThan(now.AddDays(300));

        authority.EnrollWorker(folder, WorkerId, "demo", now.AddDays(-200));
        monitor.CheckForRenewal();
        monitor.Current.ExpiresAt.ShouldBe(now.AddDays(165), TimeSpan.FromDays(1));
        Directory.Delete(folder, recursive: true);
    }

    private static ECDsa CreateKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static KeyValuePair<string, string>[] Prove(ECDsa volume, LoadedCertificate certificate) => WorkerVolumeProof.CreateLabels(
        volume, Convert.ToHexStringLower(SHA256.HashData(certificate.Certificate.PublicKey.ExportSubjectPublicKeyInfo())));

    private LoadedCertificate Load(string certificatePem, ECDsa key) =>
        LoadedCertificate.FromPem(certificatePem, key.ExportPkcs8PrivateKeyPem(), fixture.Host.Authority.CertificatePem);

    private LoadedCertificate Enroll()
    {
        using var key = CreateKey();
        return Load(fixture.Host.Authority.SignWorkerKey(WorkerId, _tenant.Name, key, DateTimeOffset.UtcNow), key);
    }

    private WorkerJoinToken CreateLocalToken(WorkerCertificateAuthority authority, DateTimeOffset now) =>
        WorkerJoinToken.Create(authority, new(WorkerId, _tenant.Name, "dev", "local"), fixture.Host.WorkerAddress, authority.CertificatePem, now);

    private async Task<WorkerJoinToken> IssueTokenAsync()
    {
        var response = await _tenant.Admin.PostAsync("/api/v1/worker-tokens", new { worker_id = WorkerId, environments = new[] { "staging" } });
        response.Status.ShouldBe(201, response.Text);
        return WorkerJoinToken.Parse(response["token"].GetString()!)!;
    }

    private async Task<LoadedCertificate> JoinAsync(WorkerJoinToken token)
    {
        using var key = CreateKey();
        return Load((await WorkerCertificateClient.JoinAsync(token, key, false, Stop)).CertificatePem, key);
    }

    private async Task<TestApiResponse> RegisterAsync(LoadedCertificate client, string environment, KeyValuePair<string, string>[]? labels = null)
    {
        using var http = CreateHttpClient(client);
        return await new TestApiClient(http).PostAsync("/api/v1/agent/register", new
        {
            capabilities = new[] { "shell" },
            network_segment = "local",
            environments = new[] { environment },
            labels = new Dictionary<string, string>(labels ?? [], StringComparer.Ordinal),
        });
    }

    private HttpClient CreateHttpClient(LoadedCertificate client)
    {
        var tls = TestWorker.CreateTlsOptions(fixture.Host, null);
        tls.ClientCertificates = [client.Certificate];
        return new(new SocketsHttpHandler { SslOptions = tls }) { BaseAddress = fixture.Host.WorkerAddress };
    }

    private Task<string> ReadAuditAsync() => fixture.Host.QueryScalarAsync(
        $"SELECT coalesce(string_agg(action || ' ' || actor, ',' ORDER BY audit_id), '') FROM audit_log WHERE object = '{WorkerId}'");
}
