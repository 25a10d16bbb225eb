using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>
/// A host that has no authorized key and trusts the installation's SSH CA (docs/guides/ssh-certificates.md). Disposing removes the host
/// from the inventory.
/// </summary>
internal sealed class TrustingHost : IAsyncDisposable
{
    private readonly Func<string, HttpClient> _client;
    private readonly Uri _path;

    private TrustingHost(Func<string, HttpClient> client, string name) =>
        (_client, _path) = (client, new Uri("/api/v1/hosts/" + name, UriKind.Relative));

    /// <summary>Creates the CA, installs its public key on the host, and adds the host to the inventory.</summary>
    public static Task<TrustingHost> Add(RunningInstallation installation, SshHost host, string group = "trusting", string? jumpHost = null) =>
        Add(installation.Client, host, group, jumpHost);

    /// <summary>Creates the CA, installs its public key on the host, and adds the host to the inventory of any installation.</summary>
    /// <param name="client">Creates an API client for a token name.</param>
    public static async Task<TrustingHost> Add(Func<string, HttpClient> client, SshHost host, string group = "trusting", string? jumpHost = null)
    {
        using var admin = client("admin");
        using var made = await admin.PostAsJsonAsync(new Uri("/api/v1/host-ca", UriKind.Relative), new JsonObject());
        made.StatusCode.ShouldBe(HttpStatusCode.OK, await made.Content.ReadAsStringAsync());
        var authority = (await made.Content.ReadFromJsonAsync<JsonNode>())!["keys"]![0]!["public_key"]!.GetValue<string>();
        var folder = Path.Combine(host.Root, "etc/ssh");
        await File.WriteAllTextAsync(Path.Combine(folder, "cavra_ca.pub"), authority + "\n");
        Directory.CreateDirectory(Path.Combine(folder, "cavra_principals"));
        await File.WriteAllTextAsync(Path.Combine(folder, "cavra_principals", host.User), $"{host.User}@{host.Name}\n");
        var body = new JsonObject
        {
            ["address"] = host.Address,
            ["user"] = host.User,
            ["environment"] = "dev",
            ["certificate"] = true,
            ["host_keys"] = new JsonArray(host.HostKey),
            ["labels"] = new JsonObject { ["group"] = group },
        };
        if (jumpHost is not null)
            body["jump_host"] = jumpHost;
        var trusting = new TrustingHost(client, host.Name);
        using var added = await admin.PutAsJsonAsync(trusting._path, body);
        added.StatusCode.ShouldBe(HttpStatusCode.Created, await added.Content.ReadAsStringAsync());
        return trusting;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var admin = _client("admin");
        using var removed = await admin.DeleteAsync(_path);
        removed.StatusCode.ShouldBe(HttpStatusCode.OK, await removed.Content.ReadAsStringAsync());
    }
}
