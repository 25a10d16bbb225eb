using Cavra.Actors.VaultStandIn;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Uses the Vault stand-in to test settings, and faults that a single real Vault cannot produce.</summary>
public sealed class VaultClientTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-vault-").FullName;
    private VaultServerStandIn _vault = null!;

    public async ValueTask InitializeAsync() => _vault = await VaultServerStandIn.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _vault.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task CheckHealth_WithNamespace_AsksRootNamespace()
    {
        using var client = CreateClient(("NAMESPACE", "team-a"));

        await Should.NotThrowAsync(() => client.CheckHealthAsync(CancellationToken.None));
    }

    [Theory]
    [InlineData("jwt")]
    [InlineData("endpoint")]
    public async Task Login_JwtOrEndpointAuth_Succeeds(string auth)
    {
        using var client =
            auth == "jwt"
                ? CreateClient(("AUTH", "jwt"), ("ROLE", "worker"), ("JWT_FILE", WriteTempFile("jwt", VaultServerStandIn.Jwt + "\n")))
                : CreateClient(
                    ("AUTH", "endpoint"),
                    ("LOGIN_PATH", "auth/aws/login"),
                    ("LOGIN_FILE", WriteTempFile("body", """{"role":"worker","iam_request_headers":"e30="}"""))
                );

        (await client.LoginAsync(CancellationToken.None)).Accessor.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData("invalid secret_id \"planted-secret-id-5678\"", "invalid secret_id \"***\"")]
    [InlineData("dial postgres://vault:planted@db failed", "dial postgres://vault:***@db failed")]
    [InlineData("2 errors occurred:\n\t* first\n\t* second\u001b\n\n", "(400: first; second)")]
    public async Task Login_VaultError_MessageIsRedactedSingleLine(string reason, string expected)
    {
        (_vault.FaultInjector, _vault.FaultReason) = (_ => 400, reason);
        using var client = CreateClient();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain(expected);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public async Task Login_LongVaultError_MessageIsTruncated(int wordCount)
    {
        (_vault.FaultInjector, _vault.FaultReason) = (_ => 400, string.Join(' ', Enumerable.Repeat("word", wordCount)));
        using var client = CreateClient();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.Length.ShouldBeLessThan(500);
    }

    [Fact]
    public async Task Request_TransientError_IsRetriedOnlyIfIdempotent()
    {
        _vault.PutKvSecret("app/db", "password", "planted-value");
        var failuresLeft = 1;
        _vault.FaultInjector = call => call is "GET secret/data/app/db" or "GET database/creds/app-rw" && Interlocked.Decrement(ref failuresLeft) >= 0 ? 503 : null;
        using var client = CreateClient();
        var token = await client.LoginAsync(CancellationToken.None);

        (await client.ReadKvSecretAsync(token, "secret", "app/db", "password", CancellationToken.None)).Wipe();
        failuresLeft = 1;
        (await Should.ThrowAsync<VaultException>(() => client.CreateDatabaseCredentialsAsync(token, "database", "app-rw", CancellationToken.None))).Status.ShouldBe(
            503
        );

        _vault.Calls.Count(c => c == "GET secret/data/app/db").ShouldBe(2);
        _vault.Calls.Count(c => c == "GET database/creds/app-rw").ShouldBe(1, "each call makes another user");
    }

    [Fact]
    public async Task Login_VaultUnreachable_ThrowsClearError()
    {
        using var client = CreateClient();
        await _vault.DisposeAsync();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("cannot be reached");
        _vault = await VaultServerStandIn.StartAsync();
    }

    [Fact]
    public async Task Request_StandbyRedirects_UsesActiveNode()
    {
        await using var standby = await VaultServerStandIn.StartAsync();
        standby.ActiveNode = _vault.Address;
        _vault.PutKvSecret("app/db", "password", "planted-value");
        using var client = CreateClient(("ADDRESS", standby.Address.ToString()));

        var secret = await client.ReadKvSecretAsync(await client.LoginAsync(CancellationToken.None), "secret", "app/db", "password", CancellationToken.None);

        Encoding.UTF8.GetString(secret.Value.GetSpan()).ShouldBe("planted-value");
        secret.Wipe();
        standby.Calls.Count.ShouldBe(1, "the active node is remembered");
    }

    [Theory]
    [InlineData("http://localhost:{0}")]
    [InlineData("https://127.0.0.1:{0}")]
    public async Task Login_RedirectToUnconfiguredHost_IsNotFollowed(string redirectFormat)
    {
        await using var standby = await VaultServerStandIn.StartAsync();
        standby.ActiveNode = new Uri(string.Format(System.Globalization.CultureInfo.InvariantCulture, redirectFormat, _vault.Address.Port));
        using var client = CreateClient(("ADDRESS", standby.Address.ToString()));

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("CAVRA_VAULT__ADDRESS");

        _vault.Calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task Login_RedirectLoop_Throws()
    {
        await using var standby = await VaultServerStandIn.StartAsync();
        (standby.ActiveNode, _vault.ActiveNode) = (_vault.Address, standby.Address);
        using var client = CreateClient();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("redirect to each other");
    }

    [Fact]
    public async Task Login_FirstNodeUnreachable_UsesNextNode()
    {
        using var client = CreateClient(("ADDRESS", $"http://127.0.0.1:1, {_vault.Address}"));

        (await client.LoginAsync(CancellationToken.None)).Accessor.ShouldNotBeEmpty();
    }

    [Fact]
    public void FromSettings_HttpOnNonLoopbackAddress_Throws() =>
        Should
            .Throw<VaultSettingException>(() => CreateOptions(("ADDRESS", "http://vault.example:8200")))
            .Message.ShouldContain("CAVRA_VAULT__ADDRESS must be https");

    [Theory]
    [InlineData("ROLE_ID")]
    [InlineData("SECRET_ID_FILE")]
    public void FromSettings_MissingSetting_ErrorNamesSetting(string name) =>
        Should.Throw<VaultSettingException>(() => CreateOptions((name, null))).Message.ShouldContain($"CAVRA_VAULT__{name} is required");

    [Fact]
    public void FromSettings_NoAddress_ReturnsNull() => CreateOptions(("ADDRESS", null)).ShouldBeNull();

    private VaultClient CreateClient(params (string Name, string? Value)[] settings) => new(CreateOptions(settings)!, TimeProvider.System);

    private VaultOptions? CreateOptions(params (string Name, string? Value)[] settings)
    {
        var values = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["ADDRESS"] = _vault.Address.ToString(),
            ["ROLE_ID"] = VaultServerStandIn.RoleId,
            ["SECRET_ID_FILE"] = WriteTempFile("secret_id", VaultServerStandIn.SecretId + "\n"),
        };
        foreach (var (name, value) in settings)
            values[name] = value;
        return VaultOptions.FromSettings(values.GetValueOrDefault);
    }

    private string WriteTempFile(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        System.IO.File.WriteAllText(path, content);
        return path;
    }
}
