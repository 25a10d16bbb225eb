using Cavra.Actors.SystemTests.Workers;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>Tests shared SSH logins whose key is in a real Vault, where the server cannot see changes. See docs/adr/0039.</summary>
[Collection(VaultInstallationFixture.Name)]
public sealed class VaultSharedLoginTests(VaultInstallationFixture fixture)
{
    private const string Ticket = "VAULT-KEY-1";
    private const string Host = "vaulted";

    [RealVaultFact]
    public async Task SharedLogin_KeyChangedOrDeletedInVault_IsClosedByNextCommand()
    {
        Assert.SkipWhen(SshHostsFactAttribute.SkipReason.Value is not null, SshHostsFactAttribute.SkipReason.Value ?? "");
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Host));
        var driver = new SharedLoginDriver(fixture.Installation.Data);
        var unauthorizedKey = Path.Combine(fixture.Vault.Folder, "unauthorized-key");
        await SetupProgramRunner.RunAsync(fixture.Vault.Folder, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", unauthorizedKey);
        await PutKeyInVaultAsync(hosts.KeyFile);
        await driver.RunCliAsync("credential", "put", "cred-vault-key", "--scope", "dev", "--vault-kv", "secret/app/ssh#key");
        await driver.AddHostAsync(Host, hosts[Host], "cred-vault-key");
        await driver.RunCliAsync("investigate", Ticket, "--env", "dev");

        var beforeChange = await driver.OpenSharedLoginAsync(Ticket, Host);
        await PutKeyInVaultAsync(unauthorizedKey);
        (await driver.RunFailingCommandAsync(Ticket, Host)).ShouldContain("Permission denied");
        await SshConnectionProbe.WaitUntilClosedAsync(hosts[Host].Address, beforeChange);

        await PutKeyInVaultAsync(hosts.KeyFile);
        var beforeDeletion = await driver.OpenSharedLoginAsync(Ticket, Host);
        (await fixture.Vault.SendAsync(HttpMethod.Delete, "secret/data/app/ssh")).Status.ShouldBe(204);
        (await driver.RunFailingCommandAsync(Ticket, Host)).ShouldContain("path not found in Vault");
        await SshConnectionProbe.WaitUntilClosedAsync(hosts[Host].Address, beforeDeletion);

        await driver.RunCliAsync("investigate", Ticket, "--close", "done");
    }

    private async Task PutKeyInVaultAsync(string keyFile) =>
        await fixture.Vault.PutKvSecretAsync("secret", "app/ssh", "key", await File.ReadAllTextAsync(keyFile));
}
