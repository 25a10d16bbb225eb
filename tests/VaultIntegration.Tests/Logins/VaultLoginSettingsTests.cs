using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Servers;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>Tests the parsing of Vault login settings. No test opens a connection.</summary>
public sealed class VaultLoginSettingsTests
{
    [Theory]
    [InlineData("AUTH=token", "CAVRA_VAULT__AUTH ... approle ... 'token'")]
    [InlineData("AUTH=cert CLIENT_CERT_FILE=c", "CAVRA_VAULT__CLIENT_KEY_FILE is required")]
    [InlineData("AUTH=cert ADDRESS=http://127.0.0.1:1", "CAVRA_VAULT__ADDRESS must use https for a certificate login")]
    [InlineData("AUTH=aws ROLE=r", "CAVRA_VAULT__AWS_STS_ENDPOINT must be")]
    [InlineData("AUTH=aws ROLE=r AWS_STS_ENDPOINT=http://sts.invalid", "CAVRA_VAULT__AWS_STS_ENDPOINT must be")]
    [InlineData("AUTH=aws ROLE=r AWS_STS_ENDPOINT=https://sts.invalid/path", "CAVRA_VAULT__AWS_STS_ENDPOINT must be")]
    [InlineData("AUTH=aws ROLE=r AWS_STS_ENDPOINT=https://sts.invalid AWS_REGION=a/b", "CAVRA_VAULT__AWS_REGION must be")]
    [InlineData("AUTH=aws ROLE=r AWS_STS_ENDPOINT=https://sts.invalid AWS_METADATA_ENDPOINT=http://a.invalid", "AWS_METADATA_ENDPOINT must be")]
    public void FromSettings_InvalidWorkerSetting_ErrorNamesSetting(string settings, string expected) =>
        Should.Throw<VaultSettingException>(() => VaultOptions.FromSettings(ParseSettings(settings))).Message.ShouldMention(expected);

    [Theory]
    [InlineData("SERVER:ROLE_ID=r SECRET_ID_FILE=of-the-worker", "CAVRA_VAULT__SERVER__SECRET_ID_FILE is required")]
    [InlineData("SERVER:AUTH=ldap", "CAVRA_VAULT__SERVER__AUTH must be")]
    [InlineData("SERVER:AUTH=token ADDRESS=", "CAVRA_VAULT__ADDRESS is required")]
    public void ReadServerLogin_InvalidSetting_ErrorNamesSetting(string settings, string expected) =>
        Should.Throw<VaultSettingException>(() => VaultOptions.ReadServerLogin(ParseSettings(settings))).Message.ShouldContain(expected);

    [Theory]
    [InlineData("https://sts.example.invalid", "us-east-1")]
    [InlineData("https://sts.eu-west-1.example.invalid", "eu-west-1")]
    [InlineData("https://vpce-1.sts.cn-north-1.vpce.example.invalid", "cn-north-1")]
    public void FromSettings_OnlyStsEndpoint_DerivesRegionWithoutDefaultEndpoints(string endpoint, string region) =>
        VaultOptions.FromSettings(ParseSettings($"AUTH=aws ROLE=r AWS_STS_ENDPOINT={endpoint}"))!.Aws.ShouldBe(new(new Uri(endpoint), region, null, null, null));

    [Fact]
    public void ServerIdentities_OnlyWorkerLogin_AreEmpty()
    {
        using var server = new ServerVaultIdentities(ParseSettings("ROLE_ID=r SECRET_ID_FILE=s"), TimeProvider.System);

        server.Identities.ShouldBeEmpty();
    }

    [Fact]
    public void ServerIdentities_TokenFileSet_OverridesServerLogin()
    {
        using var server = new ServerVaultIdentities(ParseSettings("SERVER:AUTH=kubernetes SERVER:ROLE=r REVOKER_TOKEN_FILE=t SSH_ROLE=ssh/a"), TimeProvider.System);

        server.Revoker.ShouldNotBeNull().ShouldNotBeSameAs(server.Login);
        server.SshSigner.ShouldNotBeNull().ShouldBeSameAs(server.Login);
    }

    private static Func<string, string?> ParseSettings(string settings)
    {
        var values = new Dictionary<string, string?>(StringComparer.Ordinal) { ["ADDRESS"] = "https://127.0.0.1:1" };
        foreach (var pair in settings.Split(' ').Select(setting => setting.Split('=', 2))) values[pair[0]] = pair[1];
        return values.GetValueOrDefault;
    }
}
