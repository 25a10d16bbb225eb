using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Credentials;

public sealed class CredentialCommandTests
{
    private const string PrivateKey = "-----BEGIN OPENSSH PRIVATE KEY-----\nc2VjcmV0LXZhbHVl\n-----END OPENSSH PRIVATE KEY-----\n";
    private const string CredentialJson = """{"credential_id":"cred-a","scope":"dev","capability":null,"source":"local","version":1}""";

    [Theory]
    [InlineData("secret-value", "secret-value")]
    [InlineData("secret-value\n", "secret-value")]
    [InlineData("secret-value\r\n", "secret-value")]
    [InlineData("secret-value\n\n", "secret-value\n")]
    [InlineData(PrivateKey, PrivateKey)]
    [InlineData("-----BEGIN X-----\r\nc2VjcmV0LXZhbHVl\r\n-----END X-----\r\n", "-----BEGIN X-----\r\nc2VjcmV0LXZhbHVl\r\n-----END X-----\r\n")]
    [InlineData("machine a login b\npassword secret-value\n", "machine a login b\npassword secret-value\n")]
    [InlineData("secret-value\0\u0001\n", "secret-value\0\u0001\n")]
    public async Task CredentialPut_TrimsLineEndingFromPasswordsButNotFiles(string input, string sent)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/credentials/cred-a?scope=dev&capability=db", CredentialJson, 201);
        using var cli = new CliTestHarness(api) { Input = input };

        (await cli.RunAsync("credential", "put", "cred-a", "--scope", "dev", "--capability", "db")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("PUT", "/api/v1/credentials/cred-a?scope=dev&capability=db")
            .ShouldSatisfyAllConditions(r => r.Body.ShouldBe(sent), r => r.ContentType.ShouldBe("application/octet-stream"));
        (cli.Out + cli.Error).ShouldNotContain("secret-value");
    }

    [Theory]
    [InlineData("abc", "--scope", "dev")]
    [InlineData("abc\n", "--scope", "dev")]
    [InlineData("", "--scope", "dev")]
    [InlineData("secret-value", "--scope", "moon")]
    [InlineData("", "--scope", "dev", "--vault-kv", "secret/app/db")]
    [InlineData("", "--scope", "dev", "--vault-kv", "a/b#c", "--vault-database", "database/r")]
    [InlineData("secret-value", "--scope", "dev", "--vault-mount", "team/shop")]
    [InlineData("", "--scope", "dev", "--vault-mount", "team/shop", "--vault-kv", "team/shopping/db#password")]
    public async Task CredentialPut_InvalidInput_SendsNoRequest(string input, params string[] options)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api) { Input = input };

        (await cli.RunAsync(["credential", "put", "cred-a", .. options])).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("kv&vault_mount=team%2Fshop&vault_path=db&vault_field=pw", "--vault-mount", "team/shop/", "--vault-kv", "team/shop/db#pw")]
    [InlineData("database&vault_mount=team%2Fpg&vault_path=rw", "--vault-mount", "team/pg", "--vault-database", "team/pg/rw")]
    [InlineData("database&vault_mount=team%2Fpg&vault_path=rw", "--vault-database", "team/pg/rw")]
    public async Task CredentialPut_VaultMountWithSlash_SendsWholeMount(string source, params string[] options)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/credentials/cred-a?scope=dev&source=vault_" + source, CredentialJson, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["credential", "put", "cred-a", "--scope", "dev", .. options])).ShouldBe(0, cli.Error);
    }

    [Fact]
    public async Task CredentialPut_InputFromTerminal_IsRejected()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api) { Input = "secret-value", CanPrompt = true };

        (await cli.RunAsync("credential", "put", "cred-a", "--scope", "dev")).ShouldBe(2);

        cli.Error.ShouldContain("cannot be typed at a terminal");
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("--vault-kv", "secret/app/db#password", "&source=vault_kv&vault_mount=secret&vault_path=app%2Fdb&vault_field=password")]
    [InlineData("--vault-database", "database/app-rw", "&source=vault_database&vault_mount=database&vault_path=app-rw")]
    public async Task CredentialPut_VaultOption_SendsLocationWithoutValue(string option, string value, string query)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/credentials/cred-a?scope=prod" + query, CredentialJson, 201);
        using var cli = new CliTestHarness(api) { Input = "not to be read" };

        (await cli.RunAsync("credential", "put", "cred-a", "--scope", "prod", option, value)).ShouldBe(0, cli.Error);

        api.GetSingleRequest("PUT", "/api/v1/credentials/cred-a?scope=prod" + query).Body.ShouldBeEmpty();
    }

    [Fact]
    public async Task CredentialListAndRemove_PrintResults()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/credentials?limit=200", $$"""{"items":[{{CredentialJson}}],"next_cursor":null}""")
            .AddResponse("DELETE /api/v1/credentials/cred-a", CredentialJson)
            .AddResponse("DELETE /api/v1/credentials/cred-a?scope=dev", CredentialJson)
            .AddResponse("GET /api/v1/credentials/cred-a/removal", """{"code":"internal","detail":"No.","status":500}""", 500)
            .AddResponse("GET /api/v1/credentials/cred-a/removal?scope=dev", """
                {"dependents":[{"kind":"run","name":"7","is_withdrawn":true},{"kind":"host","name":"web-1","is_withdrawn":false}],"hidden_count":2}
                """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("credential", "list")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("credential", "remove", "cred-a")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("cred-a");
        cli.Out.ShouldContain("cred-a removed from all environments");
        (await cli.RunAsync("credential", "remove", "cred-a", "--scope", "dev")).ShouldBe(0, cli.Error);
        cli.Out.ShouldContain("cred-a removed: scope dev");
        foreach (var line in new[] { "could not check", "cancels run 7", "used by host web-1", "2 more" }) cli.Error.ShouldContain(line);
    }

    [Fact]
    public async Task CredentialList_ShowsEnvironmentsWithoutValue()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/credentials?limit=200",
            """{"items":[{"credential_id":"cred-a","scope":"dev"},{"credential_id":"cred-a","scope":"prod"},{"credential_id":"cred-b","scope":"dev"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("credential", "list")).ShouldBe(0, cli.Error);

        cli.Out.Split('\n').Skip(1).Take(3)
            .Select(l => string.Join('|', l.Split("  ", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)))
            .ShouldBe(["cred-a|dev|staging", "cred-a|prod|staging", "cred-b|dev|staging, prod"]);
    }
}
