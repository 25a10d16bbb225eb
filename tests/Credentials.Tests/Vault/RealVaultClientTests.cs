using System.Text.Json.Nodes;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Vault;
using Npgsql;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Tests <see cref="VaultClient"/> against a real Vault and PostgreSQL.</summary>
[Trait("Tier", "Slow")]
public sealed class RealVaultClientTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>
{
    private const string Value = "planted \"quoted\" välue";
    private static readonly string DatabaseRules = RealVaultFixture.CreatePolicyRule("database/creds/*", "read") + RealVaultFixture.CreatePolicyRule("sys/leases/revoke", "update");

    private static CancellationToken TestCancellation => TestContext.Current.CancellationToken;

    [RealVaultTheory]
    [InlineData("secret", 2, "secret", "app/db", "secret/data/app/db")]
    [InlineData("legacy", 1, "legacy", "app/db", "legacy/app/db")]
    [InlineData("team/shop", 2, "team/shop", "app/db", "team/shop/data/app/db")]
    [InlineData("team/shop", 2, "team", "shop/app/db", "team/shop/data/app/db")]
    public async Task ReadKvSecret_AnyMountAndKvVersion_ReadsValueWithCorrelationId(
        string engine, int version, string mount, string path, string expectedPath)
    {
        await vault.PutKvSecretAsync(engine, "app/db", "password", Value, version);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVaultFixture.CreatePolicyRule(expectedPath, "read")));
        var token = await client.LoginAsync(TestCancellation);

        using var correlation = VaultCorrelation.BeginStepScope(42, 3, 1, ("worker", "w 1\n"));
        var secret = await client.ReadKvSecretAsync(token, mount, path, "password", TestCancellation);

        DecodeSecret(secret.Value).ShouldBe(Value);
        secret.LeaseSeconds.ShouldBe(0);
        secret.Wipe();
        var entry = FindAuditEntry(secret.RequestId);
        ((string?)entry["request"]!["path"]).ShouldBe(expectedPath);
        RealVaultFixture.GetCorrelationId(entry).ShouldBe("cavra run=42 step=3 attempt=1 worker=w_1_");
        RealVaultFixture.GetCorrelationId(FindAuditEntry(token.RequestId)).ShouldBe("cavra");
    }

    [RealVaultFact]
    public async Task ReadKvSecret_Failure_ReportsVaultReasonAndRequestId()
    {
        await vault.PutKvSecretAsync("secret", "app/allowed", "password", Value);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVaultFixture.CreatePolicyRule("secret/data/app/allowed", "read")));
        var token = await client.LoginAsync(TestCancellation);

        var deniedError = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/other", "password", TestCancellation));
        var missingFieldError = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/allowed", "pin", TestCancellation));
        await vault.SendAsync(HttpMethod.Delete, "secret/data/app/allowed");
        var deletedError = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "secret", "app/allowed", "password", TestCancellation));

        deniedError.Message.ShouldStartWith("reading secret/app/other: Vault denied the request (403: permission denied)");
        deniedError.RequestId.ShouldBeNull();
        deletedError.Status.ShouldBe(404);
        new[] { missingFieldError, deletedError }.Select(error => (string?)FindAuditEntry(error.RequestId!)["request"]!["path"])
            .ShouldAllBe(path => path == "secret/data/app/allowed");
    }

    [RealVaultFact]
    public async Task ReadKvSecret_VaultReturnsSecretAsError_ErrorOmitsSecret()
    {
        await vault.PutKvSecretAsync("legacy", "odd", "error", Value, version: 1);
        using var client = CreateClient(await vault.CreateAppRoleAsync(RealVaultFixture.CreatePolicyRule("legacy/odd", "read")));
        var token = await client.LoginAsync(TestCancellation);

        (await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "legacy", "odd", "error", TestCancellation))).Message.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task ReadKvSecret_DatabaseRolePath_CreatesNoUser()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "not-kv");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(TestCancellation);

        var error = await Should.ThrowAsync<VaultException>(() => client.ReadKvSecretAsync(token, "database", "creds/not-kv", "password", TestCancellation));

        error.Message.ShouldContain("is a database engine, not a KV engine");
        (await vault.ListKeysAsync("sys/leases/lookup/database/creds/not-kv")).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task CreateDatabaseCredentials_NewUser_CanLogInUntilLeaseRevoked()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "app-rw");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(TestCancellation);

        var secret = await client.CreateDatabaseCredentialsAsync(token, "database", "app-rw", TestCancellation);

        secret.LeaseSeconds.ShouldBe(300);
        await ExecuteAsUserAsync(database, secret, "SELECT 1");
        await client.RevokeLeaseAsync(token, secret.LeaseId, TestCancellation);
        await Should.ThrowAsync<PostgresException>(() => ExecuteAsUserAsync(database, secret, "SELECT 1"));
        secret.Wipe();
    }

    [RealVaultFact]
    public async Task RevokeLease_UserOwnsTable_ReportsPostgresReason()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await vault.CreateDatabaseRoleAsync(database, "owner");
        using var client = CreateClient(await vault.CreateAppRoleAsync(DatabaseRules));
        var token = await client.LoginAsync(TestCancellation);
        var secret = await client.CreateDatabaseCredentialsAsync(token, "database", "owner", TestCancellation);
        await ExecuteAsUserAsync(database, secret, "CREATE TABLE leftover ()");

        var error = await Should.ThrowAsync<VaultException>(() => client.RevokeLeaseAsync(token, secret.LeaseId, TestCancellation));

        error.Message.ShouldContain($"role \"{DecodeSecret(secret.User!)}\" cannot be dropped because some objects depend on it");
        error.Message.ShouldNotContain("\n");
        secret.Wipe();
    }

    [RealVaultFact]
    public async Task Login_BatchToken_Throws()
    {
        using var client = CreateClient(await vault.CreateAppRoleAsync("", tokenType: "batch"));

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(TestCancellation))).Message.ShouldContain("not batch tokens");
    }

    [RealVaultTheory]
    [InlineData("SECRET_ID_FILE", "planted-wrong-secret", "400: invalid role or secret ID")]
    [InlineData("CA_FILE", null, "is not trusted (PartialChain): set CAVRA_VAULT__CA_FILE")]
    [InlineData("ADDRESS", "localhost", "RemoteCertificateNameMismatch ... CAVRA_VAULT__ADDRESS")]
    public async Task Login_WrongSetting_ErrorNamesCauseAndFix(string name, string? value, string expected)
    {
        var settings = await vault.CreateAppRoleAsync("");
        settings[name] = value is null ? null : name == "ADDRESS" ? $"https://{value}:{vault.Address.Port}" : vault.WriteTempFile(value);
        using var client = CreateClient(settings);

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(TestCancellation))).Message.ShouldMention(expected);
    }

    [RealVaultFact]
    public async Task LoginAndCheckHealth_VaultSealed_Throw()
    {
        using var client = CreateClient(await vault.CreateAppRoleAsync(""));
        await client.CheckHealthAsync(TestCancellation);
        await vault.SealAsync();
        try
        {
            (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(TestCancellation))).Message.ShouldContain("(503: Vault is sealed)");
            (await Should.ThrowAsync<VaultException>(() => client.CheckHealthAsync(TestCancellation))).Message.ShouldContain("sealed");
        }
        finally
        {
            await vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task VaultHttpHandler_FirstNodeDown_FailsOverWithCorrelationId()
    {
        var settings = vault.CreateSettings();
        settings["ADDRESS"] = $"https://127.0.0.1:1, {vault.Address}";
        var options = VaultOptions.FromSettings(settings.GetValueOrDefault, needsLogin: false)!;
        using var http = new HttpClient(new VaultHttpHandler(options)) { BaseAddress = options.Addresses[0] };
        var lookup = new Uri("/v1/auth/token/lookup-self", UriKind.Relative);
        (await Should.ThrowAsync<VaultException>(() => http.GetStringAsync(lookup, TestCancellation))).Status.ShouldBe(403);
        http.DefaultRequestHeaders.Add("X-Vault-Token", vault.RootToken);

        using var correlation = VaultCorrelation.BeginPurposeScope("token-renewal");
        var response = JsonNode.Parse(await http.GetStringAsync(lookup, TestCancellation))!;

        RealVaultFixture.GetCorrelationId(FindAuditEntry((string)response["request_id"]!)).ShouldBe("cavra purpose=token-renewal");
    }

    private static VaultClient CreateClient(Dictionary<string, string?> settings) =>
        new(VaultOptions.FromSettings(settings.GetValueOrDefault)!, TimeProvider.System);

    private static string DecodeSecret(SecretBuffer value) => Encoding.UTF8.GetString(value.GetSpan());

    private static async Task ExecuteAsUserAsync(TestDatabase database, VaultSecret secret, string statement)
    {
        var login = $"{database.GetConnectionString(DecodeSecret(secret.User!))};Password={DecodeSecret(secret.Value)};Pooling=false";
        await using var source = NpgsqlDataSource.Create(login);
        await using var command = source.CreateCommand(statement);
        await command.ExecuteNonQueryAsync(TestCancellation);
    }

    private JsonNode FindAuditEntry(string requestId) => vault.ReadAuditResponses().Single(entry => (string?)entry["request"]!["id"] == requestId);
}
