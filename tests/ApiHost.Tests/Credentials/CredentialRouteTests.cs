using System.Net.Http.Headers;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>Tests that credential metadata can be read but values are write-only. See docs/guides/credentials.md.</summary>
[Collection(ApiCollection.Name)]
public class CredentialRouteTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/credentials";

    [Fact]
    public async Task AStoredCredential_IsListedWithoutItsValue_AndMakesARunbookStartable()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook(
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
        (await tenant.Operator.Post("/api/v1/executions/preview", body))["startable"].GetBoolean().ShouldBeFalse();

        var stored = await Put(tenant.Admin, "cred-a?scope=dev&capability=shell", "planted-value-1");

        stored.Status.ShouldBe(201, stored.Text);
        var preview = await tenant.Operator.Post("/api/v1/executions/preview", body);
        preview["startable"].GetBoolean().ShouldBeTrue(preview.Text);
        preview["steps"][0].GetProperty("credentials")[0].GetString().ShouldBe("cred-a");
        var list = await tenant.Auditor.Get(Path);
        list["items"][0].GetProperty("credential_id").GetString().ShouldBe("cred-a");
        foreach (var wrong in new[] { "limit=0", "limit=201", "cursor=!" })
            (await tenant.Auditor.Get($"{Path}?{wrong}")).ShouldName(wrong.Split('=')[0]);
        list["items"][0].GetProperty("scope").GetString().ShouldBe("dev");
        list["items"][0].GetProperty("capability").GetString().ShouldBe("shell");
        foreach (var answer in new[] { stored, preview, list, await tenant.Auditor.Get("/api/v1/audit") })
            answer.Text.ShouldNotContain("planted-value");
        (await tenant.Auditor.Get("/api/v1/audit"))["items"]
            .EnumerateArray()
            .ShouldContain(a => a.GetProperty("action").GetString() == "credential.put");
    }

    [Fact]
    public async Task E09_ACredentialOfAnotherEnvironment_Is422CredentialScope()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
        await Put(tenant.Admin, "cred-a?scope=prod", "planted-value-1");

        (
            await tenant.Operator.Post(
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
    public async Task OneName_HasAValueForEachEnvironment_AndLosesThemOneByOne()
    {
        var tenant = fixture.NewTenant();
        foreach (var scope in new[] { "dev", "staging" }) (await Put(tenant.Admin, $"cred-a?scope={scope}", $"planted-{scope}")).Status.ShouldBe(201);
        (await Put(tenant.Admin, "cred-a?scope=staging", "planted-again")).Status.ShouldBe(200);
        (await Scopes(tenant)).ShouldBe(["dev", "staging"]);
        (await fixture.Host.Read($"SELECT count(*)::text FROM sealed_values WHERE tenant_id = '{tenant.Name}'")).ShouldBe("2");

        (await tenant.Admin.Delete($"{Path}/cred-a?scope=prod")).ShouldBeProblem(404, "not_found");
        (await tenant.Admin.Delete($"{Path}/cred-a?scope=dev")).Status.ShouldBe(200);

        (await Scopes(tenant)).ShouldBe(["staging"]);
        await Put(tenant.Admin, "cred-a?scope=prod", "planted-prod");
        (await tenant.Admin.Delete($"{Path}/cred-a")).Status.ShouldBe(200);
        (await Scopes(tenant)).ShouldBeEmpty();
        (await fixture.Host.Read($"SELECT count(*)::text FROM sealed_values WHERE tenant_id = '{tenant.Name}'")).ShouldBe("0");
    }

    /// <summary>A server of an earlier release in the same cluster supports only one environment per credential name.</summary>
    [Fact]
    public async Task FirstValue_MovedByAHostOfAnEarlierRelease_CountsOnce_AndIsRemovedForGood()
    {
        var tenant = fixture.NewTenant();
        foreach (var scope in new[] { "dev", "staging" }) await Put(tenant.Admin, $"cred-a?scope={scope}", $"planted-{scope}");

        await fixture.Host.Execute($"UPDATE credentials SET scope = 'staging', version = version + 100000 WHERE tenant_id = '{tenant.Name}'");

        await Put(tenant.Admin, "cred-b?scope=dev", "planted-b");
        (await Scopes(tenant)).ShouldBe(["staging", "dev"]);
        (await tenant.Admin.Delete($"{Path}/cred-a?scope=staging")).Status.ShouldBe(200);
        (await Scopes(tenant)).ShouldBe(["dev"]);
    }

    [Fact]
    public async Task ACapability_BecomesANeedOfTheSession()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [cred-a]\n");
        await Put(tenant.Admin, "cred-a?scope=dev&capability=vault-east", "planted-value-1");
        await using var worker = await tenant.Worker();

        var session = await tenant.Start("rb-secret");

        var why = await tenant.Operator.Get($"/api/v1/executions/{session}/why");
        why["workers"]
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
    public async Task WhatIsWrong_IsSaid_AndNothingIsStored(string path, string value, int status)
    {
        var tenant = fixture.NewTenant();

        (await Put(tenant.Admin, path, value)).Status.ShouldBe(status);

        (await tenant.Admin.Get(Path))["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task ATooLargeValue_Is413()
    {
        var tenant = fixture.NewTenant();
        (await Put(tenant.Admin, "cred-a?scope=dev", new string('x', (16 * 1024) + 1))).ShouldBeProblem(413, "body_too_large");
        (await Put(tenant.Admin, "cred-a?scope=dev", new string('x', 16 * 1024))).Status.ShouldBe(201);
    }

    [Fact]
    public async Task ACredentialInVault_NeedsNoValue()
    {
        var tenant = fixture.NewTenant();
        var answer = await Put(tenant.Admin, "cred-v?scope=staging&source=vault_kv&vault_mount=secret&vault_path=app/db&vault_field=password", "");

        answer.Status.ShouldBe(201, answer.Text);
        answer["source"].GetString().ShouldBe("vault_kv");
        answer["vault_path"].GetString().ShouldBe("app/db");
    }

    [Fact]
    public async Task ARemovedCredential_IsUnknownAgain_AndItsValueIsGoneFromTheDatabase()
    {
        var tenant = fixture.NewTenant();
        await Put(tenant.Admin, "cred-removed?scope=dev", "planted-value-1");
        await Put(tenant.Admin, "cred-removed?scope=dev", "planted-value-2");
        (await Sealed("cred-removed")).ShouldBe("1", "only the newest value is kept");

        (await tenant.Admin.Delete($"{Path}/cred-removed")).Status.ShouldBe(200);

        (await Sealed("cred-removed")).ShouldBe("0");
        (await tenant.Admin.Delete($"{Path}/cred-removed")).ShouldBeProblem(404, "not_found");
    }

    private Task<string> Sealed(string id) => fixture.Host.Read($"SELECT count(*)::text FROM sealed_values WHERE name = '{id}'");

    private static async Task<string?[]> Scopes(Tenant tenant) =>
        [.. (await tenant.Admin.Get(Path))["items"].EnumerateArray().Select(c => c.GetProperty("scope").GetString())];

    private static Task<ApiAnswer> Put(ApiClient client, string path, string value)
    {
        var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        return client.Send(HttpMethod.Put, $"{Path}/{path}", body);
    }
}
