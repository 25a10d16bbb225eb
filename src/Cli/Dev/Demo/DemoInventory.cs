using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Adds and removes the inventory entries for the demo hosts and the credential that holds their SSH key.</summary>
internal sealed class DemoInventory(ApiClient api)
{
    /// <summary>The ID of the demo SSH credential. The demo adds, changes and removes only hosts that use this credential.</summary>
    internal const string Credential = "cred-demo-ssh";

    private const string CredentialPath = "/api/v1/credentials/" + Credential;

    /// <summary>Creates an admin client for the local instance's API, or returns null if no instance is running.</summary>
    internal static ApiClient? Connect(DataDirectory data) =>
        DevFile.ReadAll(data).FirstOrDefault() is { } dev
            ? new ApiClient(new ApiTarget(new Uri(dev.Api), dev.Tokens["admin"]))
            : null;

    /// <summary>Saves the credential and adds or updates the demo hosts in the inventory.</summary>
    /// <param name="wanted">The environment for the hosts. Null keeps their current environment, or uses <c>dev</c> for new hosts.</param>
    /// <exception cref="CliFailureException">A host that does not belong to the demo has one of the names. Nothing was changed.</exception>
    internal async Task AddAsync(IReadOnlyList<Machine> machines, string? wanted, CancellationToken cancellationToken)
    {
        var known = await ReadAsync(cancellationToken);
        var environment = wanted ?? known.Values.Where(IsOfDemo).Select(h => h.Text("environment")).FirstOrDefault(e => e.Length > 0) ?? "dev";
        if (machines.FirstOrDefault(m => known.TryGetValue(m.Name, out var host) && !IsOfDemo(host)) is { } taken)
        {
            throw new CliFailureException(
                $"demo_name_taken: The demo hosts were not added because the inventory already has a host named {taken.Name}. " +
                $"Remove it with {ThisCommand.Name} host remove {taken.Name}.");
        }

        using var key = Body(await File.ReadAllBytesAsync(machines[0].KeyFile, cancellationToken), "application/octet-stream");
        await api.SendAsync(HttpMethod.Put, $"{CredentialPath}?scope={environment}", key, cancellationToken);
        foreach (var machine in machines)
        {
            if (known.TryGetValue(machine.Name, out var host) && IsCurrent(host, machine, environment)) continue;
            using var body = Body(Encoding.UTF8.GetBytes(Describe(machine, environment).ToJsonString()), "application/json");
            await api.SendAsync(HttpMethod.Put, "/api/v1/hosts/" + machine.Name, body, cancellationToken);
        }
    }

    /// <summary>Removes the demo hosts from the inventory, and then their credential.</summary>
    internal async Task RemoveAsync(CancellationToken cancellationToken)
    {
        var known = await ReadAsync(cancellationToken);
        foreach (var name in known.Where(h => IsOfDemo(h.Value)).Select(h => h.Key))
            await api.DeleteAsync("/api/v1/hosts/" + name, cancellationToken);
        var credentials = await api.GetAsync("/api/v1/credentials?limit=200", cancellationToken);
        if (credentials.Items("items").Any(c => c.Text("credential_id") == Credential)) await api.DeleteAsync(CredentialPath, cancellationToken);
    }

    private static JsonObject Describe(Machine machine, string environment) => new()
    {
        ["address"] = machine.Address,
        ["port"] = Machine.Port,
        ["user"] = Machine.User,
        ["environment"] = environment,
        ["key_credential"] = Credential,
        ["host_keys"] = new JsonArray(machine.HostKey),
        ["labels"] = new JsonObject { ["role"] = DemoHosts.RoleOf(machine.Name), ["site"] = "demo" },
    };

    private static bool IsOfDemo(JsonElement host) => host.Text("key_credential") == Credential;

    private static bool IsCurrent(JsonElement host, Machine machine, string environment) =>
        host.Text("environment") == environment && host.Text("address") == machine.Address && host.Text("host_keys") == machine.HostKey;

    // Returns the inventory hosts that have the same name as a demo host, whether or not they belong to the demo.
    private async Task<Dictionary<string, JsonElement>> ReadAsync(CancellationToken cancellationToken)
    {
        var known = new Dictionary<string, JsonElement>();
        foreach (var name in DemoHosts.All.Select(h => h.Name))
        {
            var found = await api.GetAsync($"/api/v1/hosts?limit=200&text={name}", cancellationToken);
            foreach (var host in found.Items("items").Where(h => h.Text("name") == name)) known[name] = host;
        }

        return known;
    }

    private static ByteArrayContent Body(byte[] content, string type) => new(content) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
}
