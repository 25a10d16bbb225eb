namespace Cavra.Actors.ApiHost.Tests.Sources;

public sealed partial class RunbookSourceTests
{
    [Theory]
    [InlineData("hosts")]
    [InlineData("hosts/dev")]
    public async Task Sync_InventoryWithVariables_ReadsThemAndKeepsUncertainHosts(string inventory)
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(
            ("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")), ("hosts/dev", "[web]\nweb-1 ansible_port=2201\nweb-2\n"),
            ("hosts/group_vars/web/login.yml", "ansible_user: shop\nstripe: plainword\n"), ("hosts/host_vars/web-1", "ansible_port: 2202\n"));
        await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", inventory, environment = "dev" });
        var before = await tenant.Viewer.GetAsync("/api/v1/hosts");
        before["items"].EnumerateArray().Select(host => $"{host.GetProperty("user")}:{host.GetProperty("port")}").ShouldBe(["shop:2202", "shop:22"]);
        before.Text.ShouldNotContain("plainword");

        await _git.CommitAndPushAsync(("hosts/group_vars/all.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162\n"), ("hosts/host_vars/web-1", "ansible_port: 1\n"));
        var state = (await SyncAsync(tenant))["state"];

        state.GetProperty("problem").ToString().ShouldBe("");
        state.GetProperty("warnings")[0].GetString().ShouldMention("web-1, web-2 ... group_vars/all.yml");
        (await tenant.Viewer.GetAsync("/api/v1/hosts")).Text.ShouldBe(before.Text);
    }

    [Fact]
    public async Task Sync_ExportedHostsWithAdopt_TakesThemOver()
    {
        var tenant = CreateTenant();
        await tenant.Admin.PutAsync("/api/v1/hosts/web-1", new { address = "192.0.2.1", user = "deploy", environment = "dev", login_profile = true });
        await _git.CommitAndPushAsync(
            ("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")), ("hosts.json", (await tenant.Viewer.GetAsync("/api/v1/hosts")).Text));
        (await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", inventory = "hosts.json" })).Text.ShouldContain("take over existing hosts");

        await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", inventory = "hosts.json", adopt = true });

        var host = await tenant.Viewer.GetAsync("/api/v1/hosts/web-1");
        (host["source"].GetString(), host["login_profile"].GetBoolean(), host["labels"].ToString()).ShouldBe(("ops", true, "{}"));
    }
}
