using System.Diagnostics;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>Tests the AWS auth method against a real Vault. Both Vault and Cavra use the loopback stand-in for every AWS endpoint.</summary>
[Trait("Tier", "Slow")]
public sealed class AwsLoginTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>, IAsyncLifetime
{
    private readonly Dictionary<string, string?> _environment = new(StringComparer.Ordinal);
    private AwsStandIn _aws = null!;

    public async ValueTask InitializeAsync() => _aws = await AwsStandIn.StartAsync();

    public ValueTask DisposeAsync() => _aws.DisposeAsync();

    [RealVaultTheory]
    [InlineData("environment", null)]
    [InlineData("web-identity", "web-identity")]
    [InlineData("container-relative", "container")]
    [InlineData("container-full", "container")]
    [InlineData("instance-setting", "instance")]
    [InlineData("instance-variable", "instance")]
    public async Task LogIn_EachCredentialSource_FetchesCredentialsOnce(string source, string? issuer)
    {
        var settings = await EnableAwsAuthAsync();
        ConfigureSource(source, settings);
        using var authenticator = CreateAuthenticator(settings);

        await authenticator.LogInAsync(CancellationToken.None);
        var session = await authenticator.LogInAsync(CancellationToken.None);

        (await session.RenewTokenAsync(120, CancellationToken.None)).ShouldBe(120);
        _aws.IssuedSources.ShouldBe(issuer is null ? [] : [issuer]);
        var login = vault.ReadAuditResponses().Single(entry => (string?)entry["request"]!["id"] == session.Token.RequestId);
        ((string?)login["response"]!["auth"]!["metadata"]!["account_id"]).ShouldBe("123456789012");
    }

    [RealVaultFact]
    public async Task LogIn_ServerRoleSettings_Succeeds()
    {
        var settings = await EnableAwsAuthAsync();
        ConfigureSource("web-identity", settings);
        foreach (var name in new[] { "AUTH", "AUTH_MOUNT", "ROLE" }) (settings["SERVER:" + name], settings[name]) = (settings[name], null);
        using var authenticator = new VaultAuthenticator(
            VaultOptions.ReadServerLogin(settings.GetValueOrDefault)!, TimeProvider.System, _environment.GetValueOrDefault);

        (await authenticator.LogInAsync(CancellationToken.None)).Token.TtlSeconds.ShouldBe(300);
    }

    [RealVaultTheory]
    [InlineData("environment", "AWS_SECRET_ACCESS_KEY", "planted-wrong", "403 from STS")]
    [InlineData("environment", "AWS_SECRET_ACCESS_KEY", null, "AWS_SECRET_ACCESS_KEY is missing")]
    [InlineData("environment", "AWS_SERVER_ID", "another-vault", "but got \"another-vault\"")]
    [InlineData("environment", "AWS_REGION", "us-east-1", "403 from STS")]
    [InlineData("web-identity", "AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/other", "HTTP 403 (InvalidIdentityToken)")]
    [InlineData("container-relative", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/garbled", "contains no credentials")]
    [InlineData("container-relative", "AWS_CONTAINER_ENDPOINT", null, "also set CAVRA_VAULT__AWS_CONTAINER_ENDPOINT")]
    [InlineData("container-full", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", null, "HTTP 401")]
    [InlineData("container-full", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "not an address", "must be an https URL")]
    [InlineData("instance-setting", "AWS_EC2_METADATA_DISABLED", "true", "no credential source is configured")]
    public async Task LogIn_InvalidConfiguration_ReportsReasonWithoutSecrets(string source, string name, string? value, string expected)
    {
        var settings = await EnableAwsAuthAsync();
        ConfigureSource(source, settings);
        (settings[name], _environment[name]) = (value, value);
        using var authenticator = CreateAuthenticator(settings);

        var error = await Should.ThrowAsync<VaultException>(() => authenticator.LogInAsync(CancellationToken.None));

        error.Message.ShouldContain(expected);
        error.Message.ShouldNotContain("planted-wrong");
        error.Message.ShouldNotContain(AwsStandIn.SessionToken);
        if (source != "environment") error.Message.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task LogIn_CredentialSourceFails_DoesNotTryNextSource()
    {
        var settings = await EnableAwsAuthAsync();
        ConfigureSource("instance-setting", settings);
        ConfigureSource("web-identity", settings);
        File.Delete(_environment["AWS_WEB_IDENTITY_TOKEN_FILE"]!);
        using var authenticator = CreateAuthenticator(settings);

        (await Should.ThrowAsync<VaultException>(() => authenticator.LogInAsync(CancellationToken.None)))
            .Message.ShouldContain("(AWS_WEB_IDENTITY_TOKEN_FILE) cannot be read");
        _aws.IssuedSources.ShouldBeEmpty();
    }

    /// <summary>Uses curl's signer as an independent reference for the stand-in's signature check.</summary>
    [Theory]
    [InlineData(AwsStandIn.Secret, "GetCallerIdentityResult")]
    [InlineData("another-secret", "SignatureDoesNotMatch")]
    public async Task AwsStandIn_RequestSignedByCurl_AcceptsOnlyCorrectSecret(string secret, string expected)
    {
        TestPrograms.Require("curl");
        string[] arguments =
        [
            "-q", "--silent", "--max-time", "60", "--noproxy", "*", "--aws-sigv4", $"aws:amz:{AwsStandIn.Region}:sts",
            "--user", $"{AwsStandIn.KeyId}:{secret}", "--header", $"X-Amz-Security-Token: {AwsStandIn.SessionToken}",
            "--data", "Action=GetCallerIdentity&Version=2011-06-15", _aws.Address + "/",
        ];
        using var curl = Process.Start(new ProcessStartInfo("curl", arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;

        (await curl.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)).ShouldContain(expected);
    }

    private VaultAuthenticator CreateAuthenticator(Dictionary<string, string?> settings) =>
        new(VaultOptions.FromSettings(settings.GetValueOrDefault)!, TimeProvider.System, _environment.GetValueOrDefault);

    private void ConfigureSource(string source, Dictionary<string, string?> settings)
    {
        switch (source)
        {
            case "environment":
                _environment["AWS_ACCESS_KEY_ID"] = AwsStandIn.KeyId;
                _environment["AWS_SECRET_ACCESS_KEY"] = AwsStandIn.Secret;
                _environment["AWS_SESSION_TOKEN"] = AwsStandIn.SessionToken;
                break;
            case "web-identity":
                _environment["AWS_WEB_IDENTITY_TOKEN_FILE"] = vault.WriteTempFile(AwsStandIn.WebIdentityToken);
                _environment["AWS_ROLE_ARN"] = AwsStandIn.RoleArn;
                break;
            case "container-relative":
                _environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/credentials/task";
                settings["AWS_CONTAINER_ENDPOINT"] = _aws.Address;
                break;
            case "container-full":
                _environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = _aws.Address + "/v1/credentials";
                _environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = vault.WriteTempFile(AwsStandIn.ContainerToken + "\n");
                break;
            case "instance-setting":
                settings["AWS_METADATA_ENDPOINT"] = _aws.Address;
                break;
            default:
                _environment["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = _aws.Address;
                break;
        }
    }

    private async Task<Dictionary<string, string?>> EnableAwsAuthAsync()
    {
        var mount = "aws-" + Guid.NewGuid().ToString("N")[..8];
        await vault.WriteAsRootAsync("sys/auth/" + mount, new { type = "aws" });
        // Static keys and a region stop Vault from looking up its own AWS credentials.
        await vault.WriteAsRootAsync($"auth/{mount}/config/client", new
        {
            access_key = "unused",
            secret_key = "unused",
            endpoint = _aws.Address,
            iam_endpoint = _aws.Address,
            sts_endpoint = _aws.Address,
            sts_region = AwsStandIn.Region,
            iam_server_id_header_value = "vault.test",
            max_retries = 0,
        });
        await vault.WriteAsRootAsync(
            $"auth/{mount}/role/cavra",
            new { auth_type = "iam", bound_iam_principal_arn = AwsStandIn.RoleArn, resolve_aws_unique_ids = false, token_ttl = "5m" });
        return new(vault.CreateSettings(), StringComparer.Ordinal)
        {
            ["AUTH"] = "aws",
            ["AUTH_MOUNT"] = mount,
            ["ROLE"] = "cavra",
            ["AWS_STS_ENDPOINT"] = _aws.Address,
            ["AWS_REGION"] = AwsStandIn.Region,
            ["AWS_SERVER_ID"] = "vault.test",
        };
    }
}
