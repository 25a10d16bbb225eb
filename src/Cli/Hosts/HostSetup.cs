using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.People;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;
using HostRecord = Cavra.Actors.Hosts.InventoryHost;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Takes hosts from names to a tested login: fetches their keys, asks once, saves them and tests each. Nothing is saved before the
/// confirmation, and repeating the command continues where it stopped.
/// </summary>
/// <param name="values">The settings that all the hosts share, by field name.</param>
internal sealed class HostSetup(ApiCommandContext call, IReadOnlyDictionary<string, object> values)
{
    private const int MaxParallelHosts = 8;

    private readonly HostRecord _settings = HostFieldDefinitions.Schema.Create("", values);

    internal SshKeyFile? Key { get; init; }

    internal bool ShouldReplace { get; init; }

    internal bool IsConfirmed { get; init; }

    internal async Task<int> RunAsync(IReadOnlyList<HostEndpoint> endpoints)
    {
        var givenKeys = values.GetValueOrDefault(HostFieldDefinitions.HostKeys.Name) as IReadOnlyList<string> ?? [];
        var environment = _settings.Environment.ToWireName();
        var hosts = endpoints.Select(endpoint => new PendingHost(endpoint) { Keys = givenKeys }).ToList();
        foreach (var host in hosts) await ReadStoredAsync(host);
        await ForEachAsync(hosts.Where(h => h.Keys.Count == 0), ScanAsync);
        await ConfirmKeysAsync(hosts.FindAll(h => h.IsScanned), hosts.FindAll(h => h.Result is not null));
        if (Key is not null && hosts.Exists(h => h.Result is null)) await Key.StoreAsync(call, environment);
        foreach (var host in hosts.Where(h => h.Result is null)) await SaveAsync(host);
        await PostponeFirstProdRunAsync(hosts.FindAll(h => h.Result is null && environment == TargetEnvironmentValues.Prod));
        if (hosts.Exists(h => h.Result is null)) call.Printer.PrintStatus("testing the login from a worker...");
        await ForEachAsync(hosts.FindAll(h => h.Result is null), async host =>
            host.Result = await new HostLoginTester(call, host.Endpoint.Name, _settings.User).TestAsync());
        PrintResults(hosts);
        return hosts.TrueForAll(h => h.Result!.Status is HostSetupResult.Ok or HostSetupResult.Untested) ? ExitCodes.Ok : ExitCodes.Failed;
    }

    /// <summary>A login test is a run, and the first prod run ends the time in which one admin can choose the policy preset.</summary>
    private async Task PostponeFirstProdRunAsync(List<PendingHost> prodHosts)
    {
        if (prodHosts.Count == 0) return;
        try
        {
            if (!(await call.Client.Policy.Preset.GetAsync(call.CancellationToken)).CanChooseAlone) return;
        }
        catch (CliFailureException error) when (ApiError.IsAnyOf(error.Code, ApiError.NotFound, ApiError.Forbidden))
        {
            // The server has no presets, or this user cannot choose one.
            return;
        }

        var requirement = await SinglePersonDetector.IsActiveAsync(call) ? "an extra confirmation" : "two admins";
        call.Printer.PrintStatus($"no login was tested: after the first prod run, choosing a policy preset takes {requirement}.");
        call.Printer.PrintStatus($"choose one first, then repeat this command. To compare the presets: {CliExecutable.Name} policy preset");
        foreach (var host in prodHosts) host.Result = new(HostSetupResult.Untested, "saved; the login test waits for a policy preset");
    }

    private Task ForEachAsync(IEnumerable<PendingHost> hosts, Func<PendingHost, Task> action) => Parallel.ForEachAsync(
        hosts, new ParallelOptions { MaxDegreeOfParallelism = MaxParallelHosts, CancellationToken = call.CancellationToken },
        async (host, _) => await action(host));

    private async Task ReadStoredAsync(PendingHost host)
    {
        var name = host.Endpoint.Name;
        try
        {
            host.Stored = await call.Client.Hosts[name].GetAsync(call.CancellationToken);
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotFound)
        {
            return;
        }

        if (ShouldReplace) return;
        if (string.Join(", ", ListDifferences(host)) is { Length: > 0 } fields)
            throw new CliFailureException($"{name} is already in the inventory with other settings ({fields}), so nothing was saved. "
                + $"Add --replace to overwrite it, or change it with: {CliExecutable.Name} host edit {name}");
        host.Keys = host.Stored.HostKeys;
        host.IsSaved = host.Keys.Count > 0;
    }

    /// <summary>Returns the fields in which the stored host differs. An omitted option matters only for the login and the labels.</summary>
    private IEnumerable<string> ListDifferences(PendingHost host)
    {
        var fields = HostFieldDefinitions.Schema.WritableFields;
        var requested = TargetApiConverter.ReadValues(fields, ApiValue.From(CreateRequest(host)));
        var stored = TargetApiConverter.ReadValues(fields, ApiValue.From(host.Stored));
        string[] alwaysCompared = [HostFieldDefinitions.JumpHost.Name, HostFieldDefinitions.KeyCredential.Name, TargetLabels.FieldName];
        return fields.Select(f => f.Name).Where(name => (requested.ContainsKey(name) || alwaysCompared.Contains(name))
            && !TargetValues.AreEqual(requested.GetValueOrDefault(name), stored.GetValueOrDefault(name)));
    }

    private HostRequest CreateRequest(PendingHost host)
    {
        var request = TargetApiConverter.CreateRequest<HostRequest>(values);
        request.Address = host.Endpoint.Address;
        request.Port = host.Endpoint.Port;
        request.HostKeys = host.Keys;
        return request;
    }

    private async Task ScanAsync(PendingHost host)
    {
        if (_settings.JumpHost is not null)
        {
            host.Keys = await KnownHostKeyReader.FindAsync(call.Context, SshLoginFiles.Default, host.Endpoint.Address, host.Endpoint.Port);
            return;
        }

        try
        {
            host.Keys = await HostScanCommand.ScanHostKeysAsync(call.Context, host.Endpoint.Address, host.Endpoint.Port);
            host.IsScanned = !host.Keys.ToHashSet(StringComparer.Ordinal).SetEquals(host.Stored.HostKeys);
        }
        catch (CliFailureException error)
        {
            host.Result = new(HostSetupResult.NotAdded, $"{error.Message.TrimEnd().TrimEnd('.')}. To give its address, write "
                + $"{host.Endpoint.Name}=ADDRESS:PORT. If only workers can reach it, pass its key with --host-key.");
        }
    }

    private async Task ConfirmKeysAsync(List<PendingHost> hosts, List<PendingHost> unreachable)
    {
        if (hosts.Count == 0) return;
        Action<string> print = call.Printer.IsJson ? call.Printer.PrintStatus : call.Printer.PrintLine;
        foreach (var host in hosts)
        {
            print($"{host.Endpoint.Name} ({host.Endpoint.Address} port {host.Endpoint.Port})");
            foreach (var key in host.Keys) print("  " + HostScanCommand.FormatFingerprint(key));
            if (host.Stored.HostKeys.Count > 0) print("  These keys differ from the saved keys. Another machine may be impersonating this host.");
        }

        if (IsConfirmed) return;
        foreach (var host in unreachable) print($"{host.Endpoint.Name} will not be added: {host.Result!.Detail}");
        print("To verify the fingerprints, run this on each host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub");
        if (!call.Context.CanPrompt || call.Printer.IsJson)
            throw new CliFailureException("nothing was saved. Verify the fingerprints, then repeat the command with --yes.", ExitCodes.Usage);
        await call.Context.Out.WriteAsync("Trust these host keys? Type yes: ");
        await call.Context.Out.FlushAsync();
        if ((await call.Context.In.ReadLineAsync(call.CancellationToken))?.Trim() != "yes") throw new CliFailureException("nothing was saved.");
    }

    private async Task SaveAsync(PendingHost host)
    {
        if (host.IsSaved) return;
        var name = host.Endpoint.Name;
        var request = CreateRequest(host);
        // The version that was read prevents a concurrent change from being overwritten.
        request.Version = host.Stored.Version;
        try
        {
            host.Stored = await call.Client.Hosts[name].PutAsync(request, call.CancellationToken);
        }
        catch (CliFailureException error)
        {
            host.Result = new(HostSetupResult.NotAdded, error.Message.ReplaceLineEndings(" "));
            return;
        }

        if (host.Keys.Count == 0)
            host.Result = new(HostSetupResult.Failed, $"added without a host key, because it is behind {_settings.JumpHost}. "
                + $"Run ssh-keyscan there, then: {CliExecutable.Name} host edit {name} --host-key KEY");
    }

    private void PrintResults(List<PendingHost> hosts)
    {
        if (call.Printer.IsJson)
        {
            call.Printer.PrintJson(ApiValue.Serialize(new HostSetupReport([.. hosts.Select(ToItem)]), HostReportJsonContext.Default.HostSetupReport));
            return;
        }

        var width = hosts.Max(h => h.Endpoint.Name.Length);
        foreach (var host in hosts)
            call.Printer.PrintLine($"{host.Endpoint.Name.PadRight(width)}  {host.Result!.Status.Replace('_', ' ')}: {host.Result.Detail}");
    }

    private static HostSetupItem ToItem(PendingHost host) => new(
        host.Endpoint.Name, host.Result!.Status, host.Result.Detail, host.Result.SessionId, host.Stored.Exists ? ApiValue.From(host.Stored) : null);

    private sealed class PendingHost(HostEndpoint endpoint)
    {
        public HostEndpoint Endpoint => endpoint;

        public required IReadOnlyList<string> Keys { get; set; }

        /// <summary>The inventory's entry, or an empty model if there is none.</summary>
        public InventoryHost Stored { get; set; } = InventoryHost.Empty;

        /// <summary>Whether <see cref="Keys"/> came from the network and are not trusted yet.</summary>
        public bool IsScanned { get; set; }

        public bool IsSaved { get; set; }

        public HostSetupResult? Result { get; set; }
    }
}
