using System.Text.Json.Nodes;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Vault;
using Npgsql;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Tests <see cref="VaultClient"/> against a real Vault and PostgreSQL.</summary>
[Trait("Tier", "Slow")]
public sealed class RealVaultClientTests(RealVault vault) : IClassFixture<RealVault>
{
    private const string Value = "planted \"quoted\" välue";
    private static readonly string DatabaseRules = RealVault.Allow("database/creds/*", "read") + RealVault.Allow("sys/leases/revoke", "update");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [RealVaultTheory]
    [InlineData("secret", 2, "secret", "app/db", "secret/data/app/db")]
    [InlineData("legacy", 1, "legacy", "app/db", "legacy/app/db")]
    [InlineData("team/shop", 2, "team/shop", "app/db", "team/shop/data/app/db")]
    [InlineData("team/shop", 2, "team", "shop/app/db", "team/shop/data/app/db")]
    public async Task ReadKv_FindsTheMountAndVersion_AndTheAuditLogHasTheRequest(string engine, int version, string mount, string path, string read)
    {
        await vault.PutKvAsync(engine, "app/db", "password", Value, version);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVault.Allow(read, "read")));
        var token = await client.LoginAsync(Stop);

        using var correlation = VaultCorrelation.BeginStepScope(42, 3, 1, ("worker", "w 1\n"));
        var secret = await client.ReadKvSecretAsync(token, mount, path, "password", Stop);

        Decode(secret.Value).ShouldBe(Value);
        secret.LeaseSeconds.ShouldBe(0);
        secret.Wipe();
        var entry = FindEntry(secret.RequestId);
        ((string?)entry["request"]!["path"]).ShouldBe(read);
        RealVault.GetCorrelationId(entry).ShouldBe("cavra run=42 step=3 attempt=1 worker=w_1_");
        RealVault.GetCorrelationId(FindEntry(token.RequestId)).ShouldBe("cavra");
    }

    [RealVaultFact]
    public async Task ReadKv_Fails_WithVaultsReason_AndARequestIdWhereVaultGivesOne()
    {
        await vault.PutKvAsync("secret", "app/allowed", "password", Value);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVault.Allow("secret/data/app/allowed", "read")));
        var token = await client.LoginAsync(Stop);

        var refused = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/other", "password", Stop));
        var noField = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/allowed", "pin", Stop));
        await vault.SendAsync(HttpMethod.Delete, "secret/data/app/allowed");
        var deleted = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/allowed", "password", Stop));

        refused.Message.ShouldStartWith("reading secret/app/other: Vault refused (403: permission denied)");
        refused.RequestId.ShouldBeNull();
        deleted.Status.ShouldBe(404);
        new[] { noField, deleted }.Select(error => (string?)FindEntry(error.RequestId!)["request"]!["path"])
            .ShouldAllBe(path => path == "secret/data/app/allowed");
    }

    [RealVaultFact]
    public async Task ReadKv_OfASecretThatVaultReturnsAsAnError_DoesNotQuoteIt()
    {
        await vault.PutKvAsync("legacy", "odd", "error", Value, version: 1);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVault.Allow("legacy/odd", "read")));
        var token = await client.LoginAsync(Stop);

        (await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "legacy", "odd", "error", Stop))).Message.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task ReadKv_OfADatabaseRole_CreatesNoUser()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "not-kv");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(Stop);

        var error = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "database", "creds/not-kv", "password", Stop));

        error.Message.ShouldContain("is a database engine, not a KV engine");
        (await vault.ListAsync("sys/leases/lookup/database/creds/not-kv")).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task DatabaseUser_CanLogIn_UntilItsLeaseIsRevoked()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "app-rw");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(Stop);

        var secret = await client.CreateDatabaseCredentialsAsync(token, "database", "app-rw", Stop);

        secret.LeaseSeconds.ShouldBe(300);
        await ExecuteAsUserAsync(database, secret, "SELECT 1");
        await client.RevokeLeaseAsync(token, secret.LeaseId, Stop);
        await Should.ThrowAsync<PostgresException>(() => ExecuteAsUserAsync(database, secret, "SELECT 1"));
        secret.Wipe();
    }

    [RealVaultFact]
    public async Task Revoke_OfAUserWhoOwnsATable_ReportsPostgresReason()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "owner");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(Stop);
        var secret = await client.CreateDatabaseCredentialsAsync(token, "database", "owner", Stop);
        await ExecuteAsUserAsync(database, secret, "CREATE TABLE leftover ()");

        var error = await Should.ThrowAsync<VaultException>(() => client.RevokeLeaseAsync(token, secret.LeaseId, Stop));

        error.Message.ShouldContain($"role \"{Decode(secret.User!)}\" cannot be dropped because some objects depend on it");
        error.Message.ShouldNotContain("\n");
        secret.Wipe();
    }

    [RealVaultFact]
    public async Task Login_WithABatchToken_IsRefused()
    {
        using var client = CreateClient(await vault.CreateAppRoleAsync("", tokenType: "batch"));

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(Stop))).Message.ShouldContain("not batch tokens");
    }

    [RealVaultTheory]
    [InlineData("SECRET_ID_FILE", "planted-wrong-secret", "Vault refused the login (400: invalid role or secret ID): check the role")]
    [InlineData("CA_FILE", null, "is not trusted (PartialChain): set CAVRA_VAULT__CA_FILE")]
    [InlineData("ADDRESS", "localhost", "is not trusted (RemoteCertificateNameMismatch): use a host name from the certificate")]
    public async Task Login_WithAWrongSetting_NamesTheCauseAndTheFix(string name, string? value, string expected)
    {
        var settings = await vault.CreateAppRoleAsync("");
        settings[name] = value is null ? null : name == "ADDRESS" ? $"https://{value}:{vault.Address.Port}" : vault.WriteFile(value);
        using var client = CreateClient(settings);

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(Stop))).Message.ShouldContain(expected);
    }

    [RealVaultFact]
    public async Task SealedVault_FailsTheLoginAndTheHealthCheck()
    {
        using var client = CreateClient(await vault.CreateAppRoleAsync(""));
        await client.CheckHealthAsync(Stop);
        await vault.SealAsync();
        try
        {
            (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(Stop))).Message.ShouldContain("(503: Vault is sealed)");
            (await Should.ThrowAsync<VaultException>(() => client.CheckHealthAsync(Stop))).Message.ShouldContain("sealed");
        }
        finally
        {
            await vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task Handler_UnderAnotherHttpClient_SkipsADeadNode_AndAddsTheCorrelationId()
    {
        var settings = vault.CreateSettings();
        settings["ADDRESS"] = $"https://127.0.0.1:1, {vault.Address}";
        var options = VaultOptions.FromSettings(settings.GetValueOrDefault, needsLogin: false)!;
        using var http = new HttpClient(new VaultHttpHandler(options)) { BaseAddress = options.Addresses[0] };
        var lookup = new Uri("/v1/auth/token/lookup-self", UriKind.Relative);
        (await Should.ThrowAsync<VaultException>(() => http.GetStringAsync(lookup, Stop))).Status.ShouldBe(403);
        http.DefaultRequestHeaders.Add("X-Vault-Token", vault.RootToken);

        using var correlation = VaultCorrelation.BeginPurposeScope("token-renewal");
        var answer = JsonNode.Parse(await http.GetStringAsync(lookup, Stop))!;

        RealVault.GetCorrelationId(FindEntry((string)answer["request_id"]!)).ShouldBe("cavra purpose=token-renewal");
    }

    private static VaultClient CreateClient(Dictionary<string, string?> settings) =>
        new(VaultOptions.FromSettings(settings.GetValueOrDefault)!, TimeProvider.System);

    private static string Decode(SecretBuffer value) => Encoding.UTF8.GetString(value.GetSpan());

    private static async Task ExecuteAsUserAsync(TestDatabase database, VaultSecret secret, string statement)
    {
        var login = $"{database.ConnectionStringFor(Decode(secret.User!))};Password={Decode(secret.Value)};Pooling=false";
        await using var source = NpgsqlDataSource.Create(login);
        await using var command = source.CreateCommand(statement);
        await command.ExecuteNonQueryAsync(Stop);
    }

    private JsonNode FindEntry(string requestId) => vault.ReadAuditResponses().Single(entry => (string?)entry["request"]!["id"] == requestId);
}
