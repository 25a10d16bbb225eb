using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests who can read a notebook's values, and who can approve a command that uses one.</summary>
[Collection(ApiCollection.Name)]
public sealed class NotebookValueTests(ApiFixture fixture)
{
    private const string Secret = "Xk29dkPq81mz";

    [Theory]
    [InlineData("redis-cli -a <key> ping", Secret)]
    [InlineData("redis-cli -a <key> ping", "$" + Secret)]
    [InlineData("redis-cli -a \"$KEY\" ping", Secret)]
    [InlineData("KEY=<key>\nredis-cli -a \"$KEY\" ping", Secret)]
    [InlineData("echo é; curl -H \"Authorization: Bearer <value>\" http://localhost/", Secret)]
    [InlineData("curl -u admin:<admin login> http://localhost/", Secret)]
    [InlineData("mysql -u app -p<from the vault> -e \"select 1\"", Secret)]
    [InlineData("psql postgres://app:<login>@localhost/shop", Secret)]
    [InlineData("echo <answer> | sudo -S true", Secret)]
    [InlineData("mysql <options> shop", "-p" + Secret)]
    public async Task SaveValue_MakesCommandContainSecret_IsEncryptedAndBlockCanRun(string command, string value)
    {
        var (tenant, path) = await OpenAsync(command);
        var placeholder = (await GetBlockAsync(tenant, path)).GetProperty("placeholders")[0];

        var saved = await SaveAsync(tenant.Operator, path, placeholder.GetProperty("name").GetString()!, value);
        var run = await RunAsync(tenant, path, await GetBlockAsync(tenant, path));

        placeholder.GetProperty("is_secret").GetBoolean().ShouldBe(value[0] != '-', "the prompt hides what the user types");
        (await GetBlockAsync(tenant, path)).GetProperty("placeholders")[0].GetProperty("is_answered").GetBoolean().ShouldBeTrue();
        run.Status.ShouldBe(201, run.Text);
        (saved.Text + run.Text + (await tenant.Viewer.GetAsync($"{path}/notebook")).Text).ShouldNotContain(Secret);
    }

    [Theory]
    [InlineData("kubectl -n <ns> describe secret <name>")]
    [InlineData("kubectl create secret generic <name> --from-file=<file>")]
    [InlineData("mysql -h <host> -u <user> -p <database>")]
    [InlineData("redis-cli -h $HOST -p <port> -a \"$(cat /run/key)\" del <key>")]
    [InlineData("restic --password-file <file> restore <snapshot>")]
    [InlineData("curl -u <user>:\"$(cat /run/key)\" https://<host>/<page>")]
    [InlineData("ssh -p <port> <user>@<host> passwd -S <account>")]
    public async Task GetNotebook_OrdinaryPlaceholderNearSecret_IsNotSecret(string command)
    {
        var (tenant, path) = await OpenAsync(command);

        var placeholders = (await GetBlockAsync(tenant, path)).GetProperty("placeholders").EnumerateArray().ToList();

        placeholders.ShouldNotBeEmpty();
        placeholders.Where(p => p.GetProperty("is_secret").GetBoolean()).Select(p => p.GetProperty("name").GetString()).ShouldBeEmpty();
    }

    [Fact]
    public async Task GetNotebook_NewDocumentMakesSavedValueSecret_HidesItAndAsksAgain()
    {
        var (tenant, path) = await OpenAsync("echo <key>");
        await SaveAsync(tenant.Operator, path, "key", Secret);

        await tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", page = "```bash\nredis-cli -a <key> ping\n```" });

        var block = await GetBlockAsync(tenant, path);
        block.ToString().ShouldNotContain(Secret);
        block.GetProperty("placeholders")[0].GetProperty("is_answered").GetBoolean().ShouldBeFalse();
    }

    [Theory]
    [InlineData("rm <file>", "file")]
    [InlineData("rm \"$TARGET\"", "$TARGET")]
    [InlineData("rm \"$OLD_TOKEN\"", "$OLD_TOKEN")]
    [InlineData("rm <password>", "password")]
    public async Task Preview_ApproverSavedValue_IsNotEligible(string command, string name)
    {
        var (tenant, path) = await OpenAsync(command);
        await SaveAsync(CreateSupplier(tenant), path, name, "/work/a");

        (await IsSupplierEligibleAsync(tenant, path, await GetBlockAsync(tenant, path))).ShouldBeFalse();

        await SaveAsync(tenant.Operator, path, name, "/work/b");
        (await IsSupplierEligibleAsync(tenant, path, await GetBlockAsync(tenant, path))).ShouldBeTrue("the value was replaced");
    }

    [Fact]
    public async Task Preview_CommandWasFilledInBeforeValueChanged_StillExcludesItsAuthor()
    {
        var (tenant, path) = await OpenAsync("rm <file>");
        await SaveAsync(CreateSupplier(tenant), path, "file", "/work/a");
        var stale = await GetBlockAsync(tenant, path);

        await SaveAsync(CreateSupplier(tenant), path, "file", "/work/b");

        (await IsSupplierEligibleAsync(tenant, path, stale)).ShouldBeFalse();
    }

    [Fact]
    public async Task RunBlock_OnlyApproverChoseValue_IsRefusedWithReason()
    {
        var (tenant, path) = await OpenAsync("rm <file>", hasOtherApprovers: false);
        await SaveAsync(CreateSupplier(tenant), path, "file", "/work/a");

        var run = await RunAsync(tenant, path, await GetBlockAsync(tenant, path));

        run.ShouldBeProblem(422, "quorum_unsatisfiable");
        run.Text.ShouldContain("sam chose");
    }

    private static TestApiClient CreateSupplier(TestTenant tenant) => tenant.CreateClient("sam", "operator", "approver");

    private static async Task<bool> IsSupplierEligibleAsync(TestTenant tenant, string path, JsonElement block)
    {
        var preview = await RunAsync(tenant, path, block, "/preview");
        preview.Text.ShouldContain("\"anna\"");
        return preview.Text.Contains("\"sam\"", StringComparison.Ordinal);
    }

    private static Task<TestApiResponse> SaveAsync(TestApiClient client, string path, string name, string value) =>
        client.PostAsync($"{path}/notebook", new { values = new[] { new { name, value } } });

    private static Task<TestApiResponse> RunAsync(TestTenant tenant, string path, JsonElement block, string suffix = "") =>
        tenant.Operator.PostAsync($"{path}/commands{suffix}", new { block = block.GetProperty("id"), command = block.GetProperty("command") });

    private static async Task<JsonElement> GetBlockAsync(TestTenant tenant, string path) =>
        (await tenant.Viewer.GetAsync($"{path}/notebook"))["cells"][0].GetProperty("block");

    private async Task<(TestTenant Tenant, string Path)> OpenAsync(string command, bool hasOtherApprovers = true)
    {
        var tenant = fixture.CreateTenant();
        // An approver becomes known to the server after their first request.
        foreach (var approver in hasOtherApprovers ? new[] { tenant.Approver, tenant.Approver2 } : [])
            await approver.GetAsync("/api/v1/investigations");
        var opened = await tenant.Operator.PostAsync(
            "/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "dev-flex", page = $"```bash\n{command}\n```" });
        return (tenant, $"/api/v1/investigations/{opened["investigation_id"]}");
    }
}
