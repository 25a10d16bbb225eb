using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hosts;

/// <summary>Tests that admins manage the host inventory and that anyone who can read runs can read it. See docs/guides/hosts.md.</summary>
[Collection(ApiCollection.Name)]
public class HostRouteTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/hosts";
    private const string Key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    [Fact]
    public async Task StoredHost_IsShownWithItsFingerprint_AndAudited()
    {
        var tenant = fixture.NewTenant();

        var stored = await tenant.Admin.Put($"{Path}/web-1", Host(labels: new { role = "web" }, keys: [Key + " root@web-1"]));

        stored.Status.ShouldBe(201, stored.Text);
        var host = await tenant.Viewer.Get($"{Path}/web-1");
        host["port"].GetInt32().ShouldBe(22);
        host["host_keys"][0].GetString().ShouldBe(Key);
        host["host_key_fingerprints"][0].GetString().ShouldBe("SHA256:bRlUo1gyVlEFsbrbGfLNxT5FrSuR1v1gG02Y4wXK+j8");
        host["labels"].GetProperty("role").GetString().ShouldBe("web");
        (await tenant.Admin.Put($"{Path}/web-1", Host(labels: new { role = "web" }, keys: [Key]))).Status.ShouldBe(200);
        var entries = (await tenant.Auditor.Get("/api/v1/audit"))["items"].EnumerateArray();
        var audit = entries.Where(a => a.GetProperty("action").GetString() == "host.put").ToList();
        audit.Count.ShouldBe(1, "a put that changes nothing is no change");
        audit[0].GetProperty("detail").GetString()!.ShouldContain("SHA256:bRl");
    }

    [Fact]
    public async Task LabelChanges_AreAuditedWithOldAndNewValues()
    {
        var tenant = fixture.NewTenant();
        const string Import = Path + "/import?source=cmdb&environment=dev&user=deploy";
        await tenant.Admin.Put($"{Path}/db-1", Host(labels: new { team = "payments", site = "fra", tier = "1" }));
        await tenant.Admin.Put($"{Path}/db-1", Host(environment: "prod", labels: new { team = "search", role = "db", tier = "1" }));
        await tenant.Admin.Delete($"{Path}/db-1");
        await Send(tenant.Admin, HttpMethod.Post, Import, "[web]\nweb-1 site=fra\n");
        await Send(tenant.Admin, HttpMethod.Post, Import, "[web]\nweb-1 site=ams\n");

        var audit = await tenant.Auditor.Get("/api/v1/audit?action=host.*");

        audit["items"].EnumerateArray().Select(a => a.GetProperty("detail").GetString()!.Replace('"', '\'')).Reverse().ShouldBe(
        [
            "added; label site: (none) -> 'fra'; label team: (none) -> 'payments'; label tier: (none) -> '1'",
            "labels, environment; environment: dev -> prod; label role: (none) -> 'db'; label site: 'fra' -> (none); "
                + "label team: 'payments' -> 'search'",
            "192.0.2.1; label role: 'db' -> (none); label team: 'search' -> (none); label tier: '1' -> (none)",
            "added (source cmdb); label group: (none) -> 'web'; label site: (none) -> 'fra'",
            "labels (source cmdb); label site: 'fra' -> 'ams'",
        ]);
    }

    [Fact]
    public async Task List_IsFilteredPagedAndInNaturalOrder()
    {
        var tenant = fixture.NewTenant();
        foreach (var n in new[] { 10, 2, 1 })
            await tenant.Admin.Put($"{Path}/web-{n}", Host(labels: new { role = "web", site = n == 2 ? "ams" : "fra" }));
        await tenant.Admin.Put($"{Path}/db-1", Host(environment: "prod", labels: new { role = "db" }));

        (await Names(tenant.Viewer, "")).ShouldBe("db-1 web-1 web-2 web-10");
        (await Names(tenant.Viewer, "?label=role=web,site=fra")).ShouldBe("web-1 web-10");
        (await Names(tenant.Viewer, "?environment=prod")).ShouldBe("db-1");
        (await Names(tenant.Viewer, "?text=WEB-1")).ShouldBe("web-1 web-10");
        (await Names(tenant.Viewer, "?source=cmdb")).ShouldBeEmpty();
        (await Names(tenant.Viewer, "?missing=true")).ShouldBeEmpty();
        var first = await tenant.Viewer.Get($"{Path}?limit=3");
        (await Names(tenant.Viewer, "?limit=3&cursor=" + first["next_cursor"].GetString())).ShouldBe("web-10");
        foreach (var wrong in new[] { "limit=0", "cursor=!", "label=role", "environment=moon", "missing=x" })
            (await tenant.Viewer.Get($"{Path}?{wrong}")).ShouldName(wrong.Split('=')[0]);

        var selection = await tenant.Viewer.Get("/api/v1/host-selection?selector=web-*&environment=dev");
        selection["hosts"].GetArrayLength().ShouldBe(3);
        var none = await tenant.Viewer.Get("/api/v1/host-selection?selector=role%3Dwbe&environment=dev");
        none["problem"].GetString()!.ShouldContain("Did you mean role=web?");
        (await tenant.Viewer.Get("/api/v1/host-selection?selector=all")).ShouldName("environment");
    }

    [Fact]
    public async Task OtherTenantsHost_IsNotThere()
    {
        var (mine, theirs) = (fixture.NewTenant(), fixture.NewTenant());
        await mine.Admin.Put($"{Path}/web-1", Host());

        (await theirs.Admin.Get($"{Path}/web-1")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.Delete($"{Path}/web-1")).ShouldBeProblem(404, "not_found");
        (await Names(theirs.Viewer, "")).ShouldBeEmpty();
        (await mine.Viewer.Get($"{Path}/web-1")).Status.ShouldBe(200);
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
    public async Task WrongField_IsNamed_AndNothingIsStored(string field, object value)
    {
        var tenant = fixture.NewTenant();
        var body = new Dictionary<string, object> { ["address"] = "192.0.2.1", ["user"] = "deploy", ["environment"] = "dev", [field] = value };

        (await tenant.Admin.Put($"{Path}/web-1", body)).ShouldName(field);
        (await tenant.Admin.Put($"{Path}/all", Host())).ShouldName("name");

        (await Names(tenant.Admin, "")).ShouldBeEmpty();
    }

    [Fact]
    public async Task HostThatDoesNotFit_IsRefusedWithItsCode()
    {
        var tenant = fixture.NewTenant();
        (await tenant.Admin.Put($"{Path}/web-1", Host(jump: "gate"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.Put($"{Path}/web-1", Host(key: "key-a"))).ShouldBeProblem(422, "unknown_credential");
        await Send(tenant.Admin, HttpMethod.Put, "/api/v1/credentials/key-a?scope=prod", "planted-value-1");
        (await tenant.Admin.Put($"{Path}/web-1", Host(key: "key-a"))).ShouldBeProblem(422, "credential_scope");
        (await tenant.Admin.Put($"{Path}/gate", Host(environment: "prod", key: "key-a"))).Status.ShouldBe(201);
        (await tenant.Admin.Put($"{Path}/web-1", Host(jump: "gate"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.Put($"{Path}/gate", Host())).Status.ShouldBe(200);
        (await tenant.Admin.Put($"{Path}/web-1", Host(jump: "gate"))).Status.ShouldBe(201);
        (await tenant.Admin.Put($"{Path}/gate", Host(environment: "prod"))).ShouldBeProblem(422, "jump_host_invalid");
        (await tenant.Admin.Delete($"{Path}/gate")).ShouldBeProblem(409, "host_in_use");
        (await tenant.Admin.Put($"{Path}/web-1", Host(version: 0))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.Delete($"{Path}/web-1")).Status.ShouldBe(200);
        (await tenant.Admin.Delete($"{Path}/gate")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Import_IsOneTransaction_AndADryRunStoresNothing()
    {
        var tenant = fixture.NewTenant();
        const string Query = "/import?source=cmdb&environment=dev&user=deploy";
        const string Inventory = "[web]\nweb-[1:3] site=fra\n";

        var dry = await Send(tenant.Admin, HttpMethod.Post, Path + Query + "&dry_run=true", Inventory);
        dry["added"].GetArrayLength().ShouldBe(3, dry.Text);
        (await Names(tenant.Viewer, "")).ShouldBeEmpty();

        (await Send(tenant.Admin, HttpMethod.Post, Path + Query, Inventory))["added"].GetArrayLength().ShouldBe(3);
        (await Names(tenant.Viewer, "?label=group=web&source=cmdb")).ShouldBe("web-1 web-2 web-3");

        var second = await Send(tenant.Admin, HttpMethod.Post, Path + Query, "[web]\nweb-1 site=ams\nweb-2 site=fra\n");
        second["changed"][0].GetProperty("fields")[0].GetString().ShouldBe("labels", second.Text);
        (second["missing"][0].GetString(), second["unchanged"].GetInt32()).ShouldBe(("web-3", 1));
        (await Names(tenant.Viewer, "?missing=true")).ShouldBe("web-3");

        var wrong = await Send(tenant.Admin, HttpMethod.Post, Path + Query, "web-1\nweb-2 ansible_port=x\n");
        wrong.ShouldBeProblem(422, "hosts_not_imported");
        wrong["detail"].GetString()!.ShouldContain("Line 2: 'x' is not a valid port");
        (await Send(tenant.Admin, HttpMethod.Post, Path + "/import", "web-1")).ShouldName("source");
        (await tenant.Admin.PostRaw(Path + Query, "web-1", "text/plain")).ShouldBeProblem(415, "unsupported_media_type");
        (await Send(tenant.Operator, HttpMethod.Post, Path + Query, Inventory)).ShouldBeProblem(403, "forbidden");
    }

    private static object Host(
        string environment = "dev", string? jump = null, string? key = null, object? labels = null, string[]? keys = null, int? version = null) =>
        new
        {
            address = "192.0.2.1",
            user = "deploy",
            environment,
            jump_host = jump,
            key_credential = key,
            labels,
            host_keys = keys,
            version,
        };

    private static async Task<string> Names(ApiClient client, string query)
    {
        var list = await client.Get(Path + query);
        list.Status.ShouldBe(200, list.Text);
        return string.Join(' ', list["items"].EnumerateArray().Select(h => h.GetProperty("name").GetString()));
    }

    private static Task<ApiAnswer> Send(ApiClient client, HttpMethod method, string path, string body) =>
        client.Send(
            method, path, new ByteArrayContent(Encoding.UTF8.GetBytes(body)) { Headers = { ContentType = new("application/octet-stream") } });
}
