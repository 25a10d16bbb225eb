using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Adds and removes the inventory entries for the demo hosts and the credential that holds their SSH key.</summary>
internal sealed class DemoInventoryClient(ApiClient api)
{
    /// <summary>The ID of the demo SSH credential. The demo adds, changes and removes only hosts that use this credential.</summary>
    internal const string CredentialId = "cred-demo-ssh";

    private const string CredentialPath = "/api/v1/credentials/" + CredentialId;

    /// <summary>Creates an admin client for the local instance's API, or returns null if no instance is running.</summary>
    internal static ApiClient? CreateApiClient(DataDirectory data) =>
        DevFile.ReadAll(data).FirstOrDefault() is { } devFile
            ? new ApiClient(new ApiConnectionSettings(new Uri(devFile.Api), devFile.Tokens["admin"]))
            : null;

    /// <summary>Saves the credential and adds or updates the demo hosts in the inventory.</summary>
    /// <param name="targetEnvironment">The environment for the hosts. Null keeps their current environment, or uses <c>dev</c> for new hosts.</param>
    /// <exception cref="CliFailureException">A host that does not belong to the demo has one of the names. Nothing was changed.</exception>
    internal async Task RegisterHostsAsync(IReadOnlyList<RunningDemoHost> machines, string? targetEnvironment, CancellationToken cancellationToken)
    {
        var existingHosts = await GetExistingHostsAsync(cancellationToken);
        var environment = targetEnvironment
            ?? existingHosts.Values.Where(IsDemoHost).Select(h => h.GetText("environment")).FirstOrDefault(e => e.Length > 0) ?? "dev";
        if (machines.FirstOrDefault(m => existingHosts.TryGetValue(m.Name, out var host) && !IsDemoHost(host)) is { } conflict)
        {
            throw new CliFailureException(
                $"demo_name_taken: The demo hosts were not added because the inventory already has a host named {conflict.Name}. " +
                $"Remove it with {CliExecutable.Name} host remove {conflict.Name}.");
        }

        using var key = CreateHttpContent(await File.ReadAllBytesAsync(machines[0].KeyFile, cancellationToken), "application/octet-stream");
        await api.SendAsync(HttpMethod.Put, $"{CredentialPath}?scope={environment}", key, cancellationToken);
        foreach (var machine in machines)
        {
            if (existingHosts.TryGetValue(machine.Name, out var host) && IsUpToDate(host, machine, environment))
                continue;
            using var body = CreateHttpContent(Encoding.UTF8.GetBytes(BuildHostRequestBody(machine, environment).ToJsonString()), "application/json");
            await api.SendAsync(HttpMethod.Put, "/api/v1/hosts/" + machine.Name, body, cancellationToken);
        }
    }

    /// <summary>Removes the demo hosts from the inventory, and then their credential.</summary>
    internal async Task UnregisterHostsAsync(CancellationToken cancellationToken)
    {
        var existingHosts = await GetExistingHostsAsync(cancellationToken);
        foreach (var name in existingHosts.Where(h => IsDemoHost(h.Value)).Select(h => h.Key))
            await api.DeleteAsync("/api/v1/hosts/" + name, cancellationToken);
        var credentials = await api.GetAsync("/api/v1/credentials?limit=200", cancellationToken);
        if (credentials.GetItems("items").Any(c => c.GetText("credential_id") == CredentialId))
            await api.DeleteAsync(CredentialPath, cancellationToken);
    }

    private static JsonObject BuildHostRequestBody(RunningDemoHost machine, string environment) => new()
    {
        ["address"] = machine.Address,
        ["port"] = RunningDemoHost.SshPort,
        ["user"] = RunningDemoHost.User,
        ["environment"] = environment,
        ["key_credential"] = CredentialId,
        ["host_keys"] = new JsonArray(machine.HostKey),
        ["labels"] = new JsonObject { ["role"] = DemoHostManager.GetRole(machine.Name), ["site"] = "demo" },
    };

    private static bool IsDemoHost(JsonElement host) => host.GetText("key_credential") == CredentialId;

    private static bool IsUpToDate(JsonElement host, RunningDemoHost machine, string environment) =>
        host.GetText("environment") == environment && host.GetText("address") == machine.Address && host.GetText("host_keys") == machine.HostKey;

    // Returns the inventory hosts that have the same name as a demo host, whether or not they belong to the demo.
    private async Task<Dictionary<string, JsonElement>> GetExistingHostsAsync(CancellationToken cancellationToken)
    {
        var hosts = new Dictionary<string, JsonElement>();
        foreach (var name in DemoHostManager.All.Select(h => h.Name))
        {
            var page = await api.GetAsync($"/api/v1/hosts?limit=200&text={name}", cancellationToken);
            foreach (var host in page.GetItems("items").Where(h => h.GetText("name") == name)) hosts[name] = host;
        }

        return hosts;
    }

    private static ByteArrayContent CreateHttpContent(byte[] content, string mediaType) =>
        new(content) { Headers = { ContentType = new MediaTypeHeaderValue(mediaType) } };
}
