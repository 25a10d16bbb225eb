using System.Net.Http.Headers;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Testing.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>Tests secrets shared by the servers of one installation, each with its own data directory. See docs/guides/cluster.md.</summary>
[Trait("Tier", "Slow")]
public sealed class SharedSecretsTests : IDisposable
{
    private const string Secret = "planted-value-0815";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-shared-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task ACredentialPutAtOneHost_IsLeasedByAWorkerOfTheOther()
    {
        var settings = Cluster(MakeKey("one"));
        await using var first = await TestHost.Start(settings);
        await using var second = await TestHost.Start(settings, _ => first.Database);
        var (there, here) = (new Tenant(first, "demo"), new Tenant(second, "demo"));
        await Put(there, "cred-a");
        await there.Runbook("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
        await using var worker = await here.Worker();
        // Each tenant's plans are built on one server. Eight tenants should cover both servers.
        foreach (var tenant in Enumerable.Range(1, 8).Select(n => new Tenant(first, $"other-{n}")))
        {
            await tenant.Runbook("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
            await Put(tenant, "cred-a");
            await tenant.Start("rb-secret");
        }

        var session = await there.Start("rb-secret");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        var run = new
        {
            session_id = session,
            assignment_id = command["assignment_id"]!.GetValue<string>(),
            step_number = 1,
            attempt = 1,
        };
        var answer = await worker.Http.Post($"/api/v1/agent/{worker.Id}/credentials", run);

        answer.Status.ShouldBe(200, answer.Text);
        Encoding.UTF8.GetString(answer["leases"][0].GetProperty("value").GetBytesFromBase64()).ShouldBe(Secret);
    }

    [Fact]
    public async Task AHostWithoutTheKey_OrWithAnother_DoesNotStart_AndSaysWhatToDo()
    {
        await using var first = await TestHost.Start(Cluster(MakeKey("one")));
        await Put(new Tenant(first, "demo"), "cred-a");

        var missing = await Should.ThrowAsync<SealedValueException>(() => TestHost.Start(Cluster(null), _ => first.Database));
        var wrong = await Should.ThrowAsync<SealedValueException>(() => TestHost.Start(Cluster(MakeKey("two")), _ => first.Database));

        ApiStartupErrorFormatter.FormatKnownError(missing, null)!.ShouldContain("installation_key_missing");
        ApiStartupErrorFormatter.FormatKnownError(missing, null)!.ShouldContain("CAVRA_SECRETS__KEY_FILE");
        ApiStartupErrorFormatter.FormatKnownError(wrong, null)!.ShouldContain("installation_key_wrong");
    }

    [Fact]
    public async Task AChangedKey_OpensEverythingThatTheOneBeforeSealed()
    {
        var key = MakeKey("one");
        await using var host = await TestHost.Start(new() { ["SECRETS:KEY_FILE"] = key });
        var admin = new Tenant(host, "demo").Admin;
        await Put(new Tenant(host, "demo"), "cred-a");
        await File.AppendAllTextAsync(key, await File.ReadAllTextAsync(MakeKey("two")));

        var changed = await admin.Post("/api/v1/admin/rekey", new { });

        changed.Status.ShouldBe(200, changed.Text);
        (changed["sealed"].GetInt32(), changed["left"].GetInt32()).ShouldBe((3, 0), "the credential, the worker CA and the evidence key");
        (await host.Read("SELECT string_agg(DISTINCT key_id, ',') FROM sealed_values")).ShouldBe(changed["key_id"].GetString());
        (await admin.Post("/api/v1/admin/rekey", new { }))["sealed"].GetInt32().ShouldBe(0);
        var signs = host.Api.Services.GetRequiredService<EvidenceKeyRing>().PrimaryKey.KeyId;
        await host.Api.DisposeAsync();
        await using var later = await TestHost.Start(new() { ["SECRETS:KEY_FILE"] = Path.Combine(_folder, "two") }, _ => host.Database);
        later.Api.Services.GetRequiredService<EvidenceKeyRing>().PrimaryKey.KeyId.ShouldBe(signs);
    }

    private static Dictionary<string, string?> Cluster(string? key) => new() { ["CLUSTER:MEMBERSHIP"] = "postgres", ["SECRETS:KEY_FILE"] = key };

    private static async Task Put(Tenant tenant, string id)
    {
        var body = new ByteArrayContent(Encoding.UTF8.GetBytes(Secret));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        (await tenant.Admin.Send(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=dev", body)).Status.ShouldBe(201);
    }

    private string MakeKey(string name) => TestInstallationKey.Make(Path.Combine(_folder, name));
}
