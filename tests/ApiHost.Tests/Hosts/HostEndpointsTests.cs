using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hosts;

/// <summary>Tests that admins manage the host inventory and that anyone who can read runs can read it. See docs/guides/hosts.md.</summary>
[Collection(ApiCollection.Name)]
public class HostEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/hosts";
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    [Fact]
    public async Task PutHost_NewHost_IsStoredWithFingerprintAndAudited()
    {
        var tenant = fixture.CreateTenant();

        var stored = await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(labels: new { role = "web" }, hostKeys: [HostKey + " root@web-1"]));

        stored.Status.ShouldBe(201, stored.Text);
        var host = await tenant.Viewer.GetAsync($"{BasePath}/web-1");
        host["port"].GetInt32().ShouldBe(22);
        host["host_keys"][0].GetString().ShouldBe(HostKey);
        host["host_key_fingerprints"][0].GetString().ShouldBe("SHA256:bRlUo1gyVlEFsbrbGfLNxT5FrSuR1v1gG02Y4wXK+j8");
        host["labels"].GetProperty("role").GetString().ShouldBe("web");
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(labels: new { role = "web" }, hostKeys: [HostKey]))).Status.ShouldBe(200);
        var entries = (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray();
        var audit = entries.Where(a => a.GetProperty("action").GetString() == "host.put").ToList();
        audit.Count.ShouldBe(1, "a put that changes nothing is no change");
        audit[0].GetProperty("detail").GetString()!.ShouldContain("SHA256:bRl");
    }

    [Fact]
    public async Task HostLabels_Changed_AreAuditedWithOldAndNewValues()
    {
        var tenant = fixture.CreateTenant();
        const string ImportPath = BasePath + "/import?source=cmdb&environment=dev&user=deploy";
        await tenant.Admin.PutAsync($"{BasePath}/db-1", CreateHostBody(labels: new { team = "payments", site = "fra", tier = "1" }));
        await tenant.Admin.PutAsync($"{BasePath}/db-1", CreateHostBody(environment: "prod", labels: new { team = "search", role = "db", tier = "1" }));
        await tenant.Admin.DeleteAsync($"{BasePath}/db-1");
        await SendBinaryAsync(tenant.Admin, HttpMethod.Post, ImportPath, "[web]\nweb-1 site=fra\n");
        await SendBinaryAsync(tenant.Admin, HttpMethod.Post, ImportPath, "[web]\nweb-1 site=ams\n");

        var audit = await tenant.Auditor.GetAsync("/api/v1/audit?action=host.*");

        audit["items"].EnumerateArray().Select(a => a.GetProperty("detail").GetString()!.Replace('"', '\'')).Reverse().ShouldBe(
        [
            "added; environment: (none) -> dev; label site: (none) -> 'fra'; label team: (none) -> 'payments'; label tier: (none) -> '1'",
            "labels, environment; environment: dev -> prod; label role: (none) -> 'db'; label site: 'fra' -> (none); "
                + "label team: 'payments' -> 'search'",
            "192.0.2.1; environment: prod -> (none); label role: 'db' -> (none); label team: 'search' -> (none); label tier: '1' -> (none)",
            "added (source cmdb); environment: (none) -> dev; label group: (none) -> 'web'; label site: (none) -> 'fra'",
            "labels (source cmdb); label site: 'fra' -> 'ams'",
        ]);
    }

    [Fact]
    public async Task ListHosts_FiltersAndPaging_ReturnsMatchesInNaturalOrder()
    {
        var tenant = fixture.CreateTenant();
        foreach (var n in new[] { 10, 2, 1 })
            await tenant.Admin.PutAsync($"{BasePath}/web-{n}", CreateHostBody(labels: new { role = "web", site = n == 2 ? "ams" : "fra" }));
        await tenant.Admin.PutAsync($"{BasePath}/db-1", CreateHostBody(environment: "prod", labels: new { role = "db" }));

        (await ListHostNamesAsync(tenant.Viewer, "")).ShouldBe("db-1 web-1 web-2 web-10");
        (await ListHostNamesAsync(tenant.Viewer, "?label=role=web,site=fra")).ShouldBe("web-1 web-10");
        (await ListHostNamesAsync(tenant.Viewer, "?environment=prod")).ShouldBe("db-1");
        (await ListHostNamesAsync(tenant.Viewer, "?text=WEB-1")).ShouldBe("web-1 web-10");
        (await ListHostNamesAsync(tenant.Viewer, "?source=cmdb")).ShouldBeEmpty();
        (await ListHostNamesAsync(tenant.Viewer, "?missing=true")).ShouldBeEmpty();
        var first = await tenant.Viewer.GetAsync($"{BasePath}?limit=3");
        (await ListHostNamesAsync(tenant.Viewer, "?limit=3&cursor=" + first["next_cursor"].GetString())).ShouldBe("web-10");
        foreach (var invalidQuery in new[] { "limit=0", "cursor=!", "label=role", "environment=moon", "missing=x" })
            (await tenant.Viewer.GetAsync($"{BasePath}?{invalidQuery}")).ShouldHaveFieldError(invalidQuery.Split('=')[0]);

        var selection = await tenant.Viewer.GetAsync("/api/v1/host-selection?selector=web-*&environment=dev");
        selection["hosts"].GetArrayLength().ShouldBe(3);
        var noMatch = await tenant.Viewer.GetAsync("/api/v1/host-selection?selector=role%3Dwbe&environment=dev");
        noMatch["problem"].GetString()!.ShouldContain("Did you mean role=web?");
        (await tenant.Viewer.GetAsync("/api/v1/host-selection?selector=all")).ShouldHaveFieldError("environment");
    }

    [Fact]
    public async Task HostEndpoints_HostOfOtherTenant_Return404()
    {
        var (mine, theirs) = (fixture.CreateTenant(), fixture.CreateTenant());
        await mine.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody());

        (await theirs.Admin.GetAsync($"{BasePath}/web-1")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.DeleteAsync($"{BasePath}/web-1")).ShouldBeProblem(404, "not_found");
        (await ListHostNamesAsync(theirs.Viewer, "")).ShouldBeEmpty();
        (await mine.Viewer.GetAsync($"{BasePath}/web-1")).Status.ShouldBe(200);
    }

    [Theory]
    [InlineData("address", "-oProxyCommand=x")]
    [InlineData("user", "a b")]
    [InlineData("port", 0)]
    [InlineData("environment", "moon")]
    [InlineData("host_keys", new[] { "ssh-ed25519 AAAA" })]
    [InlineData("labels", "x")]
    [InlineData("jump_host", "web-1")]
    [InlineData("key_credential", "../x")]
    [InlineData("become_method", "su")]
    [InlineData("become_credential", "../x")]
    [InlineData("unknown", "x")]
    public async Task PutHost_InvalidField_Returns400AndStoresNothing(string field, object value)
    {
        var tenant = fixture.CreateTenant();
        var body = new Dictionary<string, object> { ["address"] = "192.0.2.1", ["user"] = "deploy", ["environment"] = "dev", [field] = value };

        (await tenant.Admin.PutAsync($"{BasePath}/web-1", body)).ShouldHaveFieldError(field);
        (await tenant.Admin.PutAsync($"{BasePath}/all", CreateHostBody())).ShouldHaveFieldError("name");

        (await ListHostNamesAsync(tenant.Admin, "")).ShouldBeEmpty();
    }

    [Fact]
    public async Task HostEndpoints_InvalidReferenceOrVersion_ReturnSpecificErrorCode()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(jumpHost: "gate"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(keyCredential: "key-a"))).ShouldBeProblem(422, "unknown_credential");
        await SendBinaryAsync(tenant.Admin, HttpMethod.Put, "/api/v1/credentials/key-a?scope=prod", "planted-value-1");
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(keyCredential: "key-a"))).ShouldBeProblem(422, "credential_scope");
        (await tenant.Admin.PutAsync($"{BasePath}/gate", CreateHostBody(environment: "prod", keyCredential: "key-a"))).Status.ShouldBe(201);
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(jumpHost: "gate"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.PutAsync($"{BasePath}/gate", CreateHostBody())).Status.ShouldBe(200);
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(jumpHost: "gate"))).Status.ShouldBe(201);
        (await tenant.Admin.PutAsync($"{BasePath}/gate", CreateHostBody(environment: "prod"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.GetAsync($"{BasePath}/gate/removal"))["dependents"][0].GetProperty("name").GetString().ShouldBe("web-1");
        (await tenant.Admin.DeleteAsync($"{BasePath}/gate")).ShouldBeProblem(409, "host_in_use");
        (await tenant.Admin.PutAsync($"{BasePath}/web-1", CreateHostBody(version: 0))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.DeleteAsync($"{BasePath}/web-1")).Status.ShouldBe(200);
        (await tenant.Admin.DeleteAsync($"{BasePath}/gate")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ImportHosts_Inventory_IsAppliedAtomicallyUnlessDryRun()
    {
        var tenant = fixture.CreateTenant();
        const string Query = "/import?source=cmdb&environment=dev&user=deploy";
        const string Inventory = "[web]\nweb-[1:3] site=fra\n";

        var dryRun = await SendBinaryAsync(tenant.Admin, HttpMethod.Post, BasePath + Query + "&dry_run=true", Inventory);
        dryRun["added"].GetArrayLength().ShouldBe(3, dryRun.Text);
        (await ListHostNamesAsync(tenant.Viewer, "")).ShouldBeEmpty();

        (await SendBinaryAsync(tenant.Admin, HttpMethod.Post, BasePath + Query, Inventory))["added"].GetArrayLength().ShouldBe(3);
        (await ListHostNamesAsync(tenant.Viewer, "?label=group=web&source=cmdb")).ShouldBe("web-1 web-2 web-3");

        var second = await SendBinaryAsync(tenant.Admin, HttpMethod.Post, BasePath + Query, "[web]\nweb-1 site=ams\nweb-2 site=fra\n");
        second["changed"][0].GetProperty("fields")[0].GetString().ShouldBe("labels", second.Text);
        (second["missing"][0].GetString(), second["unchanged"].GetInt32()).ShouldBe(("web-3", 1));
        (await ListHostNamesAsync(tenant.Viewer, "?missing=true")).ShouldBe("web-3");

        var rejected = await SendBinaryAsync(tenant.Admin, HttpMethod.Post, BasePath + Query, "web-1\nweb-2 ansible_port=x\n");
        rejected.ShouldBeProblem(422, "hosts_not_imported");
        rejected["detail"].GetString()!.ShouldContain("Line 2: 'x' is not a valid port");
        (await SendBinaryAsync(tenant.Admin, HttpMethod.Post, BasePath + "/import", "web-1")).ShouldHaveFieldError("source");
        (await tenant.Admin.PostRawAsync(BasePath + Query, "web-1", "text/plain")).ShouldBeProblem(415, "unsupported_media_type");
        (await SendBinaryAsync(tenant.Operator, HttpMethod.Post, BasePath + Query, Inventory)).ShouldBeProblem(403, "forbidden");
    }

    private static object CreateHostBody(
        string environment = "dev", string? jumpHost = null, string? keyCredential = null, object? labels = null, string[]? hostKeys = null,
        int? version = null) =>
        new
        {
            address = "192.0.2.1",
            user = "deploy",
            environment,
            jump_host = jumpHost,
            key_credential = keyCredential,
            labels,
            host_keys = hostKeys,
            version,
        };

    private static async Task<string> ListHostNamesAsync(TestApiClient client, string query)
    {
        var list = await client.GetAsync(BasePath + query);
        list.Status.ShouldBe(200, list.Text);
        return string.Join(' ', list["items"].EnumerateArray().Select(h => h.GetProperty("name").GetString()));
    }

    private static Task<TestApiResponse> SendBinaryAsync(TestApiClient client, HttpMethod method, string path, string body) =>
        client.SendAsync(
            method, path, new ByteArrayContent(Encoding.UTF8.GetBytes(body)) { Headers = { ContentType = new("application/octet-stream") } });
}
