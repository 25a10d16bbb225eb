using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Kubernetes;

/// <summary>Tests the inventory of Kubernetes clusters, and how investigations and previews use it.</summary>
[Collection(ApiCollection.Name)]
public sealed class KubeClusterEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/kube-clusters";

    [Fact]
    public async Task PutCluster_AddChangeAndRemove_AreAuditedAndVisibleOnlyInScope()
    {
        var tenant = await CreateTenantWithCredentialAsync();

        (await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody())).Status.ShouldBe(201);
        (await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody())).Status.ShouldBe(200);
        (await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody("""{"namespaces":["shop","pay"],"labels":{"tier":"gold"}}"""))).Status.ShouldBe(200);

        var cluster = await tenant.Viewer.GetAsync($"{BasePath}/eu");
        (cluster["server"].GetString(), cluster["default_namespace"].GetString()).ShouldBe(("https://eu.example:6443", "shop"));
        (await fixture.CreateTenant().Admin.GetAsync($"{BasePath}/eu")).Status.ShouldBe(404);
        var limited = await tenant.CreateAccountClientAsync("staging-only", "agent", ("environments", new[] { "staging" }));
        (await limited.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        (await limited.GetAsync($"{BasePath}/eu")).Status.ShouldBe(403);
        (await limited.PostAsync($"{BasePath}/eu/check", new { })).Status.ShouldBe(403);
        (await tenant.Admin.DeleteAsync($"{BasePath}/eu")).Status.ShouldBe(200);
        var audit = (await tenant.Auditor.GetAsync("/api/v1/audit?action=kube_cluster.*"))["items"].EnumerateArray()
            .Where(entry => entry.GetProperty("outcome").GetString() == "ok").Select(entry => entry.GetProperty("detail").GetString()).Reverse();
        audit.ShouldBe(
        [
            "added; server https://eu.example:6443; environment dev; credential cred-eu; all namespaces",
            "default_namespace, namespaces, labels; server https://eu.example:6443; environment dev; credential cred-eu; namespaces pay, shop; labels tier=gold",
            "server https://eu.example:6443; environment dev; credential cred-eu; namespaces pay, shop; labels tier=gold",
        ]);
    }

    [Fact]
    public async Task PutCluster_InvalidSettings_NameTheField()
    {
        var tenant = await CreateTenantWithCredentialAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        var withKey = JsonSerializer.Serialize($"{authority.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        (string Change, string Expected)[] cases =
        [
            ("""{"server":"http://eu.example"}""", "\"server\""), ("""{"server":"https://ann:pw@eu.example"}""", "\"server\""),
            ("""{"certificate_authority":"text"}""", "\"certificate_authority\""),
            ($$"""{"certificate_authority":{{withKey}}}""", "\"certificate_authority\""),
            ("""{"namespaces":["Shop"]}""", "\"namespaces\""), ("""{"namespaces":["shop"],"default_namespace":"pay"}""", "\"default_namespace\""),
            ("""{"labels":{"name":"x"}}""", "\"labels\""), ("""{"worker_account":true}""", "\"worker_account\""),
            ("""{"credential":null}""", "\"credential\""), ("""{"credential":"other"}""", "unknown_credential"),
            ("""{"environment":"prod"}""", "credential_scope"),
        ];

        foreach (var (change, expected) in cases)
            (await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody(change))).Text.ShouldContain(expected, customMessage: change);
        (await tenant.Viewer.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Investigation_WithCluster_SelectsProfileAndIsTheDefaultForCommands()
    {
        var tenant = await CreateTenantWithCredentialAsync();
        await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody());
        await tenant.Admin.PutAsync($"{BasePath}/us", CreateBody());
        Task<TestApiResponse> OpenAsync(string cluster, string? profile = null) =>
            tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", cluster, environment_profile = profile });

        (await OpenAsync("mars")).Text.ShouldContain("is not in the inventory");
        (await OpenAsync("eu", "prod-standard")).Text.ShouldContain("belongs to dev");
        var opened = await OpenAsync("eu");
        (await OpenAsync("us")).Text.ShouldContain("uses the cluster eu");

        opened["environment_profile"].GetString().ShouldBe("dev-flex");
        var preview = await tenant.Operator.PostAsync(
            $"/api/v1/investigations/{opened["investigation_id"]}/commands/preview",
            new { command = "kubectl cordon a", then = new[] { new { command = "kubectl apply -f -", cluster = "us", @namespace = "shop" } } });
        preview["steps"].EnumerateArray().Select(step => step.GetProperty("targets")[0].GetString()).ShouldBe(["kube:eu", "kube:us/shop"]);
    }

    [Fact]
    public async Task Preview_ClusterAddedAndRemoved_ReflectsTheInventory()
    {
        var tenant = await CreateTenantWithCredentialAsync();
        var runbook = await tenant.SaveRunbookAsync(
            "rb-pods", "  - {name: A, cluster: eu, command: [kubectl, get, pods]}\n  - {name: B, command: [helm, list]}\n");
        Task<TestApiResponse> PreviewAsync() =>
            tenant.Operator.PostAsync("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = runbook, environment_profile = "dev-flex" });

        await tenant.Admin.PutAsync($"{BasePath}/eu", CreateBody());
        var preview = await PreviewAsync();
        await tenant.Admin.DeleteAsync($"{BasePath}/eu");

        preview["startable"].GetBoolean().ShouldBeTrue(preview.Text);
        preview.Text.ShouldContain("Step 2 runs helm without a cluster");
        (await PreviewAsync()).Text.ShouldContain("kube_cluster_invalid");
    }

    private static JsonObject CreateBody(string changes = "{}")
    {
        var body = new JsonObject { ["environment"] = "dev", ["server"] = "https://eu.example:6443/", ["credential"] = "cred-eu" };
        foreach (var (name, value) in JsonNode.Parse(changes)!.AsObject())
            body[name] = value?.DeepClone();
        return body;
    }

    private async Task<TestTenant> CreateTenantWithCredentialAsync()
    {
        var tenant = fixture.CreateTenant();
        using var token = new ByteArrayContent("a-token"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-eu?scope=dev", token)).Status.ShouldBe(201);
        return tenant;
    }
}
