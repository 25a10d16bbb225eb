using Cavra.Actors.VaultStandIn;

namespace Cavra.Actors.Credentials.Vault;

/// <summary>Uses the Vault stand-in to test settings, and faults that a single real Vault cannot produce.</summary>
public sealed class VaultClientTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-vault-").FullName;
    private VaultServer _vault = null!;

    public async ValueTask InitializeAsync() => _vault = await VaultServer.Start();

    public async ValueTask DisposeAsync()
    {
        await _vault.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("jwt")]
    [InlineData("endpoint")]
    public async Task OtherLogins_Work(string auth)
    {
        using var client =
            auth == "jwt"
                ? Client(("AUTH", "jwt"), ("ROLE", "worker"), ("JWT_FILE", File("jwt", VaultServer.Jwt + "\n")))
                : Client(
                    ("AUTH", "endpoint"),
                    ("LOGIN_PATH", "auth/aws/login"),
                    ("LOGIN_FILE", File("body", """{"role":"worker","iam_request_headers":"e30="}"""))
                );

        (await client.LoginAsync(CancellationToken.None)).Accessor.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData("invalid secret_id \"planted-secret-id-5678\"", "invalid secret_id \"***\"")]
    [InlineData("dial postgres://vault:planted@db failed", "dial postgres://vault:***@db failed")]
    [InlineData("2 errors occurred:\n\t* first\n\t* second\u001b\n\n", "(400: first; second)")]
    public async Task VaultsReason_IsRedacted_AndOneLine(string reason, string expected)
    {
        (_vault.Fault, _vault.FaultReason) = (_ => 400, reason);
        using var client = Client();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain(expected);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public async Task VaultsReason_IsBounded(int words)
    {
        (_vault.Fault, _vault.FaultReason) = (_ => 400, string.Join(' ', Enumerable.Repeat("word", words)));
        using var client = Client();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.Length.ShouldBeLessThan(500);
    }

    [Fact]
    public async Task ATransientAnswer_IsRetriedWhereThatIsSafe_AndOnlyThere()
    {
        _vault.Put("app/db", "password", "planted-value");
        var left = 1;
        _vault.Fault = call => call is "GET secret/data/app/db" or "GET database/creds/app-rw" && Interlocked.Decrement(ref left) >= 0 ? 503 : null;
        using var client = Client();
        var token = await client.LoginAsync(CancellationToken.None);

        (await client.ReadKvSecretAsync(token, "secret", "app/db", "password", CancellationToken.None)).Wipe();
        left = 1;
        (await Should.ThrowAsync<VaultException>(() => client.CreateDatabaseCredentialsAsync(token, "database", "app-rw", CancellationToken.None))).Status.ShouldBe(
            503
        );

        _vault.Calls.Count(c => c == "GET secret/data/app/db").ShouldBe(2);
        _vault.Calls.Count(c => c == "GET database/creds/app-rw").ShouldBe(1, "each call makes another user");
    }

    [Fact]
    public async Task AVaultThatIsAway_IsSaidInPlainWords()
    {
        using var client = Client();
        await _vault.DisposeAsync();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("cannot be reached");
        _vault = await VaultServer.Start();
    }

    [Fact]
    public async Task AStandby_NamesTheActiveNode_TheCallGoesThere()
    {
        await using var standby = await VaultServer.Start();
        standby.ActiveNode = _vault.Address;
        _vault.Put("app/db", "password", "planted-value");
        using var client = Client(("ADDRESS", standby.Address.ToString()));

        var secret = await client.ReadKvSecretAsync(await client.LoginAsync(CancellationToken.None), "secret", "app/db", "password", CancellationToken.None);

        Encoding.UTF8.GetString(secret.Value.GetSpan()).ShouldBe("planted-value");
        secret.Wipe();
        standby.Calls.Count.ShouldBe(1, "the active node is remembered");
    }

    [Theory]
    [InlineData("http://localhost:{0}")]
    [InlineData("https://127.0.0.1:{0}")]
    public async Task AStandby_NamesAHostThatIsNotConfigured_NothingIsSentThere(string elsewhere)
    {
        await using var standby = await VaultServer.Start();
        standby.ActiveNode = new Uri(string.Format(System.Globalization.CultureInfo.InvariantCulture, elsewhere, _vault.Address.Port));
        using var client = Client(("ADDRESS", standby.Address.ToString()));

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("CAVRA_VAULT__ADDRESS");

        _vault.Calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task TwoStandbys_NameEachOther_TheCallEnds()
    {
        await using var standby = await VaultServer.Start();
        (standby.ActiveNode, _vault.ActiveNode) = (_vault.Address, standby.Address);
        using var client = Client();

        (await Should.ThrowAsync<VaultException>(() => client.LoginAsync(CancellationToken.None))).Message.ShouldContain("redirect to each other");
    }

    [Fact]
    public async Task TheFirstOfSeveralNodes_IsAway_TheNextIsAsked()
    {
        using var client = Client(("ADDRESS", $"http://127.0.0.1:1, {_vault.Address}"));

        (await client.LoginAsync(CancellationToken.None)).Accessor.ShouldNotBeEmpty();
    }

    [Fact]
    public void HttpBeyondLoopback_IsRefused() =>
        Should
            .Throw<VaultSettingException>(() => Options(("ADDRESS", "http://vault.example:8200")))
            .Message.ShouldContain("CAVRA_VAULT__ADDRESS must be https");

    [Theory]
    [InlineData("ROLE_ID")]
    [InlineData("SECRET_ID_FILE")]
    public void AMissingSetting_IsNamed(string name) =>
        Should.Throw<VaultSettingException>(() => Options((name, null))).Message.ShouldContain($"CAVRA_VAULT__{name} is required");

    [Fact]
    public void WithoutAddress_ThereIsNoVault() => Options(("ADDRESS", null)).ShouldBeNull();

    private VaultClient Client(params (string Name, string? Value)[] settings) => new(Options(settings)!, TimeProvider.System);

    private VaultOptions? Options(params (string Name, string? Value)[] settings)
    {
        var values = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["ADDRESS"] = _vault.Address.ToString(),
            ["ROLE_ID"] = VaultServer.RoleId,
            ["SECRET_ID_FILE"] = File("secret_id", VaultServer.SecretId + "\n"),
        };
        foreach (var (name, value) in settings)
            values[name] = value;
        return VaultOptions.FromSettings(values.GetValueOrDefault);
    }

    private string File(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        System.IO.File.WriteAllText(path, content);
        return path;
    }
}
