using System.Net.Http.Headers;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>Tests that credential metadata can be read but values are write-only. See docs/guides/secrets.md.</summary>
[Collection(ApiCollection.Name)]
public class CredentialEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/credentials";

    [Fact]
    public async Task PutCredential_NewCredential_IsUsableButValueIsNeverReturned()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-secret",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n",
            "environments: [dev, staging]\n"
        );
        var body = new
        {
            ticket_id = "INC-1",
            runbook_id = "rb-secret",
            environment_profile = "dev-flex",
        };
        (await tenant.Operator.PostAsync("/api/v1/executions/preview", body))["startable"].GetBoolean().ShouldBeFalse();

        var stored = await PutCredentialAsync(tenant.Admin, "cred-a?scope=dev&capability=shell", "planted-value-1");

        stored.Status.ShouldBe(201, stored.Text);
        var preview = await tenant.Operator.PostAsync("/api/v1/executions/preview", body);
        preview["startable"].GetBoolean().ShouldBeTrue(preview.Text);
        preview["steps"][0].GetProperty("credentials")[0].GetString().ShouldBe("cred-a");
        var list = await tenant.Auditor.GetAsync(BasePath);
        list["items"][0].GetProperty("credential_id").GetString().ShouldBe("cred-a");
        foreach (var invalidQuery in new[] { "limit=0", "limit=201", "cursor=!" })
            (await tenant.Auditor.GetAsync($"{BasePath}?{invalidQuery}")).ShouldHaveFieldError(invalidQuery.Split('=')[0]);
        list["items"][0].GetProperty("scope").GetString().ShouldBe("dev");
        list["items"][0].GetProperty("capability").GetString().ShouldBe("shell");
        foreach (var response in new[] { stored, preview, list, await tenant.Auditor.GetAsync("/api/v1/audit") })
            response.Text.ShouldNotContain("planted-value");
        (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"]
            .EnumerateArray()
            .ShouldContain(a => a.GetProperty("action").GetString() == "credential.put");
    }

    [Fact]
    public async Task E09_StartSession_CredentialOfOtherEnvironment_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
        await PutCredentialAsync(tenant.Admin, "cred-a?scope=prod", "planted-value-1");

        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions",
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-secret",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(422, "credential_scope");
    }

    [Fact]
    public async Task Credential_MultipleEnvironments_StoresAndDeletesValuesSeparately()
    {
        var tenant = fixture.CreateTenant();
        foreach (var scope in new[] { "dev", "staging" }) (await PutCredentialAsync(tenant.Admin, $"cred-a?scope={scope}", $"planted-{scope}")).Status.ShouldBe(201);
        (await PutCredentialAsync(tenant.Admin, "cred-a?scope=staging", "planted-again")).Status.ShouldBe(200);
        (await ListCredentialScopesAsync(tenant)).ShouldBe(["dev", "staging"]);
        (await fixture.Host.QueryScalarAsync($"SELECT count(*)::text FROM sealed_values WHERE tenant_id = '{tenant.Name}'")).ShouldBe("2");

        (await tenant.Admin.DeleteAsync($"{BasePath}/cred-a?scope=prod")).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.DeleteAsync($"{BasePath}/cred-a?scope=dev")).Status.ShouldBe(200);

        (await ListCredentialScopesAsync(tenant)).ShouldBe(["staging"]);
        await PutCredentialAsync(tenant.Admin, "cred-a?scope=prod", "planted-prod");
        (await tenant.Admin.DeleteAsync($"{BasePath}/cred-a")).Status.ShouldBe(200);
        (await ListCredentialScopesAsync(tenant)).ShouldBeEmpty();
        (await fixture.Host.QueryScalarAsync($"SELECT count(*)::text FROM sealed_values WHERE tenant_id = '{tenant.Name}'")).ShouldBe("0");
    }

    [Fact]
    public async Task StartSession_CredentialWithCapability_RequiresItOfWorker()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
        await PutCredentialAsync(tenant.Admin, "cred-a?scope=dev&capability=vault-east", "planted-value-1");
        await using var worker = await tenant.ConnectWorkerAsync();

        var session = await tenant.StartSessionAsync("rb-secret");

        var explanation = await tenant.Operator.GetAsync($"/api/v1/executions/{session}/why");
        explanation["workers"]
            .EnumerateArray()
            .Single(w => w.GetProperty("worker_id").GetString() == worker.Id)
            .GetProperty("detail")
            .GetString()
            .ShouldBe("lacks the capability vault-east");
    }

    [Theory]
    [InlineData("cred-a?scope=dev", "abc", 400)]
    [InlineData("cred-a?scope=dev", "      ", 400)]
    [InlineData("cred-a", "planted-value-1", 400)]
    [InlineData("cred-a?scope=moon", "planted-value-1", 400)]
    [InlineData("..%2Fx?scope=dev", "planted-value-1", 400)]
    [InlineData("cred-a?scope=dev&vault_path=x", "planted-value-1", 400)]
    [InlineData("cred-a?scope=dev&source=vault_kv&vault_mount=secret&vault_path=a/../b&vault_field=f", "", 400)]
    [InlineData("cred-a?scope=dev&source=vault_kv&vault_mount=secret&vault_path=a%3Fb&vault_field=f", "", 400)]
    [InlineData("cred-a?scope=dev&source=vault_database&vault_mount=database", "", 400)]
    public async Task PutCredential_InvalidRequest_Returns400AndStoresNothing(string path, string value, int status)
    {
        var tenant = fixture.CreateTenant();

        (await PutCredentialAsync(tenant.Admin, path, value)).Status.ShouldBe(status);

        (await tenant.Admin.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task PutCredential_OversizedValue_Returns413()
    {
        var tenant = fixture.CreateTenant();
        (await PutCredentialAsync(tenant.Admin, "cred-a?scope=dev", new string('x', (16 * 1024) + 1))).ShouldBeProblem(413, "body_too_large");
        (await PutCredentialAsync(tenant.Admin, "cred-a?scope=dev", new string('x', 16 * 1024))).Status.ShouldBe(201);
    }

    [Fact]
    public async Task PutCredential_VaultSource_RequiresNoValue()
    {
        var tenant = fixture.CreateTenant();
        var response = await PutCredentialAsync(tenant.Admin, "cred-v?scope=staging&source=vault_kv&vault_mount=secret&vault_path=app/db&vault_field=password", "");

        response.Status.ShouldBe(201, response.Text);
        response["source"].GetString().ShouldBe("vault_kv");
        response["vault_path"].GetString().ShouldBe("app/db");
    }

    [Fact]
    public async Task DeleteCredential_Existing_RemovesValueFromDatabase()
    {
        var tenant = fixture.CreateTenant();
        await PutCredentialAsync(tenant.Admin, "cred-removed?scope=dev", "planted-value-1");
        await PutCredentialAsync(tenant.Admin, "cred-removed?scope=dev", "planted-value-2");
        (await CountSealedValuesAsync("cred-removed")).ShouldBe("1", "only the newest value is kept");

        (await tenant.Admin.DeleteAsync($"{BasePath}/cred-removed")).Status.ShouldBe(200);

        (await CountSealedValuesAsync("cred-removed")).ShouldBe("0");
        (await tenant.Admin.DeleteAsync($"{BasePath}/cred-removed")).ShouldBeProblem(404, "not_found");
    }

    private Task<string> CountSealedValuesAsync(string id) => fixture.Host.QueryScalarAsync($"SELECT count(*)::text FROM sealed_values WHERE name = '{id}'");

    private static async Task<string?[]> ListCredentialScopesAsync(TestTenant tenant) =>
        [.. (await tenant.Admin.GetAsync(BasePath))["items"].EnumerateArray().Select(c => c.GetProperty("scope").GetString())];

    private static Task<TestApiResponse> PutCredentialAsync(TestApiClient client, string path, string value)
    {
        var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        return client.SendAsync(HttpMethod.Put, $"{BasePath}/{path}", body);
    }
}
